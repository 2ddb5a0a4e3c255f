using System.Text;
using System.Text.Unicode;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>Reads lines as UTF-8 without making strings of them. A byte order mark may name another encoding.</summary>
internal sealed class Utf8Lines(Stream stream) : IDisposable
{
    // Small enough for the garbage collector's youngest generation. Lines point into their chunk, which is never reused.
    private const int ChunkBytes = 80_000;

    private static readonly Encoding[] s_marked =
        [Encoding.UTF8, Encoding.UTF32, Encoding.GetEncoding("utf-32BE"), Encoding.Unicode, Encoding.BigEndianUnicode];

    private byte[] _chunk = [];
    private int _start;
    private int _scanned;
    private int _end;
    private bool _followsReturn;
    private bool _hasBegun;
    private bool _hasEnded;
    private Stream? _transcoded;

    /// <summary>Takes the next line, if all of it has been read.</summary>
    public bool TryRead(out ReadOnlyMemory<byte> line)
    {
        if (_followsReturn && _start < _end)
        {
            _followsReturn = false;
            if (_chunk[_start] == '\n')
                _scanned = ++_start;
        }

        var found = _chunk.AsSpan(_scanned, _end - _scanned).IndexOfAny((byte)'\n', (byte)'\r');
        var stop = _scanned = found < 0 ? _end : _scanned + found;
        line = _chunk.AsMemory(_start, stop - _start);
        if (found < 0 && !(_hasEnded && _start < _end))
            return false;
        _followsReturn = found >= 0 && _chunk[stop] == '\r';
        _start = _scanned = Math.Min(stop + 1, _end);
        if (!Utf8.IsValid(line.Span))
            line = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(line.Span));
        return true;
    }

    /// <summary>Reads more; false where there is nothing more.</summary>
    public async ValueTask<bool> FillAsync(CancellationToken cancellationToken)
    {
        if (_hasEnded)
            return false;
        if (_end == _chunk.Length)
        {
            var larger = GC.AllocateUninitializedArray<byte>(Math.Max(ChunkBytes, 2 * (_end - _start)));
            _chunk.AsSpan(_start.._end).CopyTo(larger);
            (_chunk, _scanned, _end, _start) = (larger, _scanned - _start, _end - _start, 0);
        }

        var read = _hasBegun ? await ReadAsync(cancellationToken) : await BeginAsync(cancellationToken);
        (_end, _hasEnded) = (_end + read, read == 0);
        return true;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _transcoded?.Dispose();
        stream.Dispose();
    }

    // A file is never waited for long, and a read on another thread costs more than the read itself.
    private ValueTask<int> ReadAsync(CancellationToken cancellationToken) => _transcoded is null && stream is FileStream { CanSeek: true }
        ? new(stream.Read(_chunk.AsSpan(_end)))
        : (_transcoded ?? stream).ReadAsync(_chunk.AsMemory(_end), cancellationToken);

    private async ValueTask<int> BeginAsync(CancellationToken cancellationToken)
    {
        _hasBegun = true;
        var read = await stream.ReadAsync(_chunk.AsMemory(0, 1), cancellationToken);
        if (read == 0 || _chunk[0] is > 0 and < 0xEF)
            return read;
        read += await stream.ReadAtLeastAsync(_chunk.AsMemory(1, 3), 3, throwOnEndOfStream: false, cancellationToken);
        if (Array.Find(s_marked, encoding => _chunk.AsSpan(0, read).StartsWith(encoding.Preamble)) is not { } marked)
            return read;
        var rest = _chunk[marked.Preamble.Length..read];
        _transcoded = Encoding.CreateTranscodingStream(new PrefixedStream(rest, stream), marked, Encoding.UTF8);
        return await ReadAsync(cancellationToken);
    }

    // Puts back what was read beyond a byte order mark.
    private sealed class PrefixedStream(ReadOnlyMemory<byte> prefix, Stream rest) : ForwardStream
    {
        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (prefix.IsEmpty)
                return rest.ReadAsync(buffer, cancellationToken);
            var length = Math.Min(prefix.Length, buffer.Length);
            prefix[..length].CopyTo(buffer);
            prefix = prefix[length..];
            return new(length);
        }
    }
}
