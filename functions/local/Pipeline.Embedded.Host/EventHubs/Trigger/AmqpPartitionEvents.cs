using System.Diagnostics.CodeAnalysis;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Primitives;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Trigger;

/// <summary>Takes events from a hub of another process, some batches of the function ahead.</summary>
/// <param name="receiver">Receives them; it is disposed of with this.</param>
/// <param name="most">How many are taken from it at once.</param>
internal sealed class AmqpPartitionEvents(PartitionReceiver receiver, int most) : IPartitionEvents
{
    private readonly CancellationTokenSource _closing = new();
    private Queue<EventData> _arrived = new();
    private Task<IEnumerable<EventData>>? _receiving;

    public bool TryRead([NotNullWhen(true)] out ReceivedEvent? next)
    {
        next = _arrived.TryDequeue(out var data) ? new EventDataEvent(data) : null;
        return next is not null;
    }

    public async ValueTask WaitAsync(CancellationToken cancellationToken)
    {
        while (_arrived.Count == 0)
        {
            // It goes on when the waiting is given up: what it brings is for the next call.
            _receiving ??= receiver.ReceiveBatchAsync(most, _closing.Token);
            try
            {
                _arrived = new Queue<EventData>(await _receiving.WaitAsync(cancellationToken));
            }
            catch (EventHubsException e) when (e.Reason == EventHubsException.FailureReason.ConsumerDisconnected)
            {
                throw new PartitionTakenException(e.Message);
            }
            catch (ArgumentException e)
            {
                throw new PositionUnknownException(e.Message);
            }

            _receiving = null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        if (_receiving is { } receiving) await ((Task)receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await receiver.DisposeAsync();
        _closing.Dispose();
    }
}
