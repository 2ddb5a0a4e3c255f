namespace Pipeline.Storage;

/// <summary>Reads the rows of delimited text, and counts those that it skips.</summary>
internal sealed class TextCells(TextReader text, TextDialect dialect) : ICellReader
{
    private const string QuoteAdvice = "Enclose each value that has a quote in quotes, and double each quote inside the value.";
    private const string UnquotedAdvice = "If the file's writer never quotes, use --quoting off.";

    private readonly TextRecords _reader =
        new(dialect.Escape == QuoteEscape.Backslash ? BackslashEscapes.Translate(text) : text, dialect.Separator, dialect.HasQuotes);

    private readonly int _namedColumns = dialect.HeaderLine == 0 ? dialect.Names.Count : dialect.Names.Count(name => name is not null);
    private readonly TrailerLines? _trailer = dialect.Trailer is null ? null : new TrailerLines(dialect.Trailer);
    private char[] _unescaped = [];
    private long _emptyRows;
    private long _shortRows;
    private long _missingValues;
    private long _fences;
    private long _trailerStart;
    private long _trailerLines;
    private bool _isShort;

    /// <inheritdoc/>
    public long Line { get; private set; } = 1;

    /// <summary>The number of cells in the current row.</summary>
    public int Count => _reader.Count;

    /// <summary>The number of lines that the current row spans.</summary>
    public int Lines { get; private set; }

    /// <summary>Whether the text ends directly after the separator before the current row's last value.</summary>
    public bool EndsAtSeparator =>
        !_reader.HasLineBreak && !dialect.QuotesStrings && Count > 1 && Count == _namedColumns && _reader[Count - 1].IsEmpty;

    /// <summary>Whether the text ends within the current row, before its last values.</summary>
    public bool IsCut => !_reader.HasLineBreak && !dialect.QuotesStrings && Count < _namedColumns;

    /// <summary>The first value of the current row; empty if the row has none.</summary>
    public ReadOnlySpan<char> FirstValue
    {
        get
        {
            for (var i = 0; i < Count; i++)
            {
                if (this[i].Text.Trim() is { IsEmpty: false } value) return value;
            }

            return default;
        }
    }

    /// <inheritdoc/>
    public Cell this[int column]
    {
        get
        {
            var field = column < Count ? _reader[column] : default;
            if (field.IsEmpty) return default;
            if (dialect.HasQuotes && field.Trim(' ') is ['"', ..] quoted)
                return new Cell(dialect.QuotesStrings ? CellKind.String : CellKind.Quoted, Unquote(quoted));
            return new Cell(dialect.QuotesStrings ? CellKind.Literal : CellKind.Unquoted, field);
        }
    }

    /// <summary>Moves to the next row, whatever it holds: a title, the header or nothing.</summary>
    public bool ReadAny()
    {
        if (!_reader.MoveNext()) return false;
        var row = _reader.Record;
        Line += Lines;
        Lines = row.ContainsAny('\n', '\r') ? 1 + row.Count('\n') + row.Count('\r') - row.Count("\r\n") : 1;
        return true;
    }

    /// <inheritdoc/>
    public bool Read()
    {
        while (ReadAny())
        {
            // The quotes of a title or a header matter only if they may have taken rows.
            if (Line >= dialect.FirstLine || Lines > 1) CheckQuotes();
            if (Line < dialect.FirstLine) continue;
            if (IsSkipped() || IsTrailer()) continue;
            _isShort = Count < _namedColumns;
            if (_isShort) CountShortRow();
            return true;
        }

        return false;
    }

    /// <summary>Reports the rows that were skipped or padded so far.</summary>
    public void Report(ReadReport report)
    {
        if (_emptyRows > 0)
        {
            var advice = dialect.KeepsEmptyRows ? "" : " To keep rows of nulls, use --keep empty-rows.";
            report.Add($"Skipped {ReadReport.Plural(_emptyRows, dialect.KeepsEmptyRows ? "blank line" : "empty row")}.{advice}");
        }

        if (_trailerLines > 0) report.Add($"Skipped {ReadReport.Plural(_trailerLines, "trailer line")}.");
        if (_fences > 0) report.Add($"Skipped {ReadReport.Plural(_fences, "line")} with only a Markdown fence.");
        if (_shortRows > 0) report.Add($"Filled {ReadReport.Plural(_shortRows, "row")} with nulls, for lack of values at the end.");
        var kind = _isShort && _shortRows == 1 ? ReadDefectKind.TruncatedRow : ReadDefectKind.ShortRows;
        if (_shortRows > 0 && !dialect.QuotesStrings) report.Add(new ReadDefect(kind, _missingValues));
    }

    /// <inheritdoc/>
    public void Dispose() => _reader.Dispose();

    private void CheckQuotes()
    {
        if (_reader.Error == QuoteError.None) return;
        throw new QuotingException(_reader.Error == QuoteError.Unterminated
            ? $"Unterminated quote in line {Line}. Escape a quote inside a value by doubling it. {UnquotedAdvice}"
            : $"A value in line {Line} begins with a quote, but no quote closes the value at its end. {QuoteAdvice} {UnquotedAdvice}");
    }

    private bool IsTrailer()
    {
        if (_trailer is null) return false;
        if (_trailer.Matches(FirstValue))
        {
            if (_trailerLines++ == 0) _trailerStart = Line;
            return true;
        }

        if (_trailerLines == 0) return false;
        if (FirstValue.IsEmpty) return true;
        throw new FormatException($"Line {Line} follows the trailer in line {_trailerStart}. "
            + $"Correct the file, or if line {Line} is no row either, {TrailerLines.Advise(dialect, [FirstValue.ToString()])}");
    }

    // Where quotes enclose nothing, such a row may be a piece of a quoted value with a line break.
    private void CountShortRow()
    {
        if (!dialect.HasQuotes && _reader.Record.Contains('"'))
            throw new FormatException($"Line {Line} has a quote and too few values, and the file's quoting is inconsistent. {QuoteAdvice}");
        _shortRows++;
        _missingValues += _namedColumns - Count;
    }

    private bool IsSkipped()
    {
        var values = 0;
        var hasFence = false;
        for (var i = 0; i < Count && values < 2; i++)
        {
            var field = dialect.KeepsSpaces ? _reader[i] : _reader[i].Trim();
            // In a workbook, formulas leave empty strings in the rows below a table.
            if (field.IsEmpty || (dialect.QuotesStrings && field is "\"\"")) continue;
            values++;
            hasFence |= field is "```";
        }

        if (values == 1 && hasFence)
        {
            _fences++;
            return true;
        }

        // Without a separator, a blank line is a row only of a table with one column.
        var isKept = dialect.KeepsEmptyRows && (Count > 1 || dialect.Names.Count == 1);
        if (values > 0 || isKept) return false;
        _emptyRows++;
        return true;
    }

    // Quotes that do not enclose the whole field, as in "Nice" she said, are a part of it.
    private ReadOnlySpan<char> Unquote(ReadOnlySpan<char> field)
    {
        if (field is ['"', .. var inner, '"'] && !inner.Contains('"')) return inner;
        if (_unescaped.Length < field.Length) _unescaped = new char[field.Length * 2];
        var length = 0;
        for (var i = 1; i < field.Length; i++)
        {
            if (field[i] != '"') _unescaped[length++] = field[i];
            else if (i + 1 < field.Length && field[i + 1] == '"') _unescaped[length++] = field[i++];
            else return i + 1 == field.Length ? _unescaped.AsSpan(0, length) : field;
        }

        return field;
    }
}
