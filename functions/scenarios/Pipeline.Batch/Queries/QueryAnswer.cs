using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Pipeline.Jobs;

namespace Pipeline.Batch;

/// <summary>The form in which a request wants a query's rows.</summary>
/// <param name="Format">That of a file; null for the first rows as JSON.</param>
/// <param name="Top">The max number of rows; null for all.</param>
/// <param name="IsForExcel">Whether Excel is to open a CSV file.</param>
internal sealed record AnswerForm(ResultFormat? Format, long? Top, bool IsForExcel)
{
    public static AnswerForm Of(HttpRequest request) => ResultFile.FormatOf(request) is { } format
        ? new(format, Responses.Number(request.Query, "top", 1), ResultFile.IsForExcel(request))
        : new(null, Responses.Top(request.Query, 1_000, 100_000), IsForExcel: false);
}

/// <summary>The rows of a query, ready to be sent.</summary>
internal abstract record QueryAnswer
{
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>The number of rows of the whole result, if it is known.</summary>
    public long? RowCount { get; init; }

    public bool IsCached { get; init; }

    /// <summary>Its size in memory; null if it can be sent only once.</summary>
    public abstract long? Bytes { get; }

    /// <summary>A temporary file as an answer. One that the cache could hold is read and closed.</summary>
    public static QueryAnswer Of(Stream file, ResultFormat format)
    {
        if (file is not ResultStream { Remaining: <= QueryCache.MaxEntryBytes } small) return new StreamedAnswer(file, format);
        using (small) return new BufferedAnswer(small.ReadToEnd(), format);
    }

    public static void AddHeaders(HttpResponse response, IEnumerable<string> warnings)
    {
        foreach (var warning in warnings) response.Headers.Append(JobResult.WarningHeader, Uri.EscapeDataString(warning));
    }

    public abstract IActionResult ToResult(HttpResponse response);

    protected IActionResult AsFile(HttpResponse response, Stream content, ResultFormat format)
    {
        AddHeaders(response, Warnings ?? []);
        return ResultFile.Answer(content, format, "query");
    }
}

/// <summary>The first rows, as JSON.</summary>
internal sealed record RowsAnswer(JobResult Rows) : QueryAnswer
{
    // What a JsonDocument takes beside its text.
    private const int BytesPerRow = 200;
    private const int BytesPerValue = 12;

    public override long? Bytes => (Rows.Columns.Count * BytesPerRow)
        + Rows.Rows.Sum(row => (long)JsonMarshal.GetRawUtf8Value(row).Length + BytesPerRow + (BytesPerValue * Rows.Columns.Count));

    public override IActionResult ToResult(HttpResponse response) =>
        Responses.Ok(Rows with { Warnings = Warnings, Cached = IsCached ? true : null });
}

/// <summary>A file in memory.</summary>
internal sealed record BufferedAnswer(byte[] Content, ResultFormat Format) : QueryAnswer
{
    public override long? Bytes => Content.Length;

    public override IActionResult ToResult(HttpResponse response) => AsFile(response, new MemoryStream(Content, writable: false), Format);
}

/// <summary>A file that is deleted once it has been sent.</summary>
internal sealed record StreamedAnswer(Stream Content, ResultFormat Format) : QueryAnswer
{
    public override long? Bytes => null;

    public override IActionResult ToResult(HttpResponse response) => AsFile(response, Content, Format);
}
