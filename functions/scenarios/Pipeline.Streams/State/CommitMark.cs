namespace Pipeline.Streams;

/// <summary>How many events an input partition had read at a commit. The shuffle knows only commits; its lag is in events.</summary>
internal sealed record CommitMark(long Commit, long Events)
{
    /// <summary>The marks for the commit after a state. Older ones lie further apart, so their number is logarithmic.</summary>
    public static IReadOnlyList<CommitMark> Next(PartitionState last)
    {
        List<CommitMark> marks = [.. last.CommitMarks ?? [], new(last.Commit, last.Counters.Events)];
        for (var i = marks.Count - 2; i > 0; i--)
        {
            if (marks[i + 1].Commit - marks[i - 1].Commit <= last.Commit - marks[i + 1].Commit) marks.RemoveAt(i);
        }

        return marks;
    }

    /// <summary>The events of an input partition that the slowest partition of the shuffle has yet to take.</summary>
    public static long EventsInShuffle(StreamDefinition stream, StreamPlace input, Dictionary<StreamPlace, PartitionState> stored)
    {
        if (stream.ShufflePartitions == 0 || !stored.TryGetValue(input, out var sender)) return 0;
        var taken = Enumerable.Range(0, stream.ShufflePartitions)
            .Select(partition => stored.GetValueOrDefault(input with { Stage = StreamStage.Shuffle, Partition = partition }))
            .Min(receiver => receiver?.Sources.GetValueOrDefault(input.Partition)?.Commit ?? 0);
        return Math.Max(0, EventsAfter(sender, taken));
    }

    /// <summary>The events that a partition has read after one of its commits; between two marks, as if they had come evenly.</summary>
    public static long EventsAfter(PartitionState state, long commit)
    {
        var latest = new CommitMark(state.Commit, state.Counters.Events);
        var marks = state.CommitMarks ?? [];
        var after = marks.FirstOrDefault(mark => mark.Commit >= commit) ?? latest;
        if (commit >= after.Commit || marks.LastOrDefault(mark => mark.Commit < commit) is not { } before)
            return latest.Events - after.Events;
        var share = (double)(after.Commit - commit) / (after.Commit - before.Commit);
        return latest.Events - after.Events + (long)Math.Ceiling(share * (after.Events - before.Events));
    }
}
