using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Compares all rows that a job has scored with its model's training rows, before the job commits them.</summary>
internal sealed class DriftCheck(IObjectStore store, IDriftNotifier? notifier)
{
    private const int ParallelReads = 16;

    /// <summary>Stores a task's counts. This precedes its output, as an attempt that finds the output does not score again.</summary>
    public static async Task SaveAsync(IObjectStore store, TaskOutput output, DriftCounts counts, CancellationToken ct)
    {
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(counts, StoredJson.Options));
        var path = $"{Folder(output.Run)}{Fingerprint.Of(output.Path)}.json";
        await store.WriteAsync(JobFiles.Container, path, json, WriteCondition.None, ct);
    }

    /// <summary>Warns, notifies or fails, as the spec says. Returns null if no rows were compared.</summary>
    /// <exception cref="DriftException">The job must fail.</exception>
    public async Task<IReadOnlyList<ColumnDrift>?> RunAsync(BatchPlan plan, JobRun run, CancellationToken ct)
    {
        if (plan.Score is not { } score)
            return null;
        var counts = await SumAsync(run, ct);
        if (counts.Unreadable is { } unreadable)
            ReadWarnings.Add([unreadable.Describe()]);
        if (counts.Rows == 0)
            return null;
        var report = counts.Report(score.Options.DriftTolerance);
        if (ReadWarnings.Join(null, DriftCounts.WarningsOf(report)) is not { } warnings)
            return report;

        var model = $"{score.Model.Model}/{score.Model.Version}";
        var details = string.Join(' ', warnings);
        if (score.Options.OnDrift == ScoreOptions.Fail)
        {
            throw new DriftException($"The rows differ from those that model {model} was trained on, so nothing was written. {details} "
                + "Fix the input, train on rows like these, or raise the drift tolerance.");
        }
        if (score.Options.OnDrift == ScoreOptions.Notify && notifier is not null)
            await notifier.EnqueueAsync(run, model, details, ct);
        ReadWarnings.Add(warnings);
        return report;
    }

    private async Task<DriftCounts> SumAsync(JobRun run, CancellationToken ct)
    {
        var sum = DriftCounts.Empty;
        await foreach (var files in store.ListAsync(JobFiles.Container, Folder(run), ct).Chunk(ParallelReads))
        {
            var reads = files.Select(file => store.ReadJsonAsync<DriftCounts>(JobFiles.Container, file.Path, StoredJson.Options, ct));
            foreach (var counts in await Task.WhenAll(reads))
                sum = sum.Add(counts);
        }
        return sum;
    }

    private static string Folder(JobRun run) => $"{run.Folder}drift/";
}

/// <summary>A job's rows differ too much from its model's training rows.</summary>
internal sealed class DriftException(string message) : Exception(message), ICodedError
{
    public string Code => ErrorCodes.CheckViolation;
}
