namespace Pipeline.Streams;

/// <summary>
/// Chooses one stop for each of several readers of sources, so that all which read a source partition have read it equally far. Their rows
/// at such a cut are results over one prefix of each source partition.
/// </summary>
internal static class ConsistentCut
{
    /// <summary>The latest such stops of some views' writers, in the order of the writers; null if there are none.</summary>
    /// <param name="writers">The writers.</param>
    /// <param name="barrier">Only events that the hub took before this time count, unless a writer has no such stop.</param>
    public static List<ChangelogEntry>? Find(IReadOnlyList<WriterRoute> writers, long barrier = long.MaxValue)
    {
        var stops = writers.Select(writer =>
            writer.Stops.TakeWhile((stop, i) => i == 0 || stop.Progress!.Enqueued < barrier).Select(stop => stop.Progress!.Positions)
                .ToList());
        return Find([.. stops])?.Select((chosen, i) => writers[i].Stops[chosen]).ToList();
    }

    /// <summary>For each reader, the index of its latest such stop; null if there are none.</summary>
    /// <param name="readers">The source positions at each stop of each reader, oldest first.</param>
    public static int[]? Find(IReadOnlyList<List<IReadOnlyList<SourcePosition>>> readers)
    {
        var chosen = readers.Select(stops => stops.Count - 1).ToArray();
        while (!chosen.Contains(-1))
        {
            var least = readers.SelectMany((stops, i) => stops[chosen[i]]).GroupBy(position => (position.Log, position.Partition))
                .ToDictionary(same => same.Key, same => same.Min(position => position.Sequence));
            var ahead = Enumerable.Range(0, readers.Count).Where(i => IsAhead(readers[i][chosen[i]])).ToList();
            if (ahead.Count == 0) return chosen;
            foreach (var i in ahead) chosen[i] = readers[i].FindLastIndex(chosen[i], stop => !IsAhead(stop));

            bool IsAhead(IReadOnlyList<SourcePosition> stop) => stop.Any(position =>
                least.TryGetValue((position.Log, position.Partition), out var sequence) && position.Sequence > sequence);
        }

        return null;
    }
}
