using Microsoft.Extensions.Logging;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Ends a generation of a stream that is changed or removed: nobody commits to its states any more, and what its sinks have not taken yet is sent.</summary>
internal sealed class GenerationEnd(WorkerServices services)
{
    /// <summary>Ends the generation of a stream. What a sink does not take now is lost with the states, and the log says so.</summary>
    public async Task EndAsync(ActiveStream stream, CancellationToken cancellationToken)
    {
        foreach (var place in await services.States.PlacesAsync(stream.Name, stream.Definition.Generation, cancellationToken))
        {
            var last = await EndAsync(place, cancellationToken);
            // Readers that are ahead of the table need these entries to go on with the next generation.
            if (last.Changelog?.Entries is { } entries && entries.Any(entry => entry.Kind == EntryKind.Published))
                await services.Changelogs.ArchiveAsync(place, entries, cancellationToken);
            var rest = last.Outbox.Where(e => e.Kind != OutboxKind.Shuffle).ToList();
            if (rest.Count == 0) continue;
            using var folder = TaskFolder.Create();
            var replay = StreamReplay.Of(stream.Definition, await ReplayStart.SinceAsync(stream, place, services.Log, cancellationToken));
            try
            {
                await new Outbox(stream, place, services, folder, new PartitionState { Outbox = rest }, replay)
                    .PublishAsync(Owner.Instance, isLast: true, cancellationToken);
            }
            catch (SinkFailedException e)
            {
                services.Logger.LogWarning(e,
                    "Stream '{Stream}' was changed while a sink was not accepting output: {Count} outputs of {Place} are lost",
                    stream.Name, rest.Count, place.Origin(0).Place);
            }
        }
    }

    /// <inheritdoc cref="RemovedAlerts.ResolveAsync"/>
    public Task ResolveAlertsAsync(ActiveStream old, AlertHistory? next, CancellationToken ct) =>
        new RemovedAlerts(services).ResolveAsync(old, next, Owner.Instance, ct);

    /// <summary>Deletes what a removed stream has published for its readers.</summary>
    public async Task RemoveChangelogAsync(string stream, CancellationToken cancellationToken)
    {
        await services.Changelogs.ClearAsync(stream, retained: new HashSet<string>(), cancellationToken);
        await services.Followers.RemoveAsync(stream, cancellationToken);
    }

    // An owner that commits at this moment wins; its output is sent, too.
    private async Task<PartitionState> EndAsync(StreamPlace place, CancellationToken cancellationToken)
    {
        while (true)
        {
            var (state, etag) = await services.States.LoadAsync(place, cancellationToken);
            if (state.HasEnded || etag is null) return state;
            try
            {
                await services.States.SaveAsync(place, state with { HasEnded = true }, etag, cancellationToken);
                return state;
            }
            catch (StreamFencedException)
            {
                // It has committed once more.
            }
        }
    }

    /// <summary>The partition belongs to whoever has ended it.</summary>
    private sealed class Owner : IStreamFence
    {
        public static readonly Owner Instance = new();

        public Task EnsureOwnedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
