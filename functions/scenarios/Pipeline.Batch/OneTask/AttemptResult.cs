using System.Diagnostics;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The local file with the rows of a <see cref="OneTaskAttempt"/>.</summary>
internal sealed class AttemptResult(TaskFolder folder, TaskReport report) : IDisposable
{
    public static string PathIn(TaskFolder folder) => folder.File("result.parquet");

    /// <summary>Stores it as the job's result, and returns its task's report; null if another attempt has stored a result.</summary>
    public async Task<TaskReport?> TryStoreAsync(IObjectStore store, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var watch = Stopwatch.StartNew();
        await using var file = PortableFile.OpenRead(PathIn(folder));
        try
        {
            var stored = await store.WriteAsync(plan.Container(), plan.Part(run, 0), file, WriteCondition.IfAbsent, ct);
            ReadWarnings.Add(report.Warnings);
            return report with { Bytes = stored.Length, WriteMs = watch.ElapsedMilliseconds };
        }
        catch (ConditionFailedException)
        {
            return null;
        }
    }

    public void Dispose() => folder.Dispose();
}
