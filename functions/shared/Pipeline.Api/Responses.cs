using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Pipeline.Storage;

namespace Pipeline.Api;

/// <summary>The answers of the HTTP API: JSON in camel case, and errors as RFC 9457 problems.</summary>
public static class Responses
{
    // More faults than this help nobody, and would make the answer larger than the document.
    private const int MostFaults = 200;

    private const string ProblemContentType = "application/problem+json; charset=utf-8";

    /// <summary>How everything is written: camel case, enums as words, nulls left out.</summary>
    public static JsonSerializerOptions Json { get; } = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = Nesting.MaxDocumentDepth,
    };

    /// <summary>A value as JSON.</summary>
    public static IActionResult Ok(object value, int status = StatusCodes.Status200OK) => new ContentResult
    {
        StatusCode = status,
        ContentType = "application/json; charset=utf-8",
        Content = JsonSerializer.Serialize(value, Json),
    };

    /// <summary>A problem.</summary>
    public static IActionResult Problem(string type, int status, string detail, IReadOnlyList<SpecFault>? errors = null) => new ContentResult
    {
        StatusCode = status,
        ContentType = ProblemContentType,
        Content = Text(type, status, detail, errors),
    };

    /// <summary>Writes a problem where there is no function to return it.</summary>
    public static Task WriteProblemAsync(HttpResponse response, string type, int status, string detail)
    {
        response.StatusCode = status;
        response.ContentType = ProblemContentType;
        if (type == ProblemTypes.StorageUnavailable)
            response.Headers.RetryAfter = Later.Seconds;
        return response.WriteAsync(Text(type, status, detail, null), response.HttpContext.RequestAborted);
    }

    /// <summary>There is no such thing.</summary>
    public static IActionResult NotFound(string detail) => Problem(ProblemTypes.NotFound, StatusCodes.Status404NotFound, detail);

    /// <summary>Runs a handler and turns expected exceptions into problems. HTTP functions do not need it: a middleware does the same for
    /// all of them.</summary>
    public static async Task<IActionResult> GuardAsync(Func<Task<IActionResult>> handler)
    {
        try
        {
            return await handler();
        }
        catch (Exception e) when (ProblemOf(e) is { } problem)
        {
            return problem;
        }
    }

    /// <summary>The problem that an exception stands for; null for an unexpected one, which the host logs and answers with 500.</summary>
    internal static IActionResult? ProblemOf(Exception exception) => exception switch
    {
        SpecException e => ProblemOf(e),
        ConflictException or DatasetNotEmptyException or DeliveryConflictException =>
            Problem(ProblemTypes.Conflict, StatusCodes.Status409Conflict, exception.Message),
        IConflict e => Problem(ProblemTypes.Conflict, StatusCodes.Status409Conflict, $"{exception.Message} {e.Advice}".TrimEnd()),
        NotFoundException or DatasetNotFoundException => ProblemOf(exception, ProblemTypes.NotFound, StatusCodes.Status404NotFound),
        DataPolicyException { Rule: DataAccess.Rule } e => ProblemOf(e, ProblemTypes.Forbidden, StatusCodes.Status403Forbidden),
        DataPolicyException e => ProblemOf(e, ProblemTypes.Policy, StatusCodes.Status403Forbidden),
        StorageFullException e => ProblemOf(e, ProblemTypes.StorageFull, StatusCodes.Status507InsufficientStorage),
        // The store reports its own disk, so this is the other one that requests write to.
        _ when StorageFullException.IsCauseOf(exception) => Problem(ProblemTypes.StorageFull, StatusCodes.Status507InsufficientStorage,
            $"The temporary folder {Path.GetTempPath()} is full. Free up space, or set TMPDIR to a larger folder."),
        StorageException e when e.IsTransient || e.IsUnavailable => new Later(
            Text(ProblemTypes.StorageUnavailable, StatusCodes.Status503ServiceUnavailable, e.Message, null, ErrorCodes.Unavailable)),
        UnavailableException e => new Later(Text(e.Type, StatusCodes.Status503ServiceUnavailable, e.Message, null, ErrorCodes.Unavailable)),
        ICodedError { Code: ErrorCodes.Busy } => new Later(
            Text(ProblemTypes.TooManyRequests, StatusCodes.Status503ServiceUnavailable, exception.Message, null, ErrorCodes.Busy)),
        // What is stored cannot be read, or does not match what was sent: the message says what to do.
        StorageException or InsufficientExecutionStackException or Sql.SqlException { Kind: Sql.SqlErrorKind.TooLarge } =>
            ProblemOf(exception, ProblemTypes.InvalidRequest, StatusCodes.Status400BadRequest),
        _ => null,
    };

    /// <summary>The body of a request, up to <paramref name="limit"/> bytes.</summary>
    /// <exception cref="SpecException">It is longer.</exception>
    public static async Task<ReadOnlyMemory<byte>> ReadBodyAsync(HttpRequest request, int limit, CancellationToken cancellationToken)
    {
        if (request.ContentLength > limit)
            throw TooLarge(limit);
        using var buffer = new MemoryStream();
        var chunk = new byte[16 * 1024];
        int read;
        while ((read = await request.Body.ReadAsync(chunk, cancellationToken)) > 0)
        {
            if (buffer.Length + read > limit)
                throw TooLarge(limit);
            buffer.Write(chunk, 0, read);
        }
        return buffer.ToArray();
    }

    /// <summary>How many things a request asks for with <c>top</c>.</summary>
    /// <exception cref="SpecException">It is no whole number from 1 to <paramref name="most"/>.</exception>
    public static int Top(IQueryCollection query, int usual, int most) => (int)(Number(query, "top", 1, most) ?? usual);

    /// <summary>A whole number of a query; null where it is absent.</summary>
    /// <exception cref="SpecException">It is no whole number from <paramref name="least"/> to <paramref name="most"/>.</exception>
    public static long? Number(IQueryCollection query, string name, long least = long.MinValue, long most = long.MaxValue)
    {
        ArgumentNullException.ThrowIfNull(query);
        if (query[name].ToString() is not { Length: > 0 } text)
            return null;
        if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most)
            return number;
        var bounds = most < long.MaxValue ? $" between {least} and {most}" : least > long.MinValue ? $" of at least {least}" : "";
        throw new SpecException("", $"'{name}' must be an integer{bounds}; got '{text}'.", ProblemTypes.InvalidRequest);
    }

    /// <summary>One of some words in a query, without regard to case; null where it is absent.</summary>
    /// <exception cref="SpecException">It is another word.</exception>
    public static T? Word<T>(IQueryCollection query, string name) where T : struct, Enum
    {
        ArgumentNullException.ThrowIfNull(query);
        if (query[name].ToString() is not { Length: > 0 } text)
            return null;
        return Enum.TryParse<T>(text, ignoreCase: true, out var word) && Enum.IsDefined(word) && !char.IsAsciiDigit(text[0])
            ? word
            : throw new SpecException("", $"'{name}' must be one of {string.Join(", ", Enum.GetNames<T>().Select(w => w.ToLowerInvariant()))}; got '{text}'.", ProblemTypes.InvalidRequest);
    }

    private static ContentResult ProblemOf(SpecException e)
    {
        var status = e.Type switch
        {
            ProblemTypes.TooLarge => StatusCodes.Status413PayloadTooLarge,
            ProblemTypes.Policy or ProblemTypes.Forbidden => StatusCodes.Status403Forbidden,
            _ => StatusCodes.Status400BadRequest,
        };
        var detail = e.Faults.Count == 1 ? e.Faults[0].Detail : $"The document has {e.Faults.Count} errors.";
        return ProblemOf(e, e.Type, status, detail, [.. e.Faults.Take(MostFaults)]);
    }

    private static ContentResult ProblemOf(Exception e, string type, int status, string? detail = null, SpecFault[]? errors = null) => new()
    {
        StatusCode = status,
        ContentType = ProblemContentType,
        Content = Text(type, status, detail ?? e.Message, errors, ErrorCodes.Of(e)),
    };

    private static string Text(string type, int status, string detail, IReadOnlyList<SpecFault>? errors, string? code = null) =>
        JsonSerializer.Serialize(new Problem(type, ProblemTypes.Find(type).Title, status, detail, errors) { Code = code }, Json);

    private static SpecException TooLarge(int limit) =>
        new("", $"The document exceeds the limit of {ByteSize.Format(limit)}. Put the data in a dataset and reference it.",
            ProblemTypes.TooLarge);

    // A problem that may be over in a moment.
    private sealed class Later : ContentResult
    {
        public const string Seconds = "10";

        public Later(string problem) => (StatusCode, ContentType, Content) = (StatusCodes.Status503ServiceUnavailable, ProblemContentType, problem);

        public override Task ExecuteResultAsync(ActionContext context)
        {
            context.HttpContext.Response.Headers.RetryAfter = Seconds;
            return base.ExecuteResultAsync(context);
        }
    }
}
