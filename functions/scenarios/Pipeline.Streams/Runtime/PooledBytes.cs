using System.Buffers;

namespace Pipeline.Streams;

/// <summary>The content of a stream in a pooled buffer: a new array of megabytes for each message would cost full collections.</summary>
internal sealed class PooledBytes : IDisposable
{
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(1 << 20);
    private int _length;

    /// <summary>The content, until this is disposed.</summary>
    public ReadOnlyMemory<byte> Memory => _buffer.AsMemory(0, _length);

    /// <summary>Reads a stream to its end.</summary>
    public static async Task<PooledBytes> ReadAsync(Stream content, CancellationToken cancellationToken)
    {
        var bytes = new PooledBytes();
        while (await content.ReadAsync(bytes._buffer.AsMemory(bytes._length), cancellationToken) is > 0 and var read)
        {
            if ((bytes._length += read) < bytes._buffer.Length)
                continue;
            var larger = ArrayPool<byte>.Shared.Rent(checked(4 * bytes._length));
            bytes.Memory.CopyTo(larger);
            ArrayPool<byte>.Shared.Return(bytes._buffer);
            bytes._buffer = larger;
        }

        return bytes;
    }

    /// <inheritdoc/>
    public void Dispose() => ArrayPool<byte>.Shared.Return(_buffer);
}
