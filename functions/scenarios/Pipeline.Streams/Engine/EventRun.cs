namespace Pipeline.Streams;

/// <summary>Events of a batch that one statement takes in: all count in the same windows of their time.</summary>
/// <param name="Batch">The batch.</param>
/// <param name="Selection">Their places in it; null for all from the first on.</param>
/// <param name="Count">How many they are.</param>
/// <param name="Horizon">Windows that were complete at this watermark do not take them; the least number where all do.</param>
internal sealed record EventRun(EventBatch Batch, int[]? Selection, int Count, long Horizon)
{
    /// <summary>Cuts a batch, or a selection of it, into runs: the events that are not late, then the others by their horizons.</summary>
    public static IEnumerable<EventRun> Of(EventBatch batch, int[]? selection, int count)
    {
        if (batch.Late.Count == 0)
        {
            return [new EventRun(batch, selection, count, long.MinValue)];
        }

        var horizons = batch.Late.ToDictionary(l => l.Index, l => l.Horizon);
        return (selection?.Take(count) ?? Enumerable.Range(0, count))
            .GroupBy(i => horizons.GetValueOrDefault(i, long.MinValue))
            .OrderBy(run => run.Key)
            .Select(run => run.ToArray())
            .Select(run => new EventRun(batch, run, run.Length, horizons.GetValueOrDefault(run[0], long.MinValue)));
    }

    /// <summary>The places of some of them in the batch.</summary>
    public IEnumerable<int> Indexes(int from, int to) => Selection?.Take(from..to) ?? Enumerable.Range(from, to - from);

    /// <summary>The least time of some of them.</summary>
    public long Earliest(int timeColumn, int from, int to)
    {
        var times = Batch.All[timeColumn].Values<long>();
        var least = long.MaxValue;
        for (var i = from; i < to; i++)
        {
            least = Math.Min(least, times[Selection is null ? i : Selection[i]]);
        }

        return least;
    }
}
