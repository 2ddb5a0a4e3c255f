using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Pipeline.Streams;

/// <summary>
/// Holds a stream's partitions on this instance while the stream is changed or deleted. Their owners have recorded what they sent, and
/// commit nothing that the change would miss.
/// </summary>
internal sealed class StreamSuspension(PartitionWorkers workers, SemaphoreSlim turn, InvocationGate gate) : IAsyncDisposable
{
    private readonly IDisposable _background = gate.Open(Background.Leases);
    private readonly ConcurrentQueue<PartitionWorker> _suspended = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Takes over the partitions. One that is not handed over in time is left to its owner, whom the change then fences.</summary>
    public async Task BeginAsync(ActiveStream stream, WorkerServices services, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(PartitionLeases.HandoverTimeout, services.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var places = await services.States.PlacesAsync(stream.Name, stream.Definition.Generation, cancellationToken);
        await Task.WhenAll(places.Select(async place =>
        {
            try
            {
                await workers.CallAsync(stream, place, SuspendAsync, either.Token);
            }
            catch (Exception e)
            {
                services.Logger.LogWarning(e,
                    "Stream '{Stream}': {Place} was not handed over; its last output may be repeated", stream.Name, place.Origin(0).Place);
            }
        }));

        async Task SuspendAsync(PartitionWorker worker)
        {
            await worker.SuspendAsync(_ended.Task, either.Token);
            _suspended.Enqueue(worker);
        }
    }

    /// <summary>Releases the partitions.</summary>
    public async ValueTask DisposeAsync()
    {
        _ended.TrySetResult();
        await Task.WhenAll(_suspended.Select(workers.RemoveAsync));
        _background.Dispose();
        turn.Release();
    }
}
