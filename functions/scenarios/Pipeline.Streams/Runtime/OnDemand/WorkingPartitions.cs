namespace Pipeline.Streams;

/// <summary>
/// Lets the partitions of a stream's stage on this instance send their output together: their upserts then share a commit, and their
/// messages share a delivery of the shuffle. Only partitions that run on demand, and whose results nobody waits for, are noted.
/// </summary>
internal sealed class WorkingPartitions(TimeProvider time)
{
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(4);

    private readonly Dictionary<(string Stream, StreamStage Stage), (HashSet<int> Partitions, TaskCompletionSource AllDone)> _stages = [];

    /// <summary>Notes whether a partition may be about to emit.</summary>
    public void Note(StreamPlace place, bool isWorking)
    {
        lock (_stages)
        {
            var key = (place.Stream, place.Stage);
            if (!_stages.TryGetValue(key, out var stage))
                _stages[key] = stage = ([], new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            _ = isWorking ? stage.Partitions.Add(place.Partition) : stage.Partitions.Remove(place.Partition);
            if (stage.Partitions.Count == 0 && _stages.Remove(key)) stage.AllDone.SetResult();
        }
    }

    /// <summary>For a partition whose output is ready: waits a moment, until the others are ready too or have nothing to emit.</summary>
    public async Task WaitForOthersAsync(StreamPlace place)
    {
        Task allDone;
        lock (_stages)
        {
            if (!_stages.TryGetValue((place.Stream, place.Stage), out var stage) || !stage.Partitions.Contains(place.Partition)) return;
            allDone = stage.AllDone.Task;
            Note(place, isWorking: false);
        }

        await allDone.WaitAsync(s_maxWait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
