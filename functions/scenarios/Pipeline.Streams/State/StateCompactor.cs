using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Rewrites committed state files into one. It reads only those files, so the partition continues meanwhile.</summary>
internal sealed class StateCompactor(StateStore states) : IDisposable
{
    // A snapshot holds a second copy of a partition's state in memory.
    private readonly SemaphoreSlim _snapshots = new(1, 1);

    /// <summary>Writes the state of a commit as a snapshot: merged, and without what has expired.</summary>
    /// <returns>Null if no row is left.</returns>
    public async Task<StateBlob?> SnapshotAsync(
        StreamPlace place, PartitionState state, StreamQuery query, StreamTaskOptions options, CancellationToken cancellationToken)
    {
        await _snapshots.WaitAsync(cancellationToken);
        try
        {
            using var folder = TaskFolder.Create();
            using var task = await StreamTask.OpenAsync(query, options with { Folder = folder.Path }, cancellationToken);
            await task.RestoreAsync(await states.CopyAsync(state.RowFiles(), folder, cancellationToken), state.Position, cancellationToken);
            return await task.WriteSnapshotAsync(task.RowsFile, cancellationToken) == 0
                ? null
                : await states.PutAsync(place, $"{state.Commit:D12}{StateStore.Compacted}snapshot", task.RowsFile, 0, cancellationToken);
        }
        finally
        {
            _snapshots.Release();
        }
    }

    /// <summary>Concatenates consecutive deltas.</summary>
    public async Task<StateBlob?> ConcatenateAsync(
        StreamPlace place, long commit, IReadOnlyList<StateBlob> deltas, CancellationToken cancellationToken)
    {
        using var folder = TaskFolder.Create();
        var (files, target) = (await states.CopyAsync(deltas, folder, cancellationToken), folder.File("deltas.parquet"));
        using (var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path }))
        {
            session.Confine(Path.TrimEndingDirectorySeparator(folder.Path) + Path.DirectorySeparatorChar);
            using var copy = session.Prepare(
                $"COPY (FROM read_parquet({SqlText.Files(files)}, hive_partitioning = false, union_by_name = true)) "
                + $"TO {SqlText.Literal(target)} (FORMAT parquet, PARQUET_VERSION v2, WRITE_BLOOM_FILTER false, COMPRESSION snappy)");
            copy.Run(cancellationToken);
        }

        return await states.PutAsync(place, $"{commit:D12}{StateStore.Compacted}deltas", target, 0, cancellationToken);
    }

    /// <inheritdoc/>
    public void Dispose() => _snapshots.Dispose();
}
