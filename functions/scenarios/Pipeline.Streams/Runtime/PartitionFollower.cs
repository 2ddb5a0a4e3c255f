using Microsoft.Extensions.Logging;

namespace Pipeline.Streams;

/// <summary>
/// Feeds an input partition whose source has no trigger. It reads from the position of one processor, and ends with that processor or
/// at the first failure. The partition's next tick starts it again, from the position that the state has then.
/// </summary>
internal sealed class PartitionFollower(PartitionWorker worker, ILogFollower log, StreamCatalog catalog, ILogger logger) : IDisposable
{
    private CancellationTokenSource? _stop;
    private Task _running = Task.CompletedTask;

    /// <summary>The follower of a worker; null where a trigger delivers its events.</summary>
    public static PartitionFollower? Of(PartitionWorker worker, StreamCatalog catalog, WorkerServices services) =>
        worker.Place.Stage == StreamStage.Input && (services.Log as SourceLogs)?.FollowerOf(HubOf(worker)) is { } log
            ? new PartitionFollower(worker, log, catalog, services.Logger)
            : null;

    /// <summary>Starts reading, unless it is. Called in a command of the worker.</summary>
    public void Start(IPartitionProcessor processor)
    {
        if (_stop is not null && !_running.IsCompleted)
            return;
        Dispose();
        var stop = (_stop = new CancellationTokenSource()).Token;
        // The loop outlives the invocation that starts it, and must not inherit its trace.
        using (ExecutionContext.SuppressFlow())
            _running = Task.Run(() => RunAsync((InputProcessor)processor, stop), CancellationToken.None);
    }

    /// <summary>Stops reading, without waiting for that. It can be started again. Called in a command of the worker.</summary>
    public void Dispose()
    {
        _stop?.Cancel();
        _stop?.Dispose();
        _stop = null;
    }

    private static string HubOf(PartitionWorker worker) => worker.Stream.Spec.Sources[HubPartition.Of(worker.Place.Partition).Source].Hub;

    private async Task RunAsync(InputProcessor processor, CancellationToken stop)
    {
        try
        {
            long? first = null;
            await TryCallAsync(processor, async () => first = await processor.NextAsync(CancellationToken.None), stop);
            if (first is null)
                return;
            await foreach (var batch in log.FollowAsync(
                HubOf(worker), HubPartition.Of(worker.Place.Partition).Partition, first.Value, stop))
            {
                if (!await TryCallAsync(processor, () => processor.ContinueAsync(batch, CancellationToken.None), stop))
                    return;
            }
        }
        catch (Exception e)
        {
            // A failure that lasts raises an alarm when the next attempt asks for the log's range.
            logger.LogDebug(e, "Stream '{Stream}': stopped following partition {Partition}", worker.Place.Stream, worker.Place.Partition);
        }
    }

    // Calls are not cancelled with the follower: a call that fails stops it itself, and must still raise its alarm.
    private async Task<bool> TryCallAsync(InputProcessor processor, Func<Task> call, CancellationToken stop)
    {
        var streams = await catalog.StreamsAsync(stop);
        if (!streams.Any(s => s.Name == worker.Stream.Name && s.ETag == worker.Stream.ETag && s.Definition.Status == StreamStatus.Running))
            return false;
        stop.ThrowIfCancellationRequested();
        var isCurrent = false;
        await worker.ContinueAsync(current => (isCurrent = ReferenceEquals(current, processor)) ? call() : Task.CompletedTask, default);
        return isCurrent;
    }
}
