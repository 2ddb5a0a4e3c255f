using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Pipeline.Gateway;

/// <summary>A message from a client, read field by field. Whatever does not fit throws a <see cref="PgException"/>.</summary>
internal sealed class Message(char type, byte[] body)
{
    private int _at;

    public char Type => type;

    /// <summary>The encoding of its strings.</summary>
    public ClientEncoding Encoding { get; set; } = ClientEncoding.Utf8;

    public ReadOnlySpan<byte> Body => body;

    public bool AtEnd => _at == body.Length;

    /// <exception cref="EndOfStreamException">The client has gone.</exception>
    public static async Task<Message> ReadAsync(Stream stream, int maxBytes, CancellationToken ct)
    {
        var head = new byte[5];
        await stream.ReadExactlyAsync(head, ct);
        return await ReadBodyAsync(stream, (char)head[0], BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(1)), maxBytes, ct);
    }

    /// <summary>Reads one of the first messages, which have no type.</summary>
    public static async Task<Message> ReadUntypedAsync(Stream stream, int maxBytes, CancellationToken ct)
    {
        var head = new byte[4];
        await stream.ReadExactlyAsync(head, ct);
        return await ReadBodyAsync(stream, '\0', BinaryPrimitives.ReadInt32BigEndian(head), maxBytes, ct);
    }

    /// <summary>Reads messages until the client leaves. The data of a COPY may have any length, and comes in pieces.</summary>
    public static async IAsyncEnumerable<Message> ReadAllAsync(Stream stream, int maxBytes, [EnumeratorCancellation] CancellationToken ct)
    {
        const int PieceBytes = 64 << 10;
        var head = new byte[5];
        while (true)
        {
            await stream.ReadExactlyAsync(head, ct);
            var type = (char)head[0];
            if (type == 'X') yield break;
            var length = BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(1));
            for (; type == 'd' && length - 4L > PieceBytes; length -= PieceBytes)
                yield return await ReadBodyAsync(stream, type, PieceBytes + 4, maxBytes, ct);
            yield return await ReadBodyAsync(stream, type, length, maxBytes, ct);
        }
    }

    public byte Byte() => Bytes(1)[0];

    public short Int16() => BinaryPrimitives.ReadInt16BigEndian(Bytes(2));

    public int Int32() => BinaryPrimitives.ReadInt32BigEndian(Bytes(4));

    public long Int64() => BinaryPrimitives.ReadInt64BigEndian(Bytes(8));

    public string String() => Encoding.Decode(Bytes(body.AsSpan(_at).IndexOf((byte)0) is >= 0 and var end ? end + 1 : -1)[..^1]);

    /// <summary>A value with its length; null for NULL.</summary>
    public byte[]? Value() => Int32() is var length && length == -1 ? null : Bytes(length).ToArray();

    /// <summary>A list with a count of 16 bits.</summary>
    public List<T> List<T>(Func<T> item)
    {
        var items = new List<T>();
        for (int count = (ushort)Int16(); items.Count < count;) items.Add(item());
        return items;
    }

    public ReadOnlySpan<byte> Bytes(int count)
    {
        if (count < 0 || count > body.Length - _at) throw PgException.Protocol("A message or value ends too early.");
        _at += count;
        return body.AsSpan(_at - count, count);
    }

    /// <summary>Checks that nothing follows.</summary>
    public void End()
    {
        if (!AtEnd) throw PgException.Protocol("A message or value is longer than its fields.");
    }

    private static async Task<Message> ReadBodyAsync(Stream stream, char type, int length, int maxBytes, CancellationToken ct)
    {
        if (length < 4 || length > maxBytes)
            throw PgException.Protocol($"A message has a length of {length:N0} bytes; the max is {maxBytes:N0}.");
        var body = new byte[length - 4];
        await stream.ReadExactlyAsync(body, ct);
        return new Message(type, body);
    }
}
