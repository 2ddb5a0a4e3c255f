namespace Pipeline.Streams;

/// <summary>
/// Chooses how far a partition reads its views next. A view that is joined with others must stop at each required barrier, as those do,
/// and only once all writers below have passed that barrier. Any other view goes to the latest cut.
/// </summary>
internal sealed class CutChooser(PartitionSession session, WorkerServices services)
{
    private (long Barrier, long Since)? _waiting;

    /// <summary>The next stop of each writer; null if the writers have no equal positions, or a barrier is awaited.</summary>
    /// <param name="writers">The writers of all views.</param>
    /// <param name="isRead">Whether the partition has read a writer's entry.</param>
    /// <param name="readUpTo">When the hub took the latest event that the partition's rows cover.</param>
    /// <param name="ct">Cancels the requests to the hubs.</param>
    public async Task<List<ChangelogEntry>?> ChooseAsync(
        List<WriterRoute> writers, Func<WriterRoute, ChangelogEntry, bool> isRead, long readUpTo, CancellationToken ct)
    {
        if (ConsistentCut.Find(writers) is not { } latest) return null;
        var (now, interval) = (services.Time.GetUtcNow(), session.BarrierInterval);
        var (newest, required) = (latest.Max(stop => stop.Progress!.Enqueued), Barriers.NextRequired(readUpTo, interval, now));
        if (newest >= required)
        {
            var atBarrier = ConsistentCut.Find(writers, required);
            if (Advances(atBarrier) || (atBarrier is not null && !await HavePassedAsync(writers, required, ct))) return atBarrier;
            var unread = writers.SelectMany(writer => writer.Stops.Where(stop => !isRead(writer, stop)));
            required = Barriers.NextRequired(unread.Select(stop => stop.Progress!.Enqueued).Append(newest).Min(), interval, now);
        }

        var isBeforeBarrier = session.Pace.StopsOnlyAtBarriers && newest < required;
        if (isBeforeBarrier && (Micros.Of(now) < required || !await HavePassedAsync(writers, required, ct))) return null;

        var cuts = new[] { Math.Min(required, Barriers.Last(newest, interval)), required }.Select(end => ConsistentCut.Find(writers, end));
        return cuts.FirstOrDefault(Advances) ?? latest;

        bool Advances(List<ChangelogEntry>? cut) => cut is not null && !writers.Zip(cut, isRead).All(wasRead => wasRead);
    }

    // Whether no writer is still going to publish an event from before a barrier, or one has been awaited long enough.
    private async Task<bool> HavePassedAsync(List<WriterRoute> writers, long barrier, CancellationToken ct)
    {
        if (_waiting?.Barrier != barrier) _waiting = (barrier, services.Time.GetTimestamp());
        if (services.Time.GetElapsedTime(_waiting.Value.Since) >= Barriers.Timeout + session.BarrierInterval) return true;
        foreach (var last in writers.Select(writer => writer.Stops[^1].Progress!).Where(last => last.Enqueued < barrier))
        {
            if (!await last.CoversAllEventsAsync(services.Log, ct)) return false;
        }

        return true;
    }
}
