using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Hands events to the streams that read them, and keeps the workers of their partitions warm.</summary>
public sealed partial class StreamRuntime : IAsyncDisposable
{
    private const int ParallelTicks = 8;

    private readonly ConcurrentDictionary<StreamPlace, (string ETag, long At)> _looks = new();

    private readonly StreamCatalog _catalog;
    private readonly WorkerServices _services;
    private readonly ILogger _logger;
    private readonly SemaphoreSlim _ticking = new(1, 1);
    private bool _isDisposed;

    // Without leases, this process must be the only one.
    internal StreamRuntime(StreamCatalog catalog, WorkerServices services, PartitionLeases? leases)
    {
        (_catalog, _services, _logger) = (catalog, services, services.Logger);
        Workers = new PartitionWorkers(catalog, services, leases);
        Scheduler = leases is null ? null : new PartitionScheduler(catalog, Workers, leases, services);
    }

    /// <summary>The workers of this instance.</summary>
    internal PartitionWorkers Workers { get; }

    /// <summary>Ticks the partitions that this instance owns; null in a single process, where the timer function ticks all.</summary>
    internal PartitionScheduler? Scheduler { get; }

    /// <summary>Gives the events of a hub's partition to every stream on that hub. One that cannot take them, because its sink is down or its
    /// state is full, does not hold up the others: it reads them from the log later. Where all cannot, this fails, and the hub delivers
    /// the events again.</summary>
    public async Task ProcessAsync(string hub, int partition, IReadOnlyList<StreamEvent> events, CancellationToken cancellationToken)
    {
        Scheduler?.Receives(hub, partition);
        var streams = (await _catalog.StreamsAsync(cancellationToken)).Where(s => s.Definition.Status == StreamStatus.Running)
            .SelectMany(s => s.Spec.Sources.Index().Where(source => source.Item.Hub.Equals(hub, StringComparison.OrdinalIgnoreCase)).Select(source => (Stream: s, Source: source.Index))).ToList();
        var faults = await Task.WhenAll(streams.Select(one => TryProcessAsync(one.Stream, HubPartition.Number(one.Source, partition), events, isAlone: streams.Count == 1, cancellationToken)));
        if (streams.Count > 0 && Array.TrueForAll(faults, fault => fault is not null))
            ExceptionDispatchInfo.Throw(faults[0]!);
        await Workers.TrimAsync();
    }

    /// <summary>Gives the messages of a partition of the shuffle hub to the streams that they belong to. One that cannot take them does not hold up the
    /// others: it reads them from the log later. Where no stream can go on, this fails, and the hub delivers the messages again.</summary>
    public async Task ShuffleAsync(int partition, IReadOnlyList<StreamEvent> events, CancellationToken cancellationToken)
    {
        Scheduler?.Receives(_services.Shuffle.Hub, partition);
        var groups = events.Select(ShuffleMessage.Decode).OfType<ShuffleMessage>().GroupBy(m => m.Stream, StringComparer.Ordinal).ToList();
        var others = (await _catalog.StreamsAsync(cancellationToken)).Where(s => s.Compiled.IsShuffled).Select(s => s.Name).Except(groups.Select(g => g.Key)).ToList();
        var isAlone = groups.Count == 1 && others.Count == 0;
        var faults = await Task.WhenAll(groups.Select(group => TryShuffleAsync(group.Key, partition, [.. group], isAlone, cancellationToken)));
        if (groups.Count > 0 && others.Count == 0 && Array.TrueForAll(faults, fault => fault is not null))
            ExceptionDispatchInfo.Throw(faults[0]!);
        await Workers.TrimAsync();
    }

    /// <summary>Lets time go on for all streams: closes windows of partitions without events, sends what could not be sent, and reads what a
    /// stream has missed while it was paused or no host had it. With several instances, owners do that themselves, and this only adopts
    /// partitions that have no owner.</summary>
    public async Task TickAsync(CancellationToken cancellationToken)
    {
        if (Scheduler is not null)
        {
            await Scheduler.AdoptOrphansAsync(stream => PlacesAsync(stream, cancellationToken), cancellationToken);
            return;
        }
        await _ticking.WaitAsync(cancellationToken);
        try
        {
            if (!_isDisposed)
                await TickAllAsync(cancellationToken);
        }
        finally
        {
            _ticking.Release();
        }
    }

    /// <summary>In a single process, starts a stream that was just applied, resumed or rewound, without waiting for the timer.</summary>
    internal void TickSoon()
    {
        if (Scheduler is not null || _ticking.CurrentCount == 0)
            return;
        using (ExecutionContext.SuppressFlow())
            _ = Task.Run(TickOnceAsync);

        async Task TickOnceAsync()
        {
            try
            {
                await TickAsync(CancellationToken.None);
            }
            catch (Exception e)
            {
                _logger.LogDebug(e, "Streams will start with the timer's next tick");
            }
        }
    }

    private async Task TickAllAsync(CancellationToken cancellationToken)
    {
        var running = (await _catalog.StreamsAsync(cancellationToken)).Where(s => s.Definition.Status == StreamStatus.Running).ToList();
        await RetireAsync(running);
        var due = new List<(ActiveStream Stream, StreamPlace Place, bool IsWarm, bool IsFirst)>();
        foreach (var stream in running)
            due.AddRange(await DueAsync(stream, cancellationToken));
        await Parallel.ForEachAsync(due, new ParallelOptions { MaxDegreeOfParallelism = ParallelTicks, CancellationToken = cancellationToken }, async (item, token) =>
        {
            try
            {
                await TickAsync(item.Stream, item.Place, item.IsWarm, item.IsFirst, token);
            }
            catch (Exception e) when (!token.IsCancellationRequested)
            {
                // Its events, or the next tick, bring it up again; the others must not wait for that.
                LogTick(e, item.Place.Stream, item.Place.Origin(0).Place);
            }
        });
    }

    /// <summary>Gives out all open windows of a stream, as at the end of its input. Events that still come correct them.</summary>
    /// <returns>Whether there is such a stream.</returns>
    /// <exception cref="ConflictException">It is paused.</exception>
    public async Task<bool> FlushAsync(string name, CancellationToken cancellationToken)
    {
        // Another instance may just have changed or resumed it.
        _catalog.Invalidate();
        if (await FindAsync(name, 0, cancellationToken) is not { } stream)
            return false;
        if (stream.Definition.Status != StreamStatus.Running)
            throw new ConflictException($"Stream '{name}' is paused and is not processing events. Resume it first.");
        try
        {
            await FinishAsync(stream, cancellationToken);
        }
        catch (Exception e) when (e is SqlExecutionException or SqlMemoryException or SqlException)
        {
            throw new ConflictException($"The query of stream '{name}' failed: {e.Message.TrimEnd('.')}. "
                + "Correct the query and apply it again; the hub retains the events.");
        }

        return true;
    }

    /// <summary>Gives out what a stream that is about to change has on its way through the shuffle, as far as its sinks take it.</summary>
    internal async Task DrainAsync(ActiveStream stream, CancellationToken cancellationToken)
    {
        try
        {
            await FinishAsync(stream, cancellationToken);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            LogDrain(e, stream.Name);
        }
    }

    /// <summary>Takes a stream's partitions from their owners until the result is disposed; null where there is nothing to take.</summary>
    internal async Task<IAsyncDisposable?> SuspendAsync(ActiveStream? stream, CancellationToken cancellationToken)
    {
        if (Scheduler is null || stream is null)
            return null;
        Scheduler.Start();
        var suspension = new StreamSuspension(Workers);
        await suspension.BeginAsync(stream, _services, cancellationToken);
        return suspension;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (Scheduler is not null)
            await Scheduler.DisposeAsync();
        await _ticking.WaitAsync();
        _isDisposed = true;
        _ticking.Release();
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelTicks };
        await Parallel.ForEachAsync(Workers.All, options, async (worker, _) => await Workers.RemoveAsync(worker));
    }

    private async Task FinishAsync(ActiveStream stream, CancellationToken cancellationToken)
    {
        Scheduler?.Start();
        await FinishAsync(stream, StreamStage.Input, await stream.InputsAsync(_services.Log, cancellationToken), cancellationToken);
        await FinishAsync(stream, StreamStage.Shuffle, Enumerable.Range(0, stream.Compiled.IsShuffled ? stream.Definition.ShufflePartitions : 0), cancellationToken);
    }

    private Task FinishAsync(ActiveStream stream, StreamStage stage, IEnumerable<int> partitions, CancellationToken cancellationToken) => Parallel.ForEachAsync(
        partitions, new ParallelOptions { MaxDegreeOfParallelism = ParallelTicks, CancellationToken = cancellationToken },
        async (partition, token) => await Workers.CallAsync(stream, stream.Place(stage, partition), w => FinishAsync(w, token), token));

    // A partition that was taken over only for this goes back to the instance that receives its events.
    private async Task FinishAsync(PartitionWorker worker, CancellationToken cancellationToken)
    {
        var wasOwner = worker.IsOwner;
        try
        {
            await worker.FinishAsync(cancellationToken);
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
                (InputProcessor processor, bool _) => processor.ProcessAsync(events, cancellationToken), cancellationToken);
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
            if (!isAlone && worker.IsResting)
                skipped = worker.Behind;
            else if (isAlone || !worker.IsCatchingUp)
                await worker.RunAsync((TProcessor processor) => process(processor, worker.Behind is not null), cancellationToken);
        }, cancellationToken);
        return skipped;
    }

    // Empty while a hub of the stream is unreachable.
    private async Task<List<StreamPlace>> PlacesAsync(ActiveStream stream, CancellationToken cancellationToken)
    {
        try
        {
            var inputs = await stream.InputsAsync(_services.Log, cancellationToken);
            var shuffles = Enumerable.Range(0, stream.Compiled.IsShuffled ? stream.Definition.ShufflePartitions : 0);
            return
            [
                .. inputs.Select(p => stream.Place(StreamStage.Input, p)),
                .. shuffles.Select(p => stream.Place(StreamStage.Shuffle, p)),
            ];
        }
        catch (EventHubException e)
        {
            LogHub(e, stream.Spec.Hub, stream.Name);
            return [];
        }
    }

    private async Task<List<(ActiveStream Stream, StreamPlace Place, bool IsWarm, bool IsFirst)>> DueAsync(ActiveStream stream, CancellationToken cancellationToken)
    {
        var places = await PlacesAsync(stream, cancellationToken);
        var due = new List<(ActiveStream, StreamPlace, bool, bool)>();
        foreach (var place in places)
        {
            var look = _looks.GetValueOrDefault(place);
            var isFirst = look.ETag != stream.ETag;
            var isWarm = Workers.Contains(place);
            if (isFirst || isWarm || _services.Time.GetElapsedTime(look.At) >= PartitionWorker.ColdTickInterval)
                due.Add((stream, place, isWarm, isFirst));
        }
        return due;
    }

    private async Task TickAsync(ActiveStream stream, StreamPlace place, bool isWarm, bool isFirst, CancellationToken cancellationToken)
    {
        var worker = await Workers.GetAsync(stream, place, cancellationToken);
        if (worker.IsCatchingUp)
            return;
        var commits = await worker.TickAsync(isFirst, cancellationToken) || worker.IsCatchingUp;
        _looks[place] = (stream.ETag, _services.Time.GetTimestamp());
        // A partition with nothing to do need not stay in memory.
        if (!isWarm && !commits && worker.Follower is null)
            await Workers.RemoveAsync(worker);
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

    private async Task RetireAsync(IReadOnlyList<ActiveStream> running)
    {
        var generations = running.Select(s => (s.Name, s.Definition.Generation)).ToHashSet();
        foreach (var worker in Workers.All.Where(w => !generations.Contains((w.Place.Stream, w.Place.Generation))))
            await Workers.RemoveAsync(worker);
        foreach (var place in _looks.Keys.Where(p => !generations.Contains((p.Stream, p.Generation))))
            _looks.TryRemove(place, out _);
    }

    [LoggerMessage(2, LogLevel.Warning, "Partition {Partition} of stream '{Stream}' failed to process its events; retrying")]
    private partial void LogBehind(Exception error, int partition, string stream);

    [LoggerMessage(3, LogLevel.Warning, "Could not query hub '{Hub}' of stream '{Stream}'; retrying")]
    private partial void LogHub(Exception error, string hub, string stream);

    [LoggerMessage(4, LogLevel.Warning,
        "Stream '{Stream}' was changed while events were in flight in the shuffle; output that its sinks did not accept is lost")]
    private partial void LogDrain(Exception error, string stream);

    [LoggerMessage(1, LogLevel.Warning, "{Place} of stream '{Stream}' could not continue; retrying")]
    private partial void LogTick(Exception error, string stream, string place);
}
