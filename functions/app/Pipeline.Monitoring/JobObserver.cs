using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;

namespace Pipeline.Monitoring;

/// <summary>Gives each attempt of a task a span, an entry in its job's log and a count.</summary>
/// <remarks>An error may quote data, so it goes only into the job's log, which erasure reaches.</remarks>
internal sealed partial class JobObserver(
    JobLogWriter log, JobTraces traces, TaskMetrics metrics, SecretScrubber scrubber, TimeProvider time, ILogger<JobObserver> logger)
    : IJobObserver
{
    public Task AcceptedAsync(string jobId, string kind, CancellationToken cancellationToken)
    {
        LogAccepted(kind, jobId);
        return traces.BeginAsync(jobId, kind, cancellationToken);
    }

    public async Task<T> ObserveAsync<T>(string jobId, string name, Func<Action<JobError>, Task<T>> run)
    {
        using var span = JobTraces.StartTask(jobId, name, await traces.FindAsync(jobId));
        var started = time.GetTimestamp();
        var entry = log.Start(jobId, name);
        var (status, message) = (TaskState.Completed, (string?)null);
        try
        {
            return await RunAsync();
        }
        catch (Exception e)
        {
            (status, message) = e is OperationCanceledException ? (TaskState.Interrupted, null) : (TaskState.Failed, e.Message);
            throw;
        }
        finally
        {
            var elapsed = time.GetElapsedTime(started);
            metrics.Add(status, elapsed);
            if (status == TaskState.Failed)
            {
                span?.SetStatus(ActivityStatusCode.Error);
                LogFailed(jobId);
            }
            await log.EndAsync(jobId, entry.Ended(status, elapsed, message is null ? null : scrubber.Scrub(message)));
        }

        async Task<T> RunAsync()
        {
            TaskLoggerProvider.Capture((level, text) => log.Add(jobId, entry.Line(time.GetUtcNow(), level, text)));
            return await run(error =>
                (status, message) = error.IsCancellation ? (TaskState.Interrupted, null) : (TaskState.Failed, error.Message));
        }
    }

    public Task WriteAsync(string jobId, string task, string? stream, string text, string? instance) => log.AddAsync(jobId, new JobLogEntry(
        JobLogEntry.NewId(), time.GetUtcNow(), nameof(LogLevel.Information), scrubber.Scrub(text), task, instance ?? JobLogWriter.Instance)
    {
        Stream = stream,
    });

    public Task FlushAsync(string jobId) => log.FlushAsync(jobId);

    [LoggerMessage(1, LogLevel.Information, "Accepted {Kind} job '{JobId}'")]
    private partial void LogAccepted(string kind, string jobId);

    [LoggerMessage(2, LogLevel.Warning, "A task of job '{JobId}' failed; the job's log has the reason")]
    private partial void LogFailed(string jobId);
}
