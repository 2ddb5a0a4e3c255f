using System.Buffers;

namespace Pipeline.Storage;

/// <summary>Finds where the values of a JSON file of any size begin and end. It does not validate them.</summary>
internal sealed class JsonCursor(Stream content) : IDisposable
{
    private const int MaxValueBytes = 64 << 20;

    private static readonly SearchValues<byte> s_bracketsAndBreaks = SearchValues.Create("{}[]\n"u8);
    private static readonly SearchValues<byte> s_between = SearchValues.Create(" \t\r\n,:"u8);
    private static readonly SearchValues<byte> s_scalarEnds = SearchValues.Create(",:{}[] \t\r\n"u8);

    private readonly byte[] _buffer = new byte[1 << 16];
    private int _start;
    private int _end;
    private ArrayBufferWriter<byte>? _copy;

    /// <summary>The line of the next byte.</summary>
    public long Line { get; private set; } = 1;

    private ReadOnlySpan<byte> Rest
    {
        get
        {
            if (_start == _end)
            {
                _start = 0;
                _end = content.Read(_buffer);
            }

            return _buffer.AsSpan(_start.._end);
        }
    }

    /// <summary>Skips spaces, commas and colons.</summary>
    /// <returns>The next character, which is not consumed; null at the end.</returns>
    public char? Peek()
    {
        while (!Rest.IsEmpty)
        {
            var at = Rest.IndexOfAnyExcept(s_between);
            Advance(at < 0 ? Rest.Length : at);
            if (at >= 0) return (char)Rest[0];
        }

        return null;
    }

    /// <summary>Consumes the character that <see cref="Peek"/> has returned.</summary>
    public void Take() => Advance(1);

    /// <summary>Consumes the value that <see cref="Peek"/> has found the start of.</summary>
    /// <param name="copy">Is cleared, and takes its bytes; null to skip them.</param>
    /// <exception cref="FormatException">The file ends within it, or it is too large to copy.</exception>
    public void ReadValue(ArrayBufferWriter<byte>? copy)
    {
        _copy = copy;
        copy?.ResetWrittenCount();
        if (Rest[0] == '"')
        {
            ReadString();
        }
        else if (Rest[0] is (byte)'{' or (byte)'[')
        {
            ReadNested();
        }
        else
        {
            Take();
            _ = AdvanceTo(s_scalarEnds);
        }

        _copy = null;
    }

    /// <summary>The error for a file that ends too early.</summary>
    public FormatException Truncated() => new($"It ends in line {Line}, within a value. Check that the file is complete.");

    /// <inheritdoc/>
    public void Dispose() => content.Dispose();

    // Most records are an object on one line, without further brackets. A string has no line break, so the last one is in none.
    private static int FlatLength(ReadOnlySpan<byte> bytes)
    {
        var end = bytes[1..].IndexOfAny(s_bracketsAndBreaks) + 1;
        return bytes[0] == '{' && bytes[end..] is [(byte)'}', (byte)'\n' or (byte)'\r', ..] or [(byte)'}', (byte)',', (byte)'\n', ..]
            ? end + 1 : 0;
    }

    private void ReadNested()
    {
        if (FlatLength(Rest) is > 0 and var length)
        {
            Advance(length);
            return;
        }

        var (depth, isInString, isEscaped) = (0, false, false);
        do
        {
            var bytes = Rest;
            if (bytes.IsEmpty) throw Truncated();
            var at = 0;
            do
            {
                var next = bytes[at++];
                if (isEscaped) isEscaped = false;
                else if (next == '"') isInString = !isInString;
                else if (isInString) isEscaped = next == '\\';
                else if (next is (byte)'{' or (byte)'[') depth++;
                else if (next is (byte)'}' or (byte)']') depth--;
            }
            while (depth > 0 && at < bytes.Length);
            Advance(at);
        }
        while (depth > 0);
    }

    private void ReadString()
    {
        Take();
        while (!Rest.IsEmpty)
        {
            var at = Rest.IndexOfAny((byte)'"', (byte)'\\');
            var isEnd = at >= 0 && Rest[at] == '"';
            Advance(at < 0 ? Rest.Length : at + 1);
            if (isEnd) return;
            if (at >= 0 && !Rest.IsEmpty) Take();
        }

        throw Truncated();
    }

    private bool AdvanceTo(SearchValues<byte> bytes)
    {
        while (!Rest.IsEmpty)
        {
            var at = Rest.IndexOfAny(bytes);
            Advance(at < 0 ? Rest.Length : at);
            if (at >= 0) return true;
        }

        return false;
    }

    private void Advance(int count)
    {
        var bytes = _buffer.AsSpan(_start, count);
        if (_copy?.WrittenCount > MaxValueBytes)
            throw new FormatException($"The record in line {Line} is larger than 64 MB. Save the rows as an array, or one per line.");
        _copy?.Write(bytes);
        Line += bytes.Count((byte)'\n');
        _start += count;
    }
}
