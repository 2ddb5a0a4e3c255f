using System.Globalization;
using System.Net;
using System.Text;
using Pipeline.Jobs;

namespace Pipeline.Client;

public partial class PipelineClient
{
    /// <summary>Starts a job.</summary>
    /// <param name="spec">The job spec, as UTF-8 JSON.</param>
    /// <param name="cancellationToken">Cancels the request; the job may already have started.</param>
    public Task<JobAccepted> SubmitAsync(ReadOnlyMemory<byte> spec, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Post, "api/jobs", Json(spec), ClientJson.Default.JobAccepted, cancellationToken);

    /// <summary>Starts a job.</summary>
    /// <param name="spec">The job spec, as JSON.</param>
    /// <param name="cancellationToken">Cancels the request; the job may already have started.</param>
    public Task<JobAccepted> SubmitAsync(string spec, CancellationToken cancellationToken = default) => SubmitAsync(Encoding.UTF8.GetBytes(spec).AsMemory(), cancellationToken);

    /// <summary>Starts a job.</summary>
    /// <param name="spec">The job spec.</param>
    /// <param name="cancellationToken">Cancels the request; the job may already have started.</param>
    public Task<JobAccepted> SubmitAsync(JobSpec spec, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(spec);
        return SubmitAsync(spec.ToJson().AsMemory(), cancellationToken);
    }

    /// <summary>Explains a job without running it.</summary>
    public Task<JobPlan> PlanAsync(ReadOnlyMemory<byte> spec, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Post, "api/jobs/plan", Json(spec), ClientJson.Default.JobPlan, cancellationToken);

    /// <summary>Gets one page of jobs, newest first.</summary>
    public Task<JobPage> ListJobsAsync(string? kind = null, string? status = null, int top = 50, string? continuationToken = null, CancellationToken cancellationToken = default)
    {
        var query = string.Create(CultureInfo.InvariantCulture, $"api/jobs?top={top}");
        if (kind is not null)
            query += $"&kind={Uri.EscapeDataString(kind)}";
        if (status is not null)
            query += $"&status={Uri.EscapeDataString(status)}";
        if (continuationToken is not null)
            query += $"&continuationToken={Uri.EscapeDataString(continuationToken)}";
        return SendAsync(HttpMethod.Get, query, null, ClientJson.Default.JobPage, cancellationToken);
    }

    /// <summary>Gets a job.</summary>
    public Task<JobView> GetJobAsync(string id, CancellationToken cancellationToken = default) => GetNextAsync(id, 0, cancellationToken);

    /// <summary>One job at its next change of status or progress, or when <paramref name="waitSeconds"/> are over.</summary>
    internal Task<JobView> GetNextAsync(string id, int waitSeconds, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, JobPath(id) + (waitSeconds > 0 ? string.Create(CultureInfo.InvariantCulture, $"?waitSeconds={waitSeconds}") : ""), null, ClientJson.Default.JobView, cancellationToken);

    /// <summary>Whether an exception of this client says that the app is away.</summary>
    internal bool IsUnreachable(Exception exception) => _faults.IsUnreachable(exception);

    /// <summary>The exception for an app that became unavailable while a job was being watched.</summary>
    internal Exception LostContact(string jobId, Exception cause) => _faults.LostContact(jobId, cause);

    /// <summary>Waits until a job has finished, whether or not it succeeded: check its <see cref="JobView.Status"/>.</summary>
    /// <param name="id">The job's id.</param>
    /// <param name="progress">Receives every observed change, including the final one.</param>
    /// <param name="cancellationToken">Stops waiting; the job keeps running.</param>
    public Task<JobView> WaitAsync(string id, IProgress<JobView>? progress = null, CancellationToken cancellationToken = default) =>
        new JobWatcher(this, TimeProvider.System, TimeSpan.FromSeconds(1)).WatchAsync(id, job => progress?.Report(job), cancellationToken);

    /// <summary>Gets one page of a completed job's rows, or with a warning, of those that a grid job has so far.</summary>
    public Task<JobResult> GetResultAsync(string id, int top = 1_000, string? continuationToken = null, CancellationToken cancellationToken = default)
    {
        var next = continuationToken is null ? "" : $"&continuationToken={Uri.EscapeDataString(continuationToken)}";
        return SendAsync(HttpMethod.Get, string.Create(CultureInfo.InvariantCulture, $"{JobPath(id)}/result?top={top}{next}"), null, ClientJson.Default.JobResult, cancellationToken);
    }

    /// <summary>Writes all rows of a completed job to a stream.</summary>
    public Task SaveResultAsync(string id, ResultFormat format, Stream target, bool forExcel = false, int? top = null, CancellationToken cancellationToken = default) =>
        SaveResultAsync(id, format, target, forExcel, top, _ => throw NotCompleted(id), cancellationToken);

    /// <summary>Saves a job's result, and reports the warnings that come with an incomplete one.</summary>
    internal Task SaveResultAsync(
        string id, ResultFormat format, Stream target, bool forExcel, int? top, Action<string> onWarning,
        CancellationToken cancellationToken) =>
        ExchangeAsync(HttpMethod.Get, $"{JobPath(id)}/result?{FormatQuery(format, forExcel, top)}", null, (response, token) =>
        {
            foreach (var warning in WarningsOf(response)) onWarning(warning);
            return CopyAsync(response, target, token);
        }, cancellationToken);

    /// <summary>Runs a query.</summary>
    /// <returns>The rows, or the job that computes them.</returns>
    public Task<(JobResult? Rows, JobAccepted? Job)> QueryAsync(ReadOnlyMemory<byte> query, int top, CancellationToken cancellationToken = default) =>
        ExchangeAsync<(JobResult?, JobAccepted?)>(HttpMethod.Post, string.Create(CultureInfo.InvariantCulture, $"api/query?top={top}"), Json(query), async (response, token) =>
            response.StatusCode == HttpStatusCode.Accepted ? (null, await ReadAsync(response, ClientJson.Default.JobAccepted, token).ConfigureAwait(false)) : (await ReadAsync(response, ClientJson.Default.JobResult, token).ConfigureAwait(false), null), cancellationToken);

    /// <summary>Writes the rows of a query to a stream.</summary>
    /// <returns>The job that computes the rows; null if they have already been written.</returns>
    public Task<JobAccepted?> SaveQueryAsync(
        ReadOnlyMemory<byte> query, ResultFormat format, Stream target, bool forExcel = false, int? top = null,
        CancellationToken cancellationToken = default) =>
        SaveQueryAsync(query, format, target, forExcel, top, _ => { }, cancellationToken);

    /// <summary>Saves a query's rows, and reports its warnings.</summary>
    internal Task<JobAccepted?> SaveQueryAsync(
        ReadOnlyMemory<byte> query, ResultFormat format, Stream target, bool forExcel, int? top, Action<string> onWarning,
        CancellationToken cancellationToken) =>
        ExchangeAsync(HttpMethod.Post, $"api/query?{FormatQuery(format, forExcel, top)}", Json(query), async (response, token) =>
        {
            if (response.StatusCode == HttpStatusCode.Accepted) return await ReadAsync(response, ClientJson.Default.JobAccepted, token).ConfigureAwait(false);
            await CopyAsync(response, target, token).ConfigureAwait(false);
            foreach (var warning in WarningsOf(response)) onWarning(warning);
            return null;
        }, cancellationToken);

    /// <summary>The warnings of a query that has run without a job.</summary>
    internal static IEnumerable<string> WarningsOf(HttpResponseMessage response) =>
        response.Headers.TryGetValues(JobResult.WarningHeader, out var values)
            ? values.SelectMany(value => value.Split(',', StringSplitOptions.TrimEntries)).Select(Uri.UnescapeDataString) : [];

    /// <summary>Writes a job's artifact to a stream, for example <c>confusion.png</c>.</summary>
    public Task SaveArtifactAsync(string id, string file, Stream target, CancellationToken cancellationToken = default) =>
        SaveAsync($"{JobPath(id)}/artifacts/{Segment(file, "file name")}", target, cancellationToken);

    /// <summary>Requests cancellation of a job.</summary>
    public Task CancelJobAsync(string id, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Delete, JobPath(id), null, cancellationToken);

    /// <summary>Deletes a finished job and its result.</summary>
    public Task DeleteJobAsync(string id, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Delete, $"{JobPath(id)}?purge=1", null, cancellationToken);

    /// <summary>Starts a new job with the spec of an existing one.</summary>
    public Task<JobAccepted> RestartAsync(string id, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Post, $"{JobPath(id)}/restart", null, ClientJson.Default.JobAccepted, cancellationToken);

    // For the methods that promise all rows, and cannot return a warning.
    private static PipelineException NotCompleted(string id) =>
        new($"Job '{id}' has not completed. {nameof(GetResultAsync)} returns the rows that it has so far.");

    private static string FormatQuery(ResultFormat format, bool forExcel, int? top) =>
        string.Create(CultureInfo.InvariantCulture, $"format={format.ToString().ToLowerInvariant()}{(forExcel ? "&excel=1" : "")}{(top is null ? "" : $"&top={top}")}");

    private Task<bool> SaveAsync(string path, Stream target, CancellationToken cancellationToken) =>
        ExchangeAsync(HttpMethod.Get, path, null, (response, token) => CopyAsync(response, target, token), cancellationToken);

    private protected static async Task<bool> CopyAsync(HttpResponseMessage response, Stream target, CancellationToken cancellationToken)
    {
        await response.Content.CopyToAsync(target, cancellationToken).ConfigureAwait(false);
        return true;
    }

    private protected string JobPath(string id) => $"api/jobs/{Segment(id, "job id")}";
}
