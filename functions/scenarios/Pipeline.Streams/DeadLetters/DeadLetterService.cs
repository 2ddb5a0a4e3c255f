namespace Pipeline.Streams;

/// <summary>Settles the events that a stream's result lacks: it takes them after all, or goes on without them.</summary>
internal sealed class DeadLetterService(
    Quarantine quarantine, StreamRuntime runtime, StreamCatalog catalog, StateStore states, StreamChanges changes, MissingEvents missing)
{
    private const int MaxAttempts = 20;

    /// <summary>For each kind of event that a stream's result lacks, what it is and the command that repairs it.</summary>
    public async Task<List<string>> DescribeMissingAsync(string name, CancellationToken ct)
    {
        if (await FindAsync(name, ct) is not { } stream) return [];
        var stored = await changes.LoadAsync(stream.Definition, ct);
        var lost = stored.Values.SelectMany(state => state.Alarms).Where(alarm => alarm.Kind == StreamAlarm.EventsLost).Take(1);
        return [.. (await missing.FindAsync(stream.Definition, stream, stored, ct)).Alarms.Concat(lost).Select(alarm => alarm.Message)];
    }

    /// <summary>Has a stream read its unreadable events once more, oldest first. Those that it still cannot read stay.</summary>
    /// <returns>How many events.</returns>
    /// <exception cref="ConflictException">The stream does not run, or its events cannot be resent.</exception>
    public async Task<int> ResendAsync(string name, CancellationToken ct)
    {
        catalog.Invalidate();
        if (await FindAsync(name, ct) is not { Definition.Status: StreamStatus.Running } stream)
            throw new ConflictException($"Stream '{name}' is paused or cannot run. Resume or correct it first.");
        var (files, sent) = ((await quarantine.FilesAsync(name, ct)).FindAll(file => file.CanBeResent), 0);
        foreach (var file in files.OrderBy(file => file.Info.LastModified))
        {
            var letters = await quarantine.ReadAsync(file, ct).ToListAsync(ct);
            var hubs = letters.Select(letter => HubPartition.Of(letter.Partition).Source).Distinct()
                .Select(stream.Definition.Hubs.ElementAtOrDefault).ToList();
            if (hubs.Contains(null) || !Quarantine.CanResendTo(hubs!))
            {
                throw new ConflictException("Only dead letters of the stream's event hubs can be resent. "
                    + $"Run 'pipeline stream rewind {name} --to earliest' to read a topic or a view again, or discard them.");
            }

            foreach (var partition in letters.GroupBy(letter => letter.Partition, letter => letter.ToEvent()))
                await ResendAsync(stream, partition.Key, file, [.. partition], ct);
            await quarantine.DeleteAsync(file, ct);
            sent += letters.Count;
        }

        return sent;
    }

    /// <summary>Accepts that a stream's result lacks its unreadable, late and lost events, and deletes its dead letters.</summary>
    public async Task DiscardAsync(StreamDefinition stream, CancellationToken ct)
    {
        catalog.Invalidate();
        await using var suspension = await runtime.SuspendAsync(await FindAsync(stream.Name, ct), ct);
        var files = await quarantine.FilesAsync(stream.Name, ct);
        foreach (var place in await states.PlacesAsync(stream.Name, stream.Generation, ct))
            await DiscardAsync(place, readsHub: !stream.Hubs.Any(ViewHub.Is), ct);
        foreach (var file in files) await quarantine.DeleteAsync(file, ct);
    }

    private async Task ResendAsync(ActiveStream stream, int partition, DeadLetterFile file, List<StreamEvent> letters, CancellationToken ct)
    {
        try
        {
            await runtime.ResendAsync(stream, partition, file, letters, ct);
        }
        catch (Exception e) when (e is StreamFencedException or PartitionInterruptedException)
        {
            throw new ConflictException($"Stream '{stream.Name}' has begun a new generation meanwhile. Try again.");
        }
    }

    // An owner that was not suspended in time may commit in between.
    private async Task DiscardAsync(StreamPlace place, bool readsHub, CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            var (state, etag) = await states.LoadAsync(place, ct);
            try
            {
                await states.SaveAsync(place, state with
                {
                    Late = null,
                    DiscardedTo = place.Stage == StreamStage.Input && readsHub
                        ? Math.Max(state.LastSequence, state.DiscardedTo ?? -1) : null,
                    DiscardedLost = state.Counters.Lost,
                    Alarms = [.. state.Alarms.Where(alarm => alarm.Kind != StreamAlarm.EventsLost)],
                }, etag, ct);
                return;
            }
            catch (StreamFencedException) when (attempt < MaxAttempts)
            {
                // The next attempt reads that commit.
            }
        }
    }

    private async Task<ActiveStream?> FindAsync(string name, CancellationToken ct) =>
        (await catalog.StreamsAsync(ct)).FirstOrDefault(stream => stream.Name == name);
}
