using Microsoft.Extensions.Logging;

namespace Pipeline.Streams;

/// <summary>A trigger's delivery.</summary>
/// <param name="Hub">The hub.</param>
/// <param name="Partition">Its partition.</param>
/// <param name="Events">The events, of which there is at least one.</param>
/// <param name="MayContinue">False if the next events are known to be seconds away.</param>
internal sealed record Delivery(string Hub, int Partition, IReadOnlyList<StreamEvent> Events, bool MayContinue);

/// <summary>
/// Keeps the work that events cause inside the invocations of their trigger, where streams run on demand. While events flow, some
/// invocation is nearly always open, and the partitions tick as on any host. The last invocation ends with a <see cref="Round"/>.
/// </summary>
/// <remarks>
/// A trigger delivers a partition's next events only when the last invocation for that partition has returned. So an invocation that
/// waits makes the next batch larger, and an invocation whose partition has further events knows that another will follow.
/// </remarks>
internal sealed partial class HubInvocations(
    Func<Round> newRound, PartitionWorkers workers, PartitionScheduler scheduler, WorkerServices services)
{
    // Half of what host.json lets a trigger deliver at once. Waiting for more would limit the rate.
    private const int LargeDelivery = 1_000;

    // Events flow once they have arrived for so long, with shorter gaps. At longer gaps, resting in between costs less than staying.
    private static readonly TimeSpan s_flowGap = TimeSpan.FromSeconds(3);

    // Between the deliveries for streams that commit once in a cycle. A cycle is a multiple of it.
    private static readonly TimeSpan s_longestBatch = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(125);
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(1);

    // A shuffle that holds messages for longer waits for a stream that does not run.
    private static readonly TimeSpan s_maxHold = 2 * Barriers.Timeout;

    private readonly ILogger _logger = services.Logger;
    private readonly Lock _lock = new();
    private int _open;
    private long _deliveries;
    private DateTimeOffset _flowingSince;
    private DateTimeOffset _arrivedAt;
    private DateTimeOffset _takenAt;

    private DateTimeOffset Now => services.Time.GetUtcNow();

    private bool IsFlowing
    {
        get
        {
            lock (_lock) return _arrivedAt - _flowingSince >= s_flowGap && Now - _takenAt < s_flowGap;
        }
    }

    /// <summary>Processes a delivery, and returns when its work is done or another invocation carries that work on.</summary>
    public async Task RunAsync(Delivery delivery, Func<Task> process, CancellationToken ct)
    {
        using var background = services.Gate.Open(Background.Leases);
        var (began, hasSucceeded) = (Now, false);
        Enter(delivery);
        try
        {
            using var ticks = services.Gate.Open(Background.Ticks);
            await scheduler.ResumeAsync(ct);
            await process();
            hasSucceeded = true;
            if (delivery.MayContinue) NoteTaken();
            if (IsFlowing && delivery.Hub != services.Shuffle.Hub && !IsBehind(delivery, began)) await BatchAsync(ct);
        }
        finally
        {
            // The trigger repeats a delivery that has failed, but only after a pause.
            await LeaveAsync(hasSucceeded ? delivery : null, ct);
        }
    }

    private void Enter(Delivery delivery)
    {
        lock (_lock)
        {
            (_open, _deliveries) = (_open + 1, _deliveries + 1);
            if (!delivery.MayContinue) return;
            // An instance that has not come to rest was only busy.
            if (Now - _takenAt >= s_flowGap && !workers.All.Any(worker => worker.IsOwner)) _flowingSince = Now;
            _arrivedAt = _takenAt = Now;
        }
    }

    // The time in which a busy instance takes a delivery is no gap in the flow.
    private void NoteTaken()
    {
        lock (_lock) _takenAt = Now;
    }

    // Events that were old on arrival have waited for more than one delivery, as they do behind a small limit of the trigger's batches.
    private static bool IsBehind(Delivery delivery, DateTimeOffset arrival) =>
        delivery.Events.Count >= LargeDelivery || arrival - Micros.ToTime(delivery.Events[^1].Enqueued) > s_longestBatch;

    // All partitions wait for the same moment, so their next deliveries come just before the tick that ends a cycle.
    private Task BatchAsync(CancellationToken ct)
    {
        var isUrgent = workers.All.Any(worker => worker is { IsOwner: true, Place.Stage: StreamStage.Input, WaitsForCycles: false });
        var interval = isUrgent ? services.Batches.Value : s_longestBatch;
        return Task.Delay(TimeSpan.FromTicks(interval.Ticks - (Now.UtcTicks % interval.Ticks)), services.Time, ct);
    }

    private async Task LeaveAsync(Delivery? delivery, CancellationToken ct)
    {
        var hasLeft = false;
        try
        {
            for (long? settled = null; !(hasLeft = TryLeave(settled)) && !await StayAsync(delivery, ct);)
            {
                var deliveries = Interlocked.Read(ref _deliveries);
                if (Volatile.Read(ref _open) > 1) continue;
                // A tick must not take a partition again that the round has put to rest.
                await scheduler.WhenIdleAsync();
                await newRound().RunAsync(ct);
                settled = workers.All.Any(worker => worker.IsCatchingUp) ? null : deliveries;
            }
        }
        catch (Exception e)
        {
            // The leases expire, and MinuteTick takes the partitions.
            if (!ct.IsCancellationRequested) LogUnfinished(e);
        }
        finally
        {
            if (!hasLeft) Leave();
        }

        await FinishTicksAsync(ct);
    }

    // Lets the partitions tick while this is the only invocation and work is expected. Returns whether the trigger has further events.
    private async Task<bool> StayAsync(Delivery? delivery, CancellationToken ct)
    {
        using var ticks = services.Gate.Open(Background.Ticks);
        for (var began = Now; Volatile.Read(ref _open) == 1; await Task.Delay(s_pollInterval, services.Time, ct))
        {
            if (await HasMoreAsync(delivery, ct)) return true;
            if (!(delivery is not null && IsFlowing) && !IsWorking(began)) break;
        }

        return false;
    }

    // Another invocation takes over, or a round has finished the work of all deliveries.
    private bool TryLeave(long? settled)
    {
        lock (_lock)
        {
            if (_open == 1 && settled != _deliveries) return false;
            _open--;
            return true;
        }
    }

    private void Leave()
    {
        lock (_lock) _open--;
    }

    private async Task<bool> HasMoreAsync(Delivery? delivery, CancellationToken ct) => delivery is not null
        && (await services.Log.RangeAsync(delivery.Hub, delivery.Partition, ct)).Last > delivery.Events[^1].SequenceNumber;

    private bool IsWorking(DateTimeOffset since) =>
        workers.All.Any(worker => worker.IsCatchingUp || (worker.IsHolding && Now - since < s_maxHold));

    // A tick that takes long, or a backlog, must not hold up the next delivery.
    private async Task FinishTicksAsync(CancellationToken ct)
    {
        var began = Now;
        while (Volatile.Read(ref _open) == 0 && !ct.IsCancellationRequested && Now - began < s_maxPause
            && (!scheduler.IsIdle || workers.All.Any(worker => worker.IsBusy && !worker.IsCatchingUp)))
            await Task.Delay(s_pollInterval / 5, services.Time, CancellationToken.None);
    }

    [LoggerMessage(12, LogLevel.Warning, "Could not finish the work of a delivery; MinuteTick continues that work")]
    private partial void LogUnfinished(Exception error);
}
