namespace Pipeline.Streams;

// What a PartitionFollower calls.
internal sealed partial class InputProcessor
{
    /// <summary>The sequence number from which on the log is still to be read; null where the log ends before it.</summary>
    public async Task<long?> NextAsync(CancellationToken cancellationToken)
    {
        var hub = session.Spec.Hub;
        var range = await RangeAsync(comparesRecord: true, cancellationToken);
        // Reads nothing, but counts what retention has deleted.
        await CatchUpAsync(range, range.First - 1, long.MaxValue, cancellationToken);
        var next = IsNew()
            ? await ReplayStart.FirstAsync(_stream.Definition.From, hub, session.Place.Partition, range, services.Log, cancellationToken)
            : _intake.LastSequence + 1;
        return next <= range.Last + 1 ? next : null;
    }

    /// <summary>Takes the part of the log that follows <see cref="NextAsync"/> or the batch before.</summary>
    public async Task ContinueAsync(LogBatch batch, CancellationToken cancellationToken)
    {
        if (batch.Events is [.., var last] && last.SequenceNumber > _intake.LastSequence)
        {
            PassGap(batch.Events[0].SequenceNumber - 1);
            await ProcessAsync(batch.Events, cancellationToken);
        }
        PassGap(batch.Next - 1);
    }

    // Compaction and transactions leave offsets without events. They are neither lost nor lag.
    private bool PassGap(long last)
    {
        if (last <= _intake.LastSequence)
            return false;
        _intake.Skip(last, lost: 0);
        return true;
    }
}
