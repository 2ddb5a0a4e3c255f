namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Passes CSV or tab-separated text on without its first record.</summary>
/// <param name="target">Gets the rest, and stays open.</param>
/// <param name="hasQuotes">Whether a line break between quotes belongs to a column's name, as in CSV.</param>
internal sealed class HeaderSkipper(Stream target, bool hasQuotes) : Stream
{
    private bool _isQuoted;
    private bool _isPastHeader;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        for (; !_isPastHeader && !buffer.IsEmpty; buffer = buffer[1..])
            Skip(buffer[0]);
        target.Write(buffer);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush() => target.Flush();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private void Skip(byte next)
    {
        _isQuoted ^= hasQuotes && next == '"';
        _isPastHeader = next == '\n' && !_isQuoted;
    }
}
