namespace Pipeline.Storage;

/// <summary>Computes the <see cref="TableLineage"/> that a commit stores.</summary>
internal sealed class LineageRecorder(DatasetCatalog datasets)
{
    /// <summary>
    /// Deleted sources are removed whenever the list reaches a multiple of this, or a table that is loaded from a new staging table every
    /// hour would grow its log without bound.
    /// </summary>
    public const int PruneInterval = 128;

    /// <summary>The lineage after a change; null if it stays as it is.</summary>
    public async Task<TableLineage?> AfterAsync(string dataset, DeltaSnapshot? before, TableChange change, CancellationToken ct)
    {
        var added = change.Sources ?? (change.AddsRows ? SourcesOfStream(dataset) : []);
        var replacesAll = change.EndsSources || (change.IsWhole && (change.Sources is not null || change.IsPlainWrite));
        if (added.Count == 0 && !replacesAll) return null;

        if (await datasets.Log.FindTransactionAsync(ct) is { } transaction)
            added = [.. added, .. await CommittedSourcesAsync(transaction, added, ct)];
        var known = TableLineage.Of(before?.Metadata);
        if (before is not null) added = [.. added.Select(source => source.DatedIn(before.Metadata))];
        var after = change.EndsSources && before is not null ? known.WithOnly(added, before.Version + 1)
            : change.View is not null ? known.WithRefreshed(added, replacesAll) : known.With(added, replacesAll);
        if (after.Sources.SequenceEqual(known.Sources)) return null;
        return after.Sources.Count / PruneInterval == known.Sources.Count / PruneInterval ? after : await PruneAsync(after, ct);
    }

    // What a transaction has made of a source may never be committed, so the rows also name what that stands for.
    private async Task<List<DataSource>> CommittedSourcesAsync(
        TransactionRecord transaction, IReadOnlyList<DataSource> read, CancellationToken ct)
    {
        var committed = new List<DataSource>();
        foreach (var table in transaction.Tables)
        {
            if (read.FirstOrDefault(one => one.Via is null && one.Name == DataUse.Dataset(table.Name)) is not { } source) continue;
            if (transaction.DefinitionOf(table.Name)?.Origin is { } origin)
            {
                var before = origin.IsCommitted ? await datasets.Log.ReadBaseAsync(transaction.Find(origin.Name)!, ct) : null;
                var id = before?.State.Table is { } renamed ? TableLineage.IdOf(renamed.Metadata) : source.Id;
                committed.Add(source with { Name = DataUse.Dataset(origin.Name), Id = id, Through = null });
            }

            // A temporary table outlives the rollback of the rows that it has read.
            if (datasets.Log.Committer is PublishingCommitter)
                committed.AddRange(read.Where(one => one.Via is not null && one.Via == source.Id).Select(one => one with { Via = null }));
        }

        return committed;
    }

    private async Task<TableLineage> PruneAsync(TableLineage lineage, CancellationToken ct)
    {
        var graph = new DatasetGraph(await datasets.Relations.ListAsync("", ct));
        var kept = lineage.Sources.Where(source => !graph.IsGone(source)).ToList();
        var deleted = lineage.Sources.Where(graph.IsGone).ToList();
        // The grants on a deleted source still apply to the rows that came from it.
        foreach (var same in deleted.GroupBy(source => (source.Name, source.EndedAt is null)))
        {
            if (await datasets.Access.IsClosedAsync(same.Key.Name, ct)) kept.Add(DataSource.Merge(same) with { ReadBy = null });
        }

        // The list no longer has all that its sources were made from.
        if (deleted.Exists(source => source.EndedAt is null)) kept = kept.ConvertAll(source => source with { Revision = null });
        return lineage with { Sources = kept, IsIncomplete = lineage.IsIncomplete || kept.Count < lineage.Sources.Count };
    }

    private static List<DataSource> SourcesOfStream(string dataset)
    {
        if (DataFlow.Current?.Use is not { } use || !use.OutputDatasets.Contains(dataset)) return [];
        var inputs = use.MainOutput is { } view && view != DataUse.Dataset(dataset) ? use.Inputs.Append(view) : use.Inputs;
        return [.. inputs.Where(input => !DataUse.IsHub(input)).Select(input => new DataSource(input))];
    }
}
