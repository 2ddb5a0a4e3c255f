using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>What has happened to one source of a view since the last refresh.</summary>
/// <param name="Added">Files with the rows that have joined it.</param>
/// <param name="Removed">Files with the rows that have left it.</param>
internal sealed record SourceChanges(DatasetSnapshot Added, DatasetSnapshot Removed)
{
    /// <summary>A source as a view records it.</summary>
    public static ViewSource Record(OpenTable table, string dataset) => new(
        table.Schema.Name, dataset, table.Dataset.TableId, table.Dataset.Version,
        table.View is { } view ? Staleness.FingerprintOf(view)
            : Fingerprint.Of(table.Dataset.Columns.SelectMany(column => (string[])[column.Name, column.Type, $"{column.Source}"])));

    /// <summary>The changes between two records of a source; null for none.</summary>
    /// <exception cref="UntrackedRowsException">They are not known; the message says why.</exception>
    public static async Task<SourceChanges?> FindAsync(DeltaLog log, OpenTable table, ViewSource then, ViewSource now, CancellationToken ct)
    {
        if (then.Version is not { } from || now.Version is not { } to) throw new UntrackedRowsException("it has no Delta log");
        if (then.TableId != now.TableId || from > to) throw Recreated();
        if (then.Schema != now.Schema) throw new UntrackedRowsException("its columns have changed");
        if (from == to) return null;
        var latest = await log.FindAsync(table.Dataset.Name, ct);
        if (latest is null || latest.Metadata.Id != now.TableId) throw Recreated();
        var diff = await TableDiff.ReadAsync(log, latest, from, to, ct);
        // The commits may be those of a table that has taken its place meanwhile.
        if (!await log.HasAsync(latest, ct)) throw Recreated();
        return diff.IsEmpty ? null : new SourceChanges(Of(diff.Added), Of(diff.Removed));

        DatasetSnapshot Of(IEnumerable<DeltaAdd> files) => table.Dataset with { Files = DatasetCatalog.SnapshotOf(latest, files).Files };
    }

    /// <summary>Whether an erasure or a pseudonymisation has changed a source since it was read.</summary>
    public static async Task<bool> WasErasedAsync(DatasetCatalog datasets, ViewSource then, CancellationToken ct) =>
        then.Version is { } version && !ConnectedName.Is(then.Dataset)
        && await datasets.Relations.FindOrUnreadableAsync(then.Dataset, ct) is { Table: { } table } && version < table.Version
        && await datasets.Log.CommitAtAsync(table, version + 1, ct) is { Kind: CommitKind.Erased };

    /// <summary>Whether rows were only added, and their files are still there. A compaction may have replaced them.</summary>
    public async Task<bool> IsAppendAsync(IObjectStore store, DatasetSnapshot now, CancellationToken ct)
    {
        if (Removed.Files.Count > 0) return false;
        foreach (var file in Added.Files.ExceptBy(now.Files.Select(live => live.Object.Path), file => file.Object.Path))
        {
            if (await store.FindAsync(file.Object.Container, file.Object.Path, ct) is null) return false;
        }

        return true;
    }

    private static UntrackedRowsException Recreated() => new("it was deleted and created again");
}
