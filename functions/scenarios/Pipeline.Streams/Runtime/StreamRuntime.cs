using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Hands events to the streams that read them, and keeps the workers of their partitions warm.</summary>
public sealed partial class StreamRuntime : IAsyncDisposable
{
    private const int MaxParallelPartitions = 8;

    private readonly StreamCatalog _catalog;
    private readonly WorkerServices _services;
    private readonly StreamGenerations _generations;
    private readonly LateCorrections _corrections;
    private readonly ILogger _logger;

    // Null unless triggers deliver events to an instance that works on demand.
    private readonly HubInvocations? _invocations;

    // Two suspensions of one stream would each wait for the partitions of the other.
    private readonly ConcurrentDictionary<string, SemaphoreSlim> _suspensions = new(StringComparer.Ordinal);

    internal StreamRuntime(
        StreamCatalog catalog, WorkerServices services, IPartitionOwnership ownership, StreamGenerations generations,
        LateCorrections corrections, Func<StreamRuntime, HubPump?> pump)
    {
        _corrections = corrections;
        (_catalog, _services, _generations, _logger) = (catalog, services, generations, services.Logger);
        Workers = new PartitionWorkers(catalog, services, ownership);
        services.Signals.Published += Workers.WakeReadersOf;
        Scheduler = new PartitionScheduler(catalog, Workers, ownership, services, RestartAsync, RepartitionAsync, ReplayAsync)
        {
            Pump = pump(this),
            Correct = CorrectIfDueAsync,
        };
        Timer = new StreamTimer(catalog, Workers, Scheduler, services);
        if (services.Gate.IsOnDemand && Scheduler.Pump is null)
            _invocations = new HubInvocations(() => new Round(catalog, Workers, Scheduler, services), Workers, Scheduler, services);
    }

    /// <summary>What the timer functions do.</summary>
    internal StreamTimer Timer { get; }

    /// <summary>The workers of this instance.</summary>
    internal PartitionWorkers Workers { get; }

    /// <summary>Ticks the partitions that this instance owns.</summary>
    internal PartitionScheduler Scheduler { get; }

    /// <summary>Gives the events of a hub's partition to every stream on that hub. One that cannot take them, because its sink is down or its
    /// state is full, does not hold up the others: it reads them from the log later. Where all cannot, this fails, and the hub delivers
    /// the events again.</summary>
    public Task ProcessAsync(string hub, int partition, IReadOnlyList<StreamEvent> events, CancellationToken cancellationToken) =>
        InvokeAsync(
            new Delivery(hub, partition, events, MayContinue: true), () => DeliverEventsAsync(hub, partition, events, cancellationToken),
            cancellationToken);

    private Task InvokeAsync(Delivery delivery, Func<Task> process, CancellationToken cancellationToken) =>
        _invocations is null || delivery.Events.Count == 0 ? process() : _invocations.RunAsync(delivery, process, cancellationToken);

    private async Task DeliverEventsAsync(string hub, int partition, IReadOnlyList<StreamEvent> events, CancellationToken cancellationToken)
    {
        Scheduler.Receives(hub, partition);
        var streams = (await _catalog.StreamsAsync(cancellationToken)).Where(s => s.Definition.Status == StreamStatus.Running)
            .SelectMany(s => s.Spec.Sources.Index().Where(source => source.Item.Hub.Equals(hub, StringComparison.OrdinalIgnoreCase)).Select(source => (Stream: s, Source: source.Index))).ToList();
        var faults = await Task.WhenAll(streams.Select(one => TryProcessAsync(one.Stream, HubPartition.Number(one.Source, partition), events, isAlone: streams.Count == 1, cancellationToken)));
        if (streams.Count > 0 && Array.TrueForAll(faults, fault => fault is not null))
            ExceptionDispatchInfo.Throw(faults[0]!);
        await Workers.TrimAsync();
    }

    /// <summary>Gives the messages of a partition of the shuffle hub to the streams that they belong to. One that cannot take them does not hold up the
    /// others: it reads them from the log later. Where no stream can go on, this fails, and the hub delivers the messages again.</summary>
    public Task ShuffleAsync(int partition, IReadOnlyList<StreamEvent> events, CancellationToken cancellationToken)
    {
        var messages = events.Select(ShuffleMessage.Decode).OfType<ShuffleMessage>().ToList();
        var mayContinue = messages.Exists(message => message is { EndsCycle: false, Idle: false });
        return InvokeAsync(
            new Delivery(_services.Shuffle.Hub, partition, events, mayContinue),
            () => DeliverMessagesAsync(partition, messages, cancellationToken), cancellationToken);
    }

    private async Task DeliverMessagesAsync(int partition, List<ShuffleMessage> messages, CancellationToken cancellationToken)
    {
        Scheduler.Receives(_services.Shuffle.Hub, partition);
        var groups = messages.GroupBy(m => m.Stream, StringComparer.Ordinal).ToList();
        var others = (await _catalog.StreamsAsync(cancellationToken)).Where(s => s.Compiled.IsShuffled).Select(s => s.Name).Except(groups.Select(g => g.Key)).ToList();
        var isAlone = groups.Count == 1 && others.Count == 0;
        var faults = await Task.WhenAll(groups.Select(group => TryShuffleAsync(group.Key, partition, [.. group], isAlone, cancellationToken)));
        if (groups.Count > 0 && others.Count == 0 && Array.TrueForAll(faults, fault => fault is not null))
            ExceptionDispatchInfo.Throw(faults[0]!);
        await Workers.TrimAsync();
    }

    /// <summary>Has each stream read the messages that a partition of the shuffle hub got while nobody received it.</summary>
    internal async Task CatchUpShuffleAsync(int partition, CancellationToken ct)
    {
        _catalog.Invalidate();
        foreach (var stream in await _catalog.StreamsAsync(ct))
        {
            if (stream.Shuffles.ElementAtOrDefault(partition) is not { } place) continue;
            try
            {
                await DeliverAsync(
                    stream, place, isAlone: true, (ShuffleProcessor own, bool _) => own.TickAsync(isFirst: true, isBehind: true, ct), ct);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                LogBehind(e, partition, stream.Name);
            }
        }
    }

    /// <summary>
    /// Adopts the partitions that have no owner. Owners work in the background: they close the windows of partitions without events, retry
    /// output, and read what a stream has missed.
    /// </summary>
    public Task TickAsync(CancellationToken cancellationToken) => Scheduler.AdoptOrphansAsync().WaitAsync(cancellationToken);

    /// <summary>Gives out all open windows of a stream, as at the end of its input. Events that still come correct them.</summary>
    /// <returns>Whether there is such a stream.</returns>
    /// <exception cref="ConflictException">It is paused.</exception>
    public Task<bool> FlushAsync(string name, CancellationToken cancellationToken) => FlushAsync(name, endsInput: true, cancellationToken);

    /// <summary>Has a stream take the events that its hubs have, and its sinks all that is due then. Open windows stay open.</summary>
    /// <inheritdoc cref="FlushAsync(string, CancellationToken)" path="/returns|/exception"/>
    internal Task<bool> CatchUpAsync(string name, CancellationToken ct) => FlushAsync(name, endsInput: false, ct);

    // Events that are late after one correction were sent after the flush began.
    private async Task<bool> FlushAsync(string name, bool endsInput, CancellationToken cancellationToken, bool corrects = true)
    {
        // Another instance may just have changed or resumed it.
        _catalog.Invalidate();
        if (await FindAsync(name, 0, cancellationToken) is not { } stream)
            return false;
        if (stream.Definition.Status != StreamStatus.Running)
            throw new ConflictException($"Stream '{name}' is paused and is not processing events. Resume it first.");
        try
        {
            if (await FinishAsync(stream, endsInput, cancellationToken) && corrects
                && await _corrections.IsPossibleAsync(stream, cancellationToken))
            {
                await CorrectAsync(stream, cancellationToken);
                return await FlushAsync(name, endsInput, cancellationToken, corrects: false);
            }
        }
        catch (RestartException reached)
        {
            await RestartAsync(stream, reached, cancellationToken);
            return await FlushAsync(name, endsInput, cancellationToken, corrects);
        }
        catch (Exception e) when (e is StreamFencedException or PartitionInterruptedException)
        {
            // A TRUNCATE or a correction may have begun the next generation meanwhile.
            _catalog.Invalidate();
            if ((await FindAsync(name, 0, cancellationToken))?.ETag == stream.ETag)
                throw;
            return await FlushAsync(name, endsInput, cancellationToken, corrects);
        }
        catch (Exception e) when (e is SqlExecutionException or SqlMemoryException or SqlException)
        {
            throw new ConflictException($"The query of stream '{name}' failed: {e.Message.TrimEnd('.')}. "
                + "Correct the query and apply it again; the hub retains the events.");
        }

        return true;
    }

    /// <inheritdoc cref="InputProcessor.ResendAsync"/>
    internal async Task ResendAsync(
        ActiveStream stream, int partition, DeadLetterFile file, IReadOnlyList<StreamEvent> letters, CancellationToken ct)
    {
        Scheduler.Start();
        using var background = _services.Gate.Open(Background.Leases);
        await Workers.CallAsync(stream, stream.Place(StreamStage.Input, partition),
            worker => BorrowAsync(worker, () => worker.ResendAsync(file, letters, ct)), ct);
    }

    /// <summary>Gives out what a stream that is about to change has on its way through the shuffle, as far as its sinks take it.</summary>
    internal async Task DrainAsync(ActiveStream stream, CancellationToken cancellationToken)
    {
        try
        {
            await FinishAsync(stream, endsInput: true, cancellationToken);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            LogDrain(e, stream.Name);
        }
    }

    /// <summary>Takes a stream's partitions from their owners until the result is disposed; null where there is nothing to take.</summary>
    internal async Task<IAsyncDisposable?> SuspendAsync(ActiveStream? stream, CancellationToken cancellationToken)
    {
        if (stream is null)
            return null;
        Scheduler.Start();
        var turn = _suspensions.GetOrAdd(stream.Name, _ => new SemaphoreSlim(1));
        await turn.WaitAsync(cancellationToken);
        var suspension = new StreamSuspension(Workers, turn, _services.Gate);
        try
        {
            await suspension.BeginAsync(stream, _services, cancellationToken);
            return suspension;
        }
        catch
        {
            await suspension.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Scheduler.DisposeAsync();
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxParallelPartitions };
        await Parallel.ForEachAsync(Workers.All, options, async (worker, _) => await Workers.RemoveAsync(worker));
    }

    private Task RestartAsync(ActiveStream stream, RestartException reached, CancellationToken cancellationToken) =>
        ReplaceGenerationAsync(stream, () => _generations.RestartAsync(stream, reached, cancellationToken), cancellationToken);

    private Task RepartitionAsync(ActiveStream stream, CancellationToken cancellationToken) =>
        ReplaceGenerationAsync(stream, () => _generations.RepartitionAsync(stream, cancellationToken), cancellationToken);

    private async Task ReplayAsync(ActiveStream stream, CancellationToken cancellationToken)
    {
        if (await _generations.FindReplayAsync(stream, cancellationToken) is not { } next)
            return;
        LogReplay(stream.Name);
        await ReplaceGenerationAsync(
            stream, () => _generations.BeginAsync(stream, stream.ETag, next, retained: [], cancellationToken), cancellationToken);
    }

    private Task CorrectAsync(ActiveStream stream, CancellationToken ct) =>
        ReplaceGenerationAsync(stream, () => _corrections.BeginAsync(stream, ct), ct);

    // Returns when to ask again; null if the stream does not correct itself as it stands.
    private async Task<DateTimeOffset?> CorrectIfDueAsync(ActiveStream stream, CancellationToken ct)
    {
        var due = await _corrections.DueAtAsync(stream, ct);
        if (due <= _services.Time.GetUtcNow()) await CorrectAsync(stream, ct);
        return due;
    }

    private async Task ReplaceGenerationAsync(ActiveStream stream, Func<Task> begin, CancellationToken cancellationToken)
    {
        await using (await SuspendAsync(stream, cancellationToken))
        {
            if ((await _services.Definitions.FindAsync(stream.Name, cancellationToken))?.ETag == stream.ETag)
                await begin();
        }
        _catalog.Invalidate();
        Scheduler.AdoptSoon();
    }

    // Returns whether the result lacks late events.
    private async Task<bool> FinishAsync(ActiveStream stream, bool endsInput, CancellationToken cancellationToken)
    {
        Scheduler.Start();
        using var background = _services.Gate.Open(Background.Leases);
        var inputs = await stream.InputsAsync(_services.Log, cancellationToken);
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxParallelPartitions, CancellationToken = cancellationToken };
        var lacksLateEvents = false;
        foreach (var stage in (IEnumerable<StreamPlace>[])[inputs.Select(p => stream.Place(StreamStage.Input, p)), stream.Shuffles])
        {
            await Parallel.ForEachAsync(stage, options, async (place, token) => await Workers.CallAsync(stream, place, async worker =>
            {
                await BorrowAsync(worker, () => worker.FinishAsync(endsInput, token));
                if (worker.LacksLateEvents) lacksLateEvents = true;
            }, token));
        }

        return lacksLateEvents;
    }

    // A partition that was taken over only for some work goes back to the instance that receives its events.
    private async Task BorrowAsync(PartitionWorker worker, Func<Task> work)
    {
        var wasOwner = worker.IsOwner;
        try
        {
            await work();
        }
        finally
        {
            if (!wasOwner)
                await Workers.RemoveAsync(worker);
        }
    }

    private async Task<Exception?> TryProcessAsync(ActiveStream stream, int partition, IReadOnlyList<StreamEvent> events, bool isAlone, CancellationToken cancellationToken)
    {
        try
        {
            return await DeliverAsync(
                stream, stream.Place(StreamStage.Input, partition), isAlone,
                (InputProcessor processor, bool _) => processor.DeliverAsync(events, cancellationToken), cancellationToken);
        }
        catch (RestartException)
        {
            return null; // The scheduler applies it, and the next generation reads the rest from the log.
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            LogBehind(e, partition, stream.Name);
            return e;
        }
    }

    private async Task<Exception?> TryShuffleAsync(string name, int partition, IReadOnlyList<ShuffleMessage> messages, bool isAlone, CancellationToken cancellationToken)
    {
        try
        {
            if (await FindAsync(name, messages.Max(m => m.Generation), cancellationToken) is not { } stream)
                return null; // It was deleted, and its messages with it.
            var own = messages.Where(m => m.Generation == stream.Definition.Generation).ToList();
            if (own.Count == 0)
                return null;
            return await DeliverAsync(
                stream, stream.Place(StreamStage.Shuffle, partition), isAlone,
                (ShuffleProcessor processor, bool isBehind) => processor.ProcessAsync(own, isBehind, cancellationToken), cancellationToken);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            LogBehind(e, partition, name);
            return e;
        }
    }

    // Returns why the worker is behind if it was skipped; otherwise null.
    private async Task<Exception?> DeliverAsync<TProcessor>(
        ActiveStream stream, StreamPlace place, bool isAlone, Func<TProcessor, bool, Task> process, CancellationToken cancellationToken)
        where TProcessor : IPartitionProcessor
    {
        Exception? skipped = null;
        await Workers.CallAsync(stream, place, async worker =>
        {
            if (!isAlone && worker.IsBackingOff)
                skipped = worker.Behind;
            else if (isAlone || !worker.IsCatchingUp)
                await worker.DeliverAsync(processor => process((TProcessor)processor, worker.Behind is not null), cancellationToken);
        }, cancellationToken);
        return skipped;
    }

    private async Task<ActiveStream?> FindAsync(string name, int generation, CancellationToken cancellationToken)
    {
        var found = (await _catalog.StreamsAsync(cancellationToken)).FirstOrDefault(s => s.Name == name);
        if (found is null || found.Definition.Generation < generation)
        {
            // Its sender may know of it a moment earlier than this host.
            _catalog.Invalidate();
            found = (await _catalog.StreamsAsync(cancellationToken)).FirstOrDefault(s => s.Name == name);
        }
        return found ?? (_catalog.FaultOf(name) is { } fault ? throw new InvalidOperationException($"Stream '{name}' cannot run: {fault}") : null);
    }

    [LoggerMessage(2, LogLevel.Warning, "Partition {Partition} of stream '{Stream}' failed to process its events; retrying")]
    private partial void LogBehind(Exception error, int partition, string stream);

    [LoggerMessage(8, LogLevel.Warning, "The state of stream '{Stream}' has another layout than its plan; reading its log again")]
    private partial void LogReplay(string stream);

    [LoggerMessage(4, LogLevel.Warning,
        "Stream '{Stream}' was changed while events were in flight in the shuffle; output that its sinks did not accept is lost")]
    private partial void LogDrain(Exception error, string stream);
}
