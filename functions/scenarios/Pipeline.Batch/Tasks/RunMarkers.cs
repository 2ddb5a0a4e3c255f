using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Marks the points after which a restarted run must not repeat its stages, because their files are committed or deleted. The markers are
/// named as JSON files, which outlast the run's cleanup.
/// </summary>
internal static class RunMarkers
{
    private const string StagesDone = "stages-done.json";
    private const string Failed = "failed.json";

    public static Task MarkStagesDoneAsync(IObjectStore store, JobRun run, CancellationToken ct) => WriteAsync(store, run, StagesDone, ct);

    public static Task MarkFailedAsync(IObjectStore store, JobRun run, CancellationToken ct) => WriteAsync(store, run, Failed, ct);

    /// <summary>What is left to do of a restarted run that has passed such a point; otherwise null.</summary>
    public static async Task<BatchShape?> FindRemainderAsync(IObjectStore store, JobRun run, CancellationToken ct)
    {
        if (run.Restarts is not > 0) return null;
        if (await store.FindAsync(JobFiles.Container, run.Folder + Failed, ct) is not null)
        {
            var error = new JobError("A task had failed before the job's instance was stopped.", Advice: $"See: pipeline logs {run.JobId}");
            return new BatchShape([], 1, 0, error with { Code = ErrorCodes.TaskFailed });
        }

        var areStagesDone = await store.FindAsync(JobFiles.Container, run.Folder + StagesDone, ct) is not null;
        return areStagesDone ? new BatchShape([], 1, 0, Shuffles: true) : null;
    }

    private static async Task WriteAsync(IObjectStore store, JobRun run, string name, CancellationToken ct)
    {
        if (run.Restarts is null) return;
        using var content = new MemoryStream("{}"u8.ToArray());
        await store.WriteAsync(JobFiles.Container, run.Folder + name, content, WriteCondition.None, ct);
    }
}
