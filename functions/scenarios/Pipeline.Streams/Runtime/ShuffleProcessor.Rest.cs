namespace Pipeline.Streams;

// What a round calls.
internal sealed partial class ShuffleProcessor
{
    /// <summary>Whether messages wait in memory for those of other senders.</summary>
    public bool IsHolding => !_held.IsEmpty || _aligner.FirstHeld is not null;

    /// <inheritdoc/>
    public async Task SettleAsync(RoundInput input, bool isBehind, CancellationToken cancellationToken)
    {
        await CountSendersAsync(cancellationToken);
        if (isBehind || Lacking(input).Count > 0)
        {
            await session.RefreshPaceAsync(hasEvents: true, cancellationToken);
            var first = Math.Max(session.State.LastSequence + 1, isBehind ? 0 : input.FirstMessage);
            await CatchUpAsync(first, long.MaxValue, cancellationToken);
            // A message that was held and then lost can lie before the checkpoint's position.
            if (Lacking(input) is [_, ..] senders)
            {
                var known = senders.Min(sender => _sources.GetValueOrDefault(sender)?.Sequence ?? -1);
                await CatchUpAsync(known + 1, long.MaxValue, cancellationToken);
            }
        }

        await CommitMessagesAsync(_held.Take(), isBehind: false, cancellationToken);
        await TickAsync(isFirst: false, isBehind: false, cancellationToken);
    }

    /// <inheritdoc/>
    public RestNote Describe() => new()
    {
        DueAt = DueTime.Earliest(_wokeAt + session.Stream.Spec.Watermark.Idle, ClockDueAt()),
        Positions = _sources.ToDictionary(sender => sender.Key, sender => sender.Value.Commit),
    };

    private List<int> Lacking(RoundInput input) =>
        [.. input.Sent.Where(sent => sent.Value > (_sources.GetValueOrDefault(sent.Key)?.Commit ?? 0)).Select(sent => sent.Key)];

    // While a sender is active, its messages advance the time.
    private DateTimeOffset? ClockDueAt()
    {
        if (!HasHeardAll || _sources.Values.Any(sender => !sender.Idle)) return null;
        return session.Stream.Query.IsWindowed
            ? DueTime.Of(session.Task.NextClosing(), Latest(), session.State.LastArrival) : session.IdleClock.DueAt;
    }
}
