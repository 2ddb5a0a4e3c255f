using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;

namespace Pipeline.Monitoring;

/// <summary>The HTTP API of job logs.</summary>
public sealed class JobLogFunctions(JobService jobs, IServiceProvider services)
{
    internal const int DefaultTop = 1_000;
    internal const int MaxTop = 100_000;

    /// <summary>Returns a job's log: its submission and end, every attempt of its tasks, and what they logged.</summary>
    [Function("GetJobLog")]
    [RequiresRole(Role.Reader)]
    [Query("top", "Maximum number of entries; the newest are returned.", 1, MaxTop, DefaultTop)]
    [Answers(200, typeof(JobLog))]
    [MayFail(ProblemTypes.Policy)]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/jobs/{id}/logs")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var top = Responses.Top(request.Query, DefaultTop, MaxTop);
        var job = await jobs.GetAsync(client, id, cancellationToken);
        // The buffer first: an entry that is written in between is then found twice instead of never.
        var entries = services.GetRequiredService<JobLogWriter>().Buffered(id);
        entries.AddRange(await services.GetRequiredService<JobLogStore>().ReadAsync(id, top, cancellationToken));
        return Responses.Ok(Merge(job, entries, top, services.GetRequiredService<TimeProvider>().GetUtcNow()));
    }

    /// <summary>The newest entries of a job, each in its last version, between the job's own events.</summary>
    internal static JobLog Merge(JobView job, IEnumerable<JobLogEntry> stored, int top, DateTimeOffset now)
    {
        var hasEnded = job.Status is JobStatus.Completed or JobStatus.Failed or JobStatus.Canceled;
        // By then every instance has written its buffer, so a task that still seems to run has died with its instance.
        var isFinal = hasEnded && now - job.UpdatedAt > 2 * JobLogWriter.MaxDelay;
        var latest = stored.GroupBy(entry => entry.Id, (_, versions) => versions.MinBy(one => one.Status == TaskState.Running)!).ToList();
        var attempts = latest.Where(entry => entry.Status is not null).ToLookup(entry => entry.Task);
        List<JobLogEntry> entries =
        [
            new("submitted", job.CreatedAt, nameof(LogLevel.Information), $"Submitted {job.Kind} job '{job.Name}'"),
            .. latest.Select(entry => entry.Status == TaskState.Running ? Review(entry) : entry).OrderBy(entry => entry.UpdatedAt),
        ];
        if (hasEnded)
        {
            var level = job.Status == JobStatus.Failed ? LogLevel.Error : LogLevel.Information;
            var message = job.Error is { } error ? $"Job failed: {error.Message}" : $"Job {job.Status.ToString().ToLowerInvariant()}";
            entries.Add(new JobLogEntry(JobLogEntry.EndId, job.UpdatedAt, level.ToString(), message));
        }
        return new JobLog([.. entries.TakeLast(top)], entries.Count > top);

        // A killed attempt reports no end. If one was only slow, its own entry replaces this.
        JobLogEntry Review(JobLogEntry running)
        {
            if (isFinal) return running with { Status = TaskState.Interrupted };
            return attempts[running.Task].Any(other => other.Time > running.Time && other.Instance != running.Instance)
                ? running with { Status = TaskState.Interrupted, Message = "It has reported no end, and a later attempt has started." }
                : running;
        }
    }
}
