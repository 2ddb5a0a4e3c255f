using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>What happens to the sources of a closed table no longer concerns the tables that are made from the closed one.</summary>
internal static class ClosedSources
{
    /// <summary>The direct and indirect sources of a table, without those that it reads only through a closed table.</summary>
    public static async Task<List<string>> ExcludeAsync(
        RelationCatalog relations, DeltaSnapshot table, List<string> sources, CancellationToken ct)
    {
        var found = await Concurrent.SelectAsync(sources, name => relations.FindOrUnreadableAsync(name, ct), ct);
        var tables = found.Select(relation => relation.Table).OfType<DeltaSnapshot>().ToDictionary(source => source.Dataset);
        var behindClosed = tables.Values.Where(ClosedTable.Is).SelectMany(closed => SourcesOf(closed, _ => true)).ToHashSet();
        if (behindClosed.Count == 0) return sources;

        var ids = tables.Values.Select(source => TableLineage.IdOf(source.Metadata)).ToHashSet();
        var (reached, open) = (new HashSet<string>(), new Queue<DeltaSnapshot>([table]));
        while (open.TryDequeue(out var next))
        {
            // The sources of a deleted table stand in for that table.
            foreach (var name in SourcesOf(next, source => source.Via is null || !ids.Contains(source.Via)).Where(reached.Add))
            {
                if (tables.TryGetValue(name, out var source) && !ClosedTable.Is(source)) open.Enqueue(source);
            }
        }

        return sources.FindAll(name => reached.Contains(name) || !behindClosed.Contains(name));
    }

    private static IEnumerable<string> SourcesOf(DeltaSnapshot table, Func<DataSource, bool> isWanted) =>
        DataUse.Datasets(TableLineage.Of(table.Metadata).Sources
            .Where(source => source is { IsReplaced: false, EndedAt: null } && isWanted(source)).Select(source => source.Name));
}
