namespace Pipeline.Streams;

// Gives the rows or events of a message to the query.
internal sealed partial class ShuffleProcessor
{
    private async Task ApplyAsync(ShuffleMessage message, CancellationToken cancellationToken)
    {
        if (message.Reference is not { } path)
        {
            await ApplyAsync(message.Rows, message.Source, cancellationToken);
            return;
        }
        await using var content = await services.Store.OpenReadAsync(StateStore.Container, path, cancellationToken);
        using var rows = await PooledBytes.ReadAsync(content, cancellationToken);
        await ApplyAsync(rows.Memory, message.Source, cancellationToken);
    }

    private async Task ApplyAsync(ReadOnlyMemory<byte> rows, int source, CancellationToken cancellationToken)
    {
        _uncommittedBytes += rows.Length;
        var mark = session.Task.Mark;
        var behind = _receivers.Count == 0 ? await session.Task.MergePartialsAsync(rows, source, cancellationToken)
            : await ApplyEventsAsync(rows, source, cancellationToken);
        var (rejected, policy) = (session.RejectsNewKeys ? session.Task.RejectNewKeys(mark) : 0, session.Stream.Spec.Late);
        _counters = _counters with
        {
            Late = _counters.Late + behind.LeftOut,
            Dropped = _counters.Dropped + (policy.Drops ? behind.LeftOut : 0) + rejected,
        };
        // A side output has the events that are late in their own partition, and none of these.
        if (behind.Count > 0 && (policy.Corrects || (!policy.Drops && behind.LeftOut > 0)))
        {
            var now = services.Time.GetUtcNow();
            _late = LateEvents.Union(_late, new(behind.Count, behind.Earliest, Math.Max(0, Latest() - behind.Earliest ?? 0), now, now));
        }
    }

    private async Task<BehindHorizon> ApplyEventsAsync(ReadOnlyMemory<byte> events, int partition, CancellationToken cancellationToken)
    {
        var source = HubPartition.Of(partition).Source;
        var receiver = _receivers[source];
        var behind = receiver.Read(events, session.Task.Position.Join?.Horizon ?? session.Task.Position.Horizon);
        session.Task.Partition = HubPartition.Of(partition).Partition;
        var outcome = await session.Task.ApplyAsync(receiver.Batch, cancellationToken, source);
        _poison.AddRange(outcome.Refused.Select(refused => PoisonEvent.Of(partition, receiver[refused.Index], refused)));
        _counters += new StreamCounters(DeadLettered: outcome.Refused.Count, Duplicates: outcome.Duplicates);
        return behind with { LeftOut = behind.LeftOut + outcome.Late.Count };
    }
}
