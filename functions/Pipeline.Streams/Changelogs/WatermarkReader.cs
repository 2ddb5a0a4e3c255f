using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Polls the watermark of the view that a partition reads, and holds each one until the view's table has its rows.</summary>
internal sealed class WatermarkReader(PartitionSession session, WorkerServices services)
{
    // Enough for a commit interval of minutes. While the view's sink fails, further ones would be of no use.
    private const int MaxWaiting = 64;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(5);

    private readonly List<ViewWatermark> _waiting = [];
    private (long At, long Version)? _polled;

    /// <summary>Call it before the table is read, which then has all rows that the checkpoints record as written.</summary>
    public async Task PollAsync(bool isFlush, CancellationToken ct)
    {
        var isRecent = _polled is var (at, version) && version == session.State.LastSequence
            && services.Time.GetElapsedTime(at) < s_pollInterval;
        if (!session.Spec.Rules.HasViewWatermark || (isRecent && !isFlush)) return;
        // A table can be corrected, and an alert cannot.
        var coversAllWindows = isFlush && session.Stream.Compiled.AppendOnlySinks.Count == 0;
        var view = ViewHub.ViewOf(session.Spec.Hub);
        var watermark = await services.Watermarks.ReadAsync(view, session.Spec.EventTime!, coversAllWindows, ct);
        _polled = (services.Time.GetTimestamp(), session.State.LastSequence);
        if (_waiting.Count == MaxWaiting) _waiting.RemoveAt(MaxWaiting - 1);
        if (watermark is not null) _waiting.Add(watermark);
    }

    /// <summary>The latest one that has begun to hold with a version; null for none.</summary>
    public ViewWatermark? Take(DeltaSnapshot table)
    {
        var last = _waiting.FindLastIndex(watermark => watermark.HoldsFor(table));
        var taken = _waiting.ElementAtOrDefault(last);
        _waiting.RemoveRange(0, last + 1);
        return taken;
    }
}
