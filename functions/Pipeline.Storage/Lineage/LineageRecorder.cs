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

        var known = TableLineage.Of(before?.Metadata);
        var after = change.EndsSources && before is not null ? known.WithOnly(added, before.Version + 1) : known.With(added, replacesAll);
        if (after.Sources.SequenceEqual(known.Sources)) return null;
        return after.Sources.Count / PruneInterval == known.Sources.Count / PruneInterval ? after : await PruneAsync(after, ct);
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
