namespace Pipeline.Storage;

/// <summary>What is wrong with the quotes of a record.</summary>
internal enum QuoteError
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>A value begins with a quote that nothing closes.</summary>
    Unterminated,

    /// <summary>A value goes on after its closing quote, in a way that leaves the value's end uncertain.</summary>
    Unescaped,
}

/// <summary>
/// Splits delimited text into records and fields, which keep their quotes. A quote opens a value only at the value's start, after any
/// spaces. In any other unquoted position a quote is a character, as in DuckDB and Python.
/// </summary>
/// <param name="text">The text, which this reader owns.</param>
/// <param name="separator">What is between two values.</param>
/// <param name="hasQuotes">Whether quotes enclose values at all.</param>
internal sealed class TextRecords(TextReader text, char separator, bool hasQuotes) : IDisposable
{
    private const int MaxRecordLength = 1 << 24;

    // Relative to the record's start.
    private readonly List<int> _fieldEnds = [];
    private char[] _buffer = new char[1 << 14];
    private int _start;
    private int _nextStart;
    private int _buffered;
    private bool _isAtEnd;

    /// <summary>The number of fields in the current record.</summary>
    public int Count => _fieldEnds.Count;

    /// <summary>The current record, without its line break.</summary>
    public ReadOnlySpan<char> Record => _buffer.AsSpan(_start, _fieldEnds[^1]);

    /// <summary>Whether a line break follows the current record.</summary>
    public bool HasLineBreak => _nextStart > _start + _fieldEnds[^1];

    /// <summary>The first error in the quotes of the current record.</summary>
    public QuoteError Error { get; private set; }

    /// <summary>A field of the current record.</summary>
    public ReadOnlySpan<char> this[int column]
    {
        get
        {
            var start = column == 0 ? 0 : _fieldEnds[column - 1] + 1;
            return _buffer.AsSpan(_start + start, _fieldEnds[column] - start);
        }
    }

    /// <summary>Moves to the next record; a blank line is a record of one empty field.</summary>
    /// <exception cref="FormatException">The record is too long.</exception>
    public bool MoveNext()
    {
        _start = _nextStart;
        while (!TrySplit()) Fill();
        return _nextStart > _start;
    }

    /// <inheritdoc/>
    public void Dispose() => text.Dispose();

    // False if the buffer ends before the record does.
    private bool TrySplit()
    {
        ReadOnlySpan<char> rest = _buffer.AsSpan(_start, _buffered - _start);
        _fieldEnds.Clear();
        Error = QuoteError.None;
        var end = -1;
        do
        {
            end = EndOfField(rest, end + 1);
            _fieldEnds.Add(end);
        }
        while (end < rest.Length && rest[end] == separator);

        // The character after a carriage return may belong to the line break.
        if (end + 1 >= rest.Length && !_isAtEnd) return false;
        _nextStart = _start + Math.Min(rest.Length, end + (rest[end..] is ['\r', '\n', ..] ? 2 : 1));
        return true;
    }

    private int EndOfField(ReadOnlySpan<char> record, int start)
    {
        var first = start;
        while (first < record.Length && record[first] == ' ' && separator != ' ') first++;
        if (!hasQuotes || first == record.Length || record[first] != '"') return EndOfUnquoted(record, first);
        var closed = EndOfQuoted(record, first);
        if (closed < 0)
        {
            if (Error == QuoteError.None) Error = QuoteError.Unterminated;
            return record.Length;
        }

        var end = EndOfUnquoted(record, closed);
        var after = record[closed..end];
        // "Nice" she said is one value by every reading. A lone quote, or a quoted line break, may have taken other values or rows.
        if (!after.IsWhiteSpace() && (after.Count('"') % 2 != 0 || record[first..closed].ContainsAny('\r', '\n')))
            Error = QuoteError.Unescaped;
        return end;
    }

    private int EndOfUnquoted(ReadOnlySpan<char> record, int start) =>
        record[start..].IndexOfAny(separator, '\r', '\n') is var length and >= 0 ? start + length : record.Length;

    // The position after the closing quote; -1 if there is none.
    private static int EndOfQuoted(ReadOnlySpan<char> record, int opening)
    {
        for (var at = opening + 1; record[at..].IndexOf('"') is var length and >= 0; at++)
        {
            at += length + 1;
            if (at == record.Length || record[at] != '"') return at;
        }

        return -1;
    }

    private void Fill()
    {
        var partial = _buffer.AsSpan(_start, _buffered - _start);
        if (partial.Length >= MaxRecordLength) throw new FormatException("A row is larger than 16 MB. Check for an unterminated quote.");
        if (partial.Length == _buffer.Length) _buffer = new char[_buffer.Length * 2];
        partial.CopyTo(_buffer);
        (_start, _buffered) = (0, partial.Length + text.ReadBlock(_buffer.AsSpan(partial.Length)));
        _isAtEnd = _buffered < _buffer.Length;
    }
}
