using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace Pipeline.Jobs.Exchange;

/// <summary>Joins the frames that arrive over a connection to messages, and keeps those until they are received.</summary>
internal sealed class PeerInbox(TimeProvider time)
{
    /// <summary>The max length of a frame, which keeps it off the large object heap.</summary>
    public const int FrameBytes = 80 << 10;

    private readonly Lock _gate = new();
    private readonly Dictionary<(int From, string Name), Message> _messages = [];
    private readonly Dictionary<int, ExchangeException> _closed = [];
    private ExchangeException? _failure;

    private static int HeaderBytes => Unsafe.SizeOf<Header>();

    /// <summary>Cuts a message into frames, which must arrive in this order.</summary>
    public static IEnumerable<byte[]> Frames(int from, string name, byte[] message)
    {
        var encoded = Encoding.UTF8.GetBytes(name);
        var start = HeaderBytes + encoded.Length;
        for (var offset = 0; offset == 0 || offset < message.Length; offset += FrameBytes - start)
        {
            var frame = GC.AllocateUninitializedArray<byte>(start + Math.Min(FrameBytes - start, message.Length - offset));
            MemoryMarshal.Write(frame, new Header(from, encoded.Length, message.Length, offset));
            encoded.CopyTo(frame, HeaderBytes);
            message.AsSpan(offset, frame.Length - start).CopyTo(frame.AsSpan(start));
            yield return frame;
        }
    }

    /// <exception cref="ExchangeException">The frame is corrupt, or one before it is missing.</exception>
    public void Add(ReadOnlySpan<byte> frame)
    {
        if (!MemoryMarshal.TryRead(frame, out Header header) || (uint)header.NameLength > frame.Length - HeaderBytes
            || (uint)header.Length > Array.MaxLength)
            throw new ExchangeException("A message is corrupt.");
        var name = Encoding.UTF8.GetString(frame.Slice(HeaderBytes, header.NameLength));
        var data = frame[(HeaderBytes + header.NameLength)..];
        lock (_gate)
        {
            var message = Find(header.From, name);
            if (message.Filled == 0) message.Bytes = GC.AllocateUninitializedArray<byte>(header.Length);
            if (header.Offset != message.Filled || !data.TryCopyTo(message.Bytes.AsSpan(message.Filled)))
                throw new ExchangeException("A part of a message is missing.");
            message.Filled += data.Length;
            if (message.Filled == message.Bytes.Length) message.Arrival.TrySetResult(null);
        }
    }

    /// <summary>Adds a whole message, without copying it.</summary>
    public void Add(int from, string name, byte[] bytes)
    {
        lock (_gate)
        {
            var message = Find(from, name);
            message.Bytes = bytes;
            message.Arrival.TrySetResult(null);
        }
    }

    /// <summary>Notes that nothing more will come from one peer.</summary>
    public void Close(int from, ExchangeException reason)
    {
        lock (_gate)
        {
            _closed.TryAdd(from, reason);
            foreach (var (_, message) in _messages.Where(one => one.Key.From == from)) message.Arrival.TrySetResult(reason);
        }
    }

    /// <summary>Notes that nothing more will come at all.</summary>
    public void Close(ExchangeException reason)
    {
        lock (_gate)
        {
            _failure ??= reason;
            foreach (var message in _messages.Values) message.Arrival.TrySetResult(reason);
        }
    }

    /// <inheritdoc cref="IPeerChannel.ReceiveAsync"/>
    public async Task<byte[]> ReceiveAsync(int from, string name, WaitCheck check, CancellationToken ct)
    {
        Message message;
        lock (_gate)
        {
            message = Find(from, name);
            if ((_failure ?? _closed.GetValueOrDefault(from)) is { } reason) message.Arrival.TrySetResult(reason);
        }

        await PeerPolling.WaitAsync(message.Arrival.Task, check, time, ct);
        lock (_gate) _messages.Remove((from, name));
        return await message.Arrival.Task is { } failure ? throw new ExchangeException(failure.Message, failure) : message.Bytes;
    }

    private Message Find(int from, string name) => CollectionsMarshal.GetValueRefOrAddDefault(_messages, (from, name), out _) ??= new();

    private readonly record struct Header(int From, int NameLength, int Length, int Offset);

    private sealed class Message
    {
        public TaskCompletionSource<ExchangeException?> Arrival { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public byte[] Bytes { get; set; } = [];

        public int Filled { get; set; }
    }
}
