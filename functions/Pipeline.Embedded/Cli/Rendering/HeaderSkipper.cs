namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Passes CSV or tab-separated text on without its first record.</summary>
/// <param name="target">Gets the rest, and stays open.</param>
/// <param name="hasQuotes">Whether a line break between quotes belongs to a column's name, as in CSV.</param>
internal sealed class HeaderSkipper(Stream target, bool hasQuotes) : WriteOnlyStream
{
    private bool _isQuoted;
    private bool _isPastHeader;

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        for (; !_isPastHeader && !buffer.IsEmpty; buffer = buffer[1..])
            Skip(buffer[0]);
        target.Write(buffer);
    }

    public override void Flush() => target.Flush();

    private void Skip(byte next)
    {
        _isQuoted ^= hasQuotes && next == '"';
        _isPastHeader = next == '\n' && !_isQuoted;
    }
}
