using System.Runtime.CompilerServices;
using Amqp;
using Amqp.Listener;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Amqp;

/// <summary>
/// A link that a partition's events go out on: as many as the client gives credit for, and no more than a bounded number of bytes
/// that have not left yet, so that a client that does not read costs no memory.
/// </summary>
internal sealed class ConsumerLink : LinkEndpoint, IEventConsumer, IDisposable
{
    private const long MostUnsentBytes = 1 << 20;
    private const int ChunkBytes = 32 << 10;

    private readonly ListenerLink _link;
    private readonly PartitionReader _reader;
    private readonly LastEnqueuedEvent? _lastEnqueued;
    private readonly Func<bool> _isAuthorized;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _wake = new(0);
    private readonly Lock _sending = new();
    private int _credit;
    private int _forgotten;
    private long _unsent;
    private byte[] _chunk = [];
    private int _chunkUsed;

    /// <summary>Takes a link; it sends from <see cref="RunAsync"/> on.</summary>
    /// <param name="link">The link.</param>
    /// <param name="reader">Where its events come from.</param>
    /// <param name="lastEnqueued">What it tells beside them; null for nothing.</param>
    /// <param name="epoch">The consumer's owner level, where it has one.</param>
    /// <param name="isAuthorized">Whether the client still holds a token.</param>
    /// <param name="logger">Where failures are logged.</param>
    public ConsumerLink(ListenerLink link, PartitionReader reader, LastEnqueuedEvent? lastEnqueued, long? epoch, Func<bool> isAuthorized, ILogger logger)
    {
        _link = link;
        _reader = reader;
        _lastEnqueued = lastEnqueued;
        _isAuthorized = isAuthorized;
        _logger = logger;
        Epoch = epoch;
        SetEndpoint(link, this, 0);
    }

    /// <inheritdoc/>
    public long? Epoch { get; }

    /// <summary>The bytes that have been given to the library and have not left.</summary>
    public long UnsentBytes => Interlocked.Read(ref _unsent);

    /// <inheritdoc/>
    public void Evict(string reason) => Close(AmqpErrors.Stolen, reason);

    /// <summary>Notes that bytes of the link's messages have left.</summary>
    public void OnSent(int bytes)
    {
        if (Interlocked.Add(ref _unsent, -bytes) < MostUnsentBytes) Wake();
    }

    /// <summary>Sends until the link closes.</summary>
    public async Task RunAsync()
    {
        try
        {
            while (true)
            {
                await WaitForRoomAsync();
                var events = await _reader.ReadAsync(_stop.Token);
                if (!_isAuthorized())
                {
                    Close(AmqpErrors.Unauthorized, "The token has expired; put a new one.");
                    return;
                }

                for (var i = 0; i < events.Count; i++)
                {
                    await WaitForRoomAsync();
                    Send(events[i]);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The link has closed.
        }
        catch (Exception e) when (e is AmqpException or ObjectDisposedException)
        {
            _logger.LogDebug(e, "The consumer link {Link} was closed.", _link.Name);
            if (e is ObjectDisposedException { ObjectName: nameof(PartitionLog) })
                Close(ErrorCode.DetachForced, "The event hub was closed.");
        }
        catch (Exception e)
        {
            _logger.LogError(e, "The consumer link {Link} failed.", _link.Name);
            Close(AmqpErrors.Internal, e.Message);
        }
    }

    /// <summary>Takes the client's change of its credit.</summary>
    public override void OnFlow(FlowContext flowContext)
    {
        lock (_sending)
        {
            // Of a credit that does not grow the library keeps nothing, and it counts the next change from there.
            _credit += flowContext.Messages - _forgotten;
            _forgotten = _credit - (int)CreditOf(_link);
        }

        Wake();
    }

    /// <inheritdoc/>
    public override void OnDisposition(DispositionContext dispositionContext)
    {
        if (!dispositionContext.Settled) _link.DisposeMessage(dispositionContext.Message, dispositionContext.DeliveryState, true);
    }

    /// <summary>Ends the sending.</summary>
    public void Dispose() => _stop.Cancel();

    // The library's other way to hear of credit is silent where it stays the same.
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "InitializeLinkEndpoint")]
    private static extern void SetEndpoint(ListenerLink link, LinkEndpoint endpoint, uint credit);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Credit")]
    private static extern uint CreditOf(ListenerLink link);

    private ValueTask WaitForRoomAsync()
    {
        return HasRoom() && !_stop.IsCancellationRequested ? ValueTask.CompletedTask : new ValueTask(WaitAsync());

        async Task WaitAsync()
        {
            do
            {
                await _wake.WaitAsync(_stop.Token);
            }
            while (!HasRoom());
        }
    }

    private bool HasRoom() => Volatile.Read(ref _credit) > 0 && UnsentBytes < MostUnsentBytes;

    private void Send(in StoredEvent stored)
    {
        var most = LastEnqueuedEvent.MostBytes + DeliveryEncoder.MostBytes(stored);
        // A new array for every few events: the library keeps them until they have left.
        if (_chunk.Length - _chunkUsed < most) (_chunk, _chunkUsed) = (new byte[Math.Max(ChunkBytes, most)], 0);
        var length = _lastEnqueued?.Encode(_chunk.AsSpan(_chunkUsed)) ?? 0;
        length += DeliveryEncoder.Encode(stored, _chunk.AsSpan(_chunkUsed + length));
        var buffer = new ByteBuffer(_chunk, _chunkUsed, length, length);
        _chunkUsed += length;
        Interlocked.Add(ref _unsent, length);
        lock (_sending)
        {
            _credit--;
            _link.SendMessage(new Message(), buffer);
        }
    }

    private void Wake()
    {
        // One call wakes the one who waits, however many come.
        if (_wake.CurrentCount == 0) _wake.Release();
    }

    private void Close(string condition, string description)
    {
        _stop.Cancel();
        try
        {
            _link.Close(TimeSpan.Zero, AmqpErrors.Error(condition, description));
        }
        catch (AmqpException e)
        {
            _logger.LogDebug(e, "The consumer link {Link} was already closing.", _link.Name);
        }
    }
}
