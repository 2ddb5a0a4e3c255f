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
        var replacesAll = change.IsWhole && (change.Sources is not null || change.IsPlainWrite);
        if (added.Count == 0 && !replacesAll) return null;

        var known = TableLineage.Of(before?.Metadata);
        var after = known.With(added, replacesAll);
        if (after.Sources.SequenceEqual(known.Sources)) return null;
        if (after.Sources.Count / PruneInterval == known.Sources.Count / PruneInterval) return after;

        var graph = new DatasetGraph(await datasets.Relations.ListAsync("", ct));
        var kept = after.Sources.Where(source => !graph.IsGone(source)).ToList();
        // The grants on a deleted source still apply to the rows that came from it.
        foreach (var gone in after.Sources.Where(graph.IsGone).OrderBy(source => source.Via is not null).DistinctBy(source => source.Name))
        {
            if (await datasets.Access.IsClosedAsync(gone.Name, ct)) kept.Add(gone with { ReadBy = null });
        }

        return after with { Sources = kept, IsIncomplete = after.IsIncomplete || kept.Count < after.Sources.Count };
    }

    /// <summary>A notice that names who loses access to an existing table through its new lineage; null if nobody does.</summary>
    public async Task<string?> FindLockoutAsync(DeltaSnapshot? before, TableLineage? after, CancellationToken ct)
    {
        if (before is null || after is null) return null;
        var known = TableLineage.Of(before.Metadata).Sources.Where(IsDirect).Select(KeyOf);
        var added = after.Sources.Where(IsDirect).ExceptBy(known, KeyOf).ToList();
        return added.Count == 0 ? null : await datasets.Access.FindLockoutAsync(DataUse.Dataset(before.Dataset), added, ct);

        static bool IsDirect(DataSource source) => source.Via is null;

        static DataSource KeyOf(DataSource source) => source with { IsReplaced = false };
    }

    private static List<DataSource> SourcesOfStream(string dataset)
    {
        if (DataFlow.Current?.Use is not { } use || !use.OutputDatasets.Contains(dataset)) return [];
        var inputs = use.MainOutput is { } view && view != DataUse.Dataset(dataset) ? use.Inputs.Append(view) : use.Inputs;
        return [.. inputs.Where(input => !DataUse.IsHub(input)).Select(input => new DataSource(input))];
    }
}
