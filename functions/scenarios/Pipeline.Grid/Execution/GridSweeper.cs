using Pipeline.Grid.Assimilation;
using Pipeline.Grid.Journaling;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Units;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Grid;

/// <summary>Removes files that no unit needs any more.</summary>
internal sealed class GridSweeper(IObjectStore store, GridShards shards, ValidatedResults validated, TimeProvider time) : IRetainedRemains
{
    private const int FilesPerBatch = 5_000;

    // A job that is being split has touched its shared files within this time, or its units name them.
    private static readonly TimeSpan Untouched = TimeSpan.FromHours(1);

    /// <inheritdoc/>
    public async Task RemoveAsync(string jobId, CancellationToken cancellationToken)
    {
        // Of another kind of job there is nothing here, and no log is begun for it.
        if (!await store.ListAsync(GridFiles.Container, GridFiles.Inputs(jobId), cancellationToken).AnyAsync(cancellationToken) && await store.FindAsync(GridFiles.Container, GridShards.CountPath, cancellationToken) is null)
            return;
        await CloseAsync(jobId, run: null, cancellationToken);
    }

    /// <inheritdoc/>
    public Task<bool> RetainsFilesAsync(string jobId, CancellationToken ct) => validated.AreRetainedAsync(jobId, ct);

    /// <summary>Closes a run of a job, or any for null, and removes its files except for the validated rows.</summary>
    public async Task CloseAsync(string jobId, string? run, CancellationToken cancellationToken)
    {
        await validated.RetainAsync(jobId, cancellationToken);
        await shards.ExecuteAsync((t, _, _) => JobCommands.CloseJob(t, jobId, run), cancellationToken);
        await validated.DeletePreviewsAsync(jobId, DateTimeOffset.MaxValue, cancellationToken);
        await SweepAsync(jobId, cancellationToken);
    }

    /// <summary>Removes the results of units that are settled.</summary>
    public Task RemoveResultsAsync(JobRun run, IEnumerable<WorkUnit> units, CancellationToken cancellationToken)
    {
        var uploads = units.SelectMany(unit => unit.Results.Where(result => result is { HostId: not null, Content: null })
            .Select(result => GridFiles.Result(new ResultId(run.JobId, run.Run, unit.Setup.Number, result.Ordinal))));
        return DeleteAsync(uploads, cancellationToken);
    }

    /// <summary>Removes all that a closed job had, and shared files that no open job names.</summary>
    private async Task SweepAsync(string jobId, CancellationToken cancellationToken)
    {
        foreach (var folder in new[] { GridFiles.Inputs(jobId), GridFiles.Results(jobId), GridFiles.Uploads(jobId) })
        {
            await foreach (var files in store.ListAsync(GridFiles.Container, folder, cancellationToken).Chunk(FilesPerBatch))
                await DeleteAsync(files.Select(file => file.Path), cancellationToken);
        }
        await shards.ForEachAsync(shard => shard.CloseExpiredJournalsAsync(cancellationToken), cancellationToken);
        var named = (await shards.ExecuteAsync((t, _, _) => t.State.Jobs.Rows.SelectMany(j => j.Files).Select(f => f.Path).ToList(), cancellationToken)).SelectMany(f => f).ToHashSet(StringComparer.Ordinal);
        await foreach (var file in store.ListAsync(GridFiles.Container, GridFiles.Shared(""), cancellationToken))
        {
            if (!named.Contains(file.Path) && time.GetUtcNow() - file.LastModified > Untouched)
                await store.DeleteAsync(GridFiles.Container, file.Path, cancellationToken);
        }
    }

    private Task DeleteAsync(IEnumerable<string> paths, CancellationToken ct) =>
        Concurrent.ForEachAsync(paths, path => StorageRetry.OnceAsync(() => store.DeleteAsync(GridFiles.Container, path, ct)), ct);
}
