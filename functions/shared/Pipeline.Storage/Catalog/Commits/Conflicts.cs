using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Decides whether the commits since some version of a table conflict with a job, a refresh or a transaction that has read that version.
/// A commit that can no longer be read always conflicts.
/// </summary>
internal sealed class Conflicts(DeltaLog log, DeltaSnapshot latest, long version, List<TableCommit>? commits)
{
    /// <summary>Whether a reader of all rows and properties is affected. Compactions change neither.</summary>
    public bool WithTableRead => commits?.Exists(commit => commit.ChangesRows || commit.Metadata is not null) != false;

    /// <summary>Whether rows have joined the table, whose keys a writer must check its own against.</summary>
    public bool HasAddedRows => commits?.Exists(commit => commit.Added.Count > 0) != false;

    public static async Task<Conflicts> SinceAsync(DeltaLog log, DeltaSnapshot latest, long version, CancellationToken ct) =>
        new(log, latest, version, await log.CommitsSinceAsync(latest, version, ct));

    /// <summary>Checks that a table still has the rows and the properties that a transaction has read.</summary>
    /// <exception cref="StorageException">The table has changed, or is another one.</exception>
    public static async Task EnsureReadHoldsAsync(DeltaLog log, ReadVersion read, DeltaSnapshot? latest, CancellationToken ct)
    {
        if (latest?.Metadata.Id != read.Id || (await SinceAsync(log, latest, read.Version, ct)).WithTableRead)
            throw TransactionStore.Conflict(read.Name);
    }

    /// <summary>For a job, as in Delta's serializable isolation.</summary>
    /// <param name="partitions">The filter on partition columns with which the job has read; null for all partitions.</param>
    /// <param name="isReplaced">Whether the job replaces the partition with these values.</param>
    /// <param name="ct">Cancels the check.</param>
    public async Task<bool> WithJobAsync(
        string? partitions, Func<IReadOnlyDictionary<string, string?>, bool> isReplaced, CancellationToken ct)
    {
        if (commits is null || commits.Exists(commit => DeltaOperations.RewritesColumn(commit.Operation))) return true;
        var changed = commits.SelectMany(commit => commit.ChangedPartitions).ToList();
        if (changed.Count == 0) return false;
        if (partitions is null || changed.Exists(values => values is null || isReplaced(values))) return true;
        var filter = new ScanFilter(partitions, null, [], []);
        return !(await ReadMetadataAsync(ct)).HasSchemaOf(latest.Metadata)
            || (await ScanPruner.KeepPartitionsAsync(filter, DatasetCatalog.SnapshotOf(latest).Table("t"), changed!, ct)).Contains(true);
    }

    /// <summary>For a transaction's change, as in READ COMMITTED.</summary>
    public async Task<bool> WithTransactionAsync(SquashedCommit own, CancellationToken ct)
    {
        if (commits is null) return true;
        // Two loads of one file conflict, and a renamed table would lose a position.
        var positions = commits.SelectMany(commit => commit.Applications).Where(app => !NameState.IsLock(app)).ToHashSet();
        if (positions.Overlaps(new TableCommit(own.Actions).Applications)) return true;
        if (own.Drops) return positions.Count > 0 || WithTableRead;
        if (commits.Exists(commit => commit.ChangesProtocol)) return true;
        if (commits.Exists(commit => commit.Metadata is not null)
            && (own.Replaces || own.Metadata is not null || !DiffersOnlyInLineage(await ReadMetadataAsync(ct), latest.Metadata)))
            return true;
        if (commits.TrueForAll(commit => commit.Kind == CommitKind.Altered)) return false;
        return own.Replaces || (own.Metadata is { } metadata && !DiffersOnlyInLineage(metadata, latest.Metadata))
            || !own.Replaced.TrueForAll(latest.Files.ContainsKey);
    }

    // Rows that were staged while a source was listed must not be committed after that source has ended.
    private static bool DiffersOnlyInLineage(DeltaMetadata one, DeltaMetadata other) =>
        TableLineage.Of(one).Revision == TableLineage.Of(other).Revision && one.HasSchemaOf(other)
        && one.Configuration.Except(other.Configuration).Concat(other.Configuration.Except(one.Configuration))
            .All(setting => setting.Key == TableLineage.Setting);

    private async Task<DeltaMetadata> ReadMetadataAsync(CancellationToken ct) =>
        (await log.ReadAsync(latest, new DatasetVersion(latest.Dataset, version), ct)).Metadata;
}
