using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// Finds from the logs since when a table is stale. For a table, that is its last write of rows. For a materialized view, it is the oldest
/// change that it lacks, in its sources or in theirs: if <c>raw</c> changes at 1:00 and <c>silver</c> takes that over at 2:00, then
/// <c>gold</c> is stale since 1:00. Where the logs do not tell, a view is stale since its last refresh.
/// </summary>
internal sealed class Staleness(DatasetCatalog datasets)
{
    // Beyond so many commits without rows, the times of the files decide.
    private const int MaxCommits = 100;

    private readonly HashSet<(string Dataset, long Version)> _visited = [];

    /// <summary>What a refresh records of a plain view.</summary>
    public static string FingerprintOf(ViewDefinition view) => Fingerprint.Of([view.Query, .. view.Tables.Values]);

    /// <summary>Null for a materialized view that is current.</summary>
    public async Task<DateTimeOffset?> SinceAsync(DeltaSnapshot table, CancellationToken ct)
    {
        Nesting.EnsureStack();
        if (ViewState.Of(table) is not { } view) return await LastWriteAsync(table, ct);
        var times = new List<DateTimeOffset?>();
        var isUnknown = view.IsVolatile;
        foreach (var source in view.Sources) isUnknown |= !await TryAddChangesAsync(source, times, ct);
        if (isUnknown) times.Add(await LastWriteAsync(table, ct));
        return times.Min();
    }

    private static bool WritesRows(TableCommit commit) => DeltaOperations.IsRefresh(commit.Operation)
        || (DeltaOperations.MayWriteValues(commit.Operation)
            && (commit.Kind == CommitKind.Erased || commit.Added.Any(file => DeltaStatistics.Rows(file.Stats) != 0)));

    private async Task<DateTimeOffset> LastWriteAsync(DeltaSnapshot table, CancellationToken ct)
    {
        var time = table.CommittedAt;
        for (var version = table.Version; version >= Math.Max(0, table.Version - MaxCommits); version--)
        {
            if (await datasets.Log.CommitAtAsync(table, version, ct) is not { } commit) break;
            time = commit.At ?? time;
            if (WritesRows(commit)) return time;
        }
        var withRows = table.Files.Values.Where(file => DeltaStatistics.Rows(file.Stats) != 0);
        var newest = TableCommit.TimeOf(withRows.Max(file => (long?)file.ModificationTime) ?? table.Metadata.CreatedTime);
        return newest < time ? newest.Value : time;
    }

    // Adds the times of the first changes after the version that was read. False if they are not known.
    private async Task<bool> TryAddChangesAsync(ViewSource source, List<DateTimeOffset?> times, CancellationToken ct)
    {
        Nesting.EnsureStack();
        var connected = ConnectedName.Parse(source.Dataset);
        if (source.Version is not { } read)
        {
            return connected is null && await datasets.Relations.FindDefinitionAsync(source.Dataset, ct) is { View: var plain }
                && FingerprintOf(plain) == source.Schema;
        }

        var table = await datasets.Log.FindAsync(connected is null ? source.Dataset : ConnectedStore.MountOf(connected), ct);
        if (table is null || table.Metadata.Id != source.TableId) return false;
        DateTimeOffset? changedAt = null;
        for (var version = read + 1; version <= table.Version && changedAt is null; version++)
        {
            if (await datasets.Log.CommitAtAsync(table, version, ct) is not { } commit) return false;
            if (!commit.ChangesRows) continue;
            changedAt = commit.At;
            if (changedAt is null) return false;
        }

        times.Add(changedAt);
        if (connected is not null || ViewState.Of(table) is null || !_visited.Add((table.Dataset, read))) return true;
        try
        {
            var asRead = changedAt is null ? table : await datasets.Log.ReadAsync(table, new DatasetVersion(table.Dataset, read), ct);
            times.Add(await SinceAsync(asRead, ct));
            return true;
        }
        catch (DeltaException)
        {
            return false; // That version is no longer retained.
        }
    }
}
