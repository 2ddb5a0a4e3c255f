using System.Net;
using System.Text.Json;

namespace Pipeline.Client;

/// <summary>Tells what went wrong in a <see cref="PipelineException"/>.</summary>
internal sealed class PipelineFaults : IClientFaults
{
    public static PipelineFaults Instance { get; } = new();

    public async Task<Exception> ReadAsync(HttpResponseMessage response, Uri app, CancellationToken cancellationToken)
    {
        if (await ProblemAsync(response, cancellationToken).ConfigureAwait(false) is { } problem)
            return new PipelineException(problem.Detail, response.StatusCode, problem);
        return response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
            ? new PipelineException($"The app at {app} rejected this key or account.", response.StatusCode)
            : NotPipeline(app, response, null);
    }

    public Exception Unreachable(Uri app, Exception cause) => new PipelineException($"The app at {app} cannot be reached: {(cause.InnerException ?? cause).Message}", inner: cause);

    public Exception LostContact(string jobId, Exception cause) => new PipelineException(
        $"{cause.Message.TrimEnd('.')}. Job '{jobId}' continues when the app is back: wait for it again instead of resubmitting it.",
        (cause as PipelineException)?.Status, (cause as PipelineException)?.Problem, cause);

    public Exception Late(Uri app, TimeSpan limit, Exception cause) => new PipelineException(
        $"The app at {app} did not respond within {limit.TotalMinutes:0} minutes.", inner: cause);

    public Exception NotPipeline(Uri app, HttpResponseMessage response, Exception? cause) => new PipelineException(
        $"{app} responded to {response.RequestMessage?.Method} {response.RequestMessage?.RequestUri?.AbsolutePath} with "
        + $"{(int)response.StatusCode} {response.Content.Headers.ContentType?.MediaType ?? response.ReasonPhrase}, which is not a valid "
        + "API response. Check the URL and the app's log.",
        response.StatusCode, inner: cause);

    public Exception Invalid(string message) => new ArgumentException(message);

    public bool IsUnreachable(Exception exception) => exception is PipelineException { IsUnreachable: true };

    /// <summary>The problem that an answer tells; null where it tells none.</summary>
    public static async Task<Problem?> ProblemAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.Content.Headers.ContentType?.MediaType is not ("application/problem+json" or "application/json"))
            return null;
        try
        {
            var stream = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
            await using var _ = stream.ConfigureAwait(false);
            var problem = await JsonSerializer.DeserializeAsync(stream, ClientJson.Default.Problem, cancellationToken).ConfigureAwait(false);
            return problem is { Type: not null, Title: not null, Detail: not null } ? problem : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
