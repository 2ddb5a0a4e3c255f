using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// The version of its output dataset that a job has read, for optimistic concurrency control. As in Delta's serializable isolation, the
/// job's commit conflicts with any later one that changed rows in the partitions that the job read or replaces, or anywhere if it also
/// changed the schema. Compactions do not conflict.
/// </summary>
/// <param name="Version">The version; null for a plain folder.</param>
/// <param name="TableId">The table's id; null for a plain folder.</param>
/// <param name="Folder">Identifies the content of a plain folder, which its first version must still have.</param>
/// <param name="Partitions">The filter on partition columns; null if the job read all partitions.</param>
internal sealed record OutputRead(long? Version, string? TableId, string? Folder, string? Partitions)
{
    /// <summary>What a query reads of its output dataset; null for nothing. Reading an earlier version on purpose does not count.</summary>
    public static OutputRead? Of(BatchSpec spec, IReadOnlyList<OpenTable> tables, IReadOnlyList<TableRead> reads)
    {
        var own = (from table in tables
                   where table.Dataset.Name == spec.Output?.Dataset && !table.IsPast
                   from read in reads
                   where read.Table.Equals(table.Schema.Name, StringComparison.OrdinalIgnoreCase)
                   orderby table.Dataset.Version
                   select (table.Dataset, read.Filter?.Partitions)).ToList();
        if (own is not [var (dataset, _), ..])
            return null;
        var partitions = own.Exists(read => read.Partitions is null) ? null
            : string.Join(" OR ", own.Select(read => $"({read.Partitions})"));
        return new OutputRead(dataset.Version, dataset.TableId, dataset.Version is null ? ContentOf(dataset) : null, partitions);
    }

    /// <summary>Checks that nothing has changed that the job's result depends on, or that its commit would remove.</summary>
    /// <param name="log">The logs.</param>
    /// <param name="table">The latest version.</param>
    /// <param name="output">The job's output.</param>
    /// <param name="isReplaced">Whether the commit replaces the partition of a file with these values.</param>
    /// <param name="ct">Cancels the check.</param>
    /// <exception cref="WriteConflictException">It has.</exception>
    public async Task CheckAsync(
        DeltaLog log, DeltaSnapshot? table, BatchOutputSpec output, Func<IReadOnlyDictionary<string, string?>, bool> isReplaced,
        CancellationToken ct)
    {
        if (table is null || !await IsSameTableAsync(log, table, ct)
            || await (await Conflicts.SinceAsync(log, table, Version ?? 0, ct)).WithJobAsync(Partitions, isReplaced, ct))
            throw new WriteConflictException(output.Dataset);
    }

    private async Task<bool> IsSameTableAsync(DeltaLog log, DeltaSnapshot table, CancellationToken ct)
    {
        if (Version is not null)
            return table.Metadata.Id == TableId && table.Version >= Version;
        return ContentOf(DatasetCatalog.SnapshotOf(await log.ReadAsync(table, new DatasetVersion(table.Dataset, 0), ct))) == Folder;
    }

    // A folder's files may be converted when it becomes a table, which keeps their rows and times.
    private static string ContentOf(DatasetSnapshot dataset) => Fingerprint.Of(
        [.. dataset.Files.Select(file => file.Object.LastModified.ToUnixTimeMilliseconds()).Distinct().Order().Select(SqlText.Number),
            SqlText.Number(dataset.Files.Sum(file => file.Rows ?? 0))]);
}

/// <summary>Another writer changed a dataset between a job's read and its commit.</summary>
internal sealed class WriteConflictException(string dataset) : StorageException(
    $"Write conflict: dataset '{dataset}' changed after this job read it, so the job's result is stale and was not written. "
    + "Restart the job to read the latest version."), ICodedError
{
    string ICodedError.Code => ErrorCodes.WriteConflict;
}
