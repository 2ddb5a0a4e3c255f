using System.Buffers.Binary;
using System.Text;
using Amqp;
using Amqp.Framing;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>
/// Sends to the hubs of a local runtime, and encodes the AMQP batches itself: the official client's objects for each event cost several
/// times as much as everything else. What fails here goes to the official client, which retries it and reports the error.
/// </summary>
/// <param name="endpoint">Where the hubs are.</param>
/// <param name="official">The official client for the same hubs.</param>
internal sealed class DirectSender(DirectEndpoint endpoint, IEventHubSender official) : IEventHubSender, IAsyncDisposable
{
    // Larger messages would live on the broker's large object heap.
    private const int MessageBytes = 56 << 10;

    // A larger event may not fit into a message; the official client knows the limit.
    private const int MaxEventBytes = 512 << 10;

    private readonly byte[] _buffer = new byte[MaxEventBytes + MessageBytes];
    private readonly List<Data> _sections = [];
    private List<int>[] _places = [];
    private DirectConnection? _connection;

    /// <summary>How many events went to the official client.</summary>
    public long Fallbacks { get; private set; }

    /// <summary>Sends a batch. Calls must not overlap.</summary>
    public async Task SendAsync(string hub, IReadOnlyList<OutgoingEvent> events, CancellationToken cancellationToken = default)
    {
        var unsent = events.All(IsPlain) && await TryConnectAsync(hub, cancellationToken) is { } connection
            ? await SendAsync(connection, events, cancellationToken)
            : events;
        if (unsent.Count == 0)
            return;
        Fallbacks += unsent.Count;
        await DisposeAsync();
        await official.SendAsync(hub, unsent, cancellationToken);
    }

    /// <inheritdoc/>
    public Task<int> CountPartitionsAsync(string hub, CancellationToken cancellationToken = default) =>
        official.CountPartitionsAsync(hub, cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _connection?.Dispose();
        _connection = null;
        return ValueTask.CompletedTask;
    }

    private static bool IsPlain(OutgoingEvent one) => one is { PartitionId: null or "0", Properties: null, Body.Length: <= MaxEventBytes }
        && !(one.PartitionKey?.Length > EventHubSender.LongestPartitionKey);

    private static int WriteLength(Span<byte> to, byte shortCode, int length)
    {
        if (length <= byte.MaxValue)
        {
            (to[0], to[1]) = (shortCode, (byte)length);
            return 2;
        }

        to[0] = (byte)(shortCode | 0x10);
        BinaryPrimitives.WriteInt32BigEndian(to[1..], length);
        return 5;
    }

    // An AMQP message: the message annotations with the partition key, if there is one, and a data section.
    private static int Encode(in OutgoingEvent one, Span<byte> to)
    {
        var at = 0;
        if (one.PartitionKey is { Length: > 0 } key)
        {
            var head = (ReadOnlySpan<byte>)[0x00, 0x53, 0x72, 0xd1, 0, 0, 0, 0, 0, 0, 0, 2, 0xa3, 19];
            head.CopyTo(to);
            "x-opt-partition-key"u8.CopyTo(to[head.Length..]);
            at = head.Length + head[^1];
            at += WriteLength(to[at..], 0xa1, Encoding.UTF8.GetByteCount(key));
            at += Encoding.UTF8.GetBytes(key, to[at..]);
            BinaryPrimitives.WriteInt32BigEndian(to[4..], at - 8);
        }

        (to[at], to[at + 1], to[at + 2]) = (0x00, 0x53, 0x75);
        at += 3 + WriteLength(to[(at + 3)..], 0xa0, one.Body.Length);
        one.Body.Span.CopyTo(to[at..]);
        return at + one.Body.Length;
    }

    private async Task<DirectConnection?> TryConnectAsync(string hub, CancellationToken cancellationToken)
    {
        if (_connection?.Hub == hub && _connection.IsUsable)
            return _connection;
        await DisposeAsync();
        return _connection = await DirectConnection.TryOpenAsync(endpoint, hub, cancellationToken);
    }

    // Returns what must be sent again: of each partition, everything from its first message that was not accepted, to keep the order.
    private async Task<IReadOnlyList<OutgoingEvent>> SendAsync(
        DirectConnection connection, IReadOnlyList<OutgoingEvent> events, CancellationToken cancellationToken)
    {
        var places = Spread(events, connection.Partitions);
        var messages = new List<(int Place, int First, Task<bool> IsAccepted)>();
        foreach (var (place, indexes) in places.Index())
        {
            for (var next = 0; next < indexes.Count;)
                messages.Add(
                    (place, next, connection.SendAsync(place < connection.Partitions ? place : null, Pack(events, indexes, ref next))));
        }

        await ((Task)Task.WhenAll(messages.Select(one => one.IsAccepted)).WaitAsync(DirectConnection.Timeout, cancellationToken))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return
        [
            .. messages.Where(one => one.IsAccepted is not { IsCompletedSuccessfully: true, Result: true }).DistinctBy(one => one.Place)
                .SelectMany(one => places[one.Place].Skip(one.First)).Select(i => events[i]),
        ];
    }

    // The indexes of each partition's events. The last place is for those without a key, which the hub spreads by message.
    private List<int>[] Spread(IReadOnlyList<OutgoingEvent> events, int partitions)
    {
        if (_places.Length != partitions + 1)
            _places = [.. Enumerable.Range(0, partitions + 1).Select(_ => new List<int>())];
        Array.ForEach(_places, indexes => indexes.Clear());
        for (var i = 0; i < events.Count; i++)
        {
            var place = events[i] switch
            {
                { PartitionId: "0" } => 0,
                { PartitionKey: { Length: > 0 } key } => PartitionKeyHash.Partition(key, partitions),
                _ => partitions,
            };
            _places[place].Add(i);
        }

        return _places;
    }

    // The buffer and its sections are reused: the library encodes a message before its Send returns.
    private Message Pack(IReadOnlyList<OutgoingEvent> events, List<int> indexes, ref int next)
    {
        var (body, used) = (new DataList(), 0);
        for (; next < indexes.Count; next++)
        {
            var one = events[indexes[next]];
            if (used > 0 && used + one.Body.Length > MessageBytes)
                break;
            var length = Encode(one, _buffer.AsSpan(used));
            if (_sections.Count == body.Count)
                _sections.Add(new Data { Buffer = new ByteBuffer(_buffer, 0, 0, _buffer.Length) });
            _sections[body.Count].Buffer.AdjustPosition(used, length);
            body.Add(_sections[body.Count]);
            used += length;
        }

        return new Message { Format = EventHubs.Amqp.EventDecoder.BatchFormat, BodySection = body };
    }
}
