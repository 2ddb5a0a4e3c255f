using System.Text;
using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>How a text file separates its values, and where its table begins: there may be a title and blank rows above it.</summary>
/// <param name="Separator">What is between two values.</param>
/// <param name="HasQuotes">Whether quotes enclose values; otherwise a quote is a character even at the start of a value.</param>
/// <param name="FirstLine">The line of the first row of values.</param>
/// <param name="Names">The columns' names as they were written; null where the file has none.</param>
internal sealed record TextDialect(char Separator, bool HasQuotes, int FirstLine, IReadOnlyList<string?> Names)
{
    /// <summary>The separator of a file with one column: a control character, which splits no value.</summary>
    public const char NoSeparator = '\u001F';

    private const int SampleCharacters = 1 << 18;
    private const int SampleRows = 300;

    // Commas and points are in numbers and sentences, too, so that the rarer characters are asked first.
    private static readonly char[] s_separators = [';', '\t', '|', ','];

    /// <summary>The line with the names; 0 where there is none.</summary>
    public int HeaderLine { get; init; }

    /// <summary>How quotes inside quoted values are escaped.</summary>
    public QuoteEscape Escape { get; init; }

    /// <summary>Whether exactly the strings are quoted, as in the text that is made of a workbook.</summary>
    public bool QuotesStrings { get; init; }

    /// <summary>Whether a row without values is a row of nulls.</summary>
    public bool KeepsEmptyRows { get; init; }

    /// <summary>Whether spaces alone are a value.</summary>
    public bool KeepsSpaces { get; init; }

    /// <summary>Whether a row that looks like a total is a row.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepsTotals { get; init; }

    /// <summary>Whether a last row that is cut off is a row.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepsCutRow { get; init; }

    /// <summary>Whether two backslashes in a quoted value may stand for one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayEscapeBackslashes { get; init; }

    /// <summary>The option that names the <see cref="TrailerLines"/>; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Trailer { get; init; }

    /// <summary>Detects the dialect of a file: its escapes from all of it, the rest from its beginning.</summary>
    /// <exception cref="FormatException">It has no rows.</exception>
    public static TextDialect Read(string file, Encoding encoding, ReadContext context, CancellationToken ct)
    {
        var separators = context.Options.Separator is { } only ? [only] : s_separators;
        var escape = BackslashEscapes.Detect(file, encoding, context, separators, ct);
        if (context.Options.HasEscapes is null) BackslashEscapes.Report(escape, context.Report);
        var raw = TextEncodings.Read(file, encoding);
        using var text = escape == QuoteEscape.Backslash ? BackslashEscapes.Translate(raw) : raw;
        return Read(text, context, mayLackQuotes: escape != QuoteEscape.Backslash) with { Escape = escape };
    }

    /// <summary>Detects the dialect from the beginning of a file.</summary>
    /// <exception cref="FormatException">It has no rows.</exception>
    public static TextDialect Read(TextReader text, ReadContext context, bool mayLackQuotes = true)
    {
        var buffer = new char[SampleCharacters];
        var sample = new string(buffer, 0, text.ReadBlock(buffer));
        if (sample.Length == buffer.Length)
        {
            sample = sample.AsSpan().LastIndexOfAny('\n', '\r') is >= 0 and var end ? sample[..(end + 1)]
                : throw new FormatException(
                    $"Its first line has more than {SampleCharacters:N0} characters. Save it as a table with one row on each line.");
        }

        // Spreadsheets write and read such a line.
        var named = sample.TrimStart('"') is ['s', 'e', 'p', '=', var character, ..] ? character : (char?)null;
        var given = context.Options.Separator ?? named;
        if (given is '"' or '#' or > '~' or (< NoSeparator and not '\t'))
            throw new FormatException("Its separator is not supported. Use a tab, or a printable ASCII character other than \" and #.");

        var firstLine = named is null ? 1 : 2;
        var (quoting, trailer) = (mayLackQuotes ? context.Options.HasQuotes : true, new TrailerLines(context.Options.Trailer));
        var candidates = from hasQuotes in quoting is { } known ? [known] : (bool[])[true, false]
                         from separator in given is { } only ? [only] : s_separators
                         select Split(sample, separator, hasQuotes, firstLine, trailer);
        var best = candidates.MaxBy(candidate => candidate.Regularity)!;
        if (best.Rows.Count == 0) throw new FormatException("It has no rows.");
        if (given is null && HasOneColumn(sample, best, context)) best = Split(sample, NoSeparator, quoting ?? true, firstLine, trailer);
        if (!best.HasQuotes && quoting is null) UnquotedFiles.Report(context.Report);
        return TextHeader.Find(best, firstLine, context) with
        {
            KeepsEmptyRows = context.Options.Keep.HasFlag(KeepOptions.EmptyRows),
            KeepsSpaces = context.Options.Keep.HasFlag(KeepOptions.Spaces),
            KeepsTotals = context.Options.Keep.HasFlag(KeepOptions.Totals),
            KeepsCutRow = context.Options.Keep.HasFlag(KeepOptions.Incomplete),
            MayEscapeBackslashes = BackslashEscapes.AreLikely(context),
            Trailer = context.Options.Trailer,
        };
    }

    private static bool HasOneColumn(string sample, TextSample best, ReadContext context)
    {
        // Quotes hide the separator.
        var quoted = best.HasQuotes || context.Options.HasQuotes == false ? best
            : Split(sample, best.Separator, hasQuotes: true, firstLine: 1, new TrailerLines(context.Options.Trailer));
        if (best.Width == 1 || quoted.Rows.TrueForAll(row => row.Cells.Length == 1)) return true;
        if (context.Options.Header is not (null or 1) || !TextHeader.IsNameAboveValues(best)) return false;
        var separator = best.Separator == '\t' ? "tab" : $"'{best.Separator}'";
        context.Report.Add(ReadChoice.OfSeparator(NoSeparator, LayoutBasis.Guess),
            $"The file is read as one column, as its first line has no {separator}. If that line is a title, use --separator {separator}.");
        return true;
    }

    private static TextSample Split(string sample, char separator, bool hasQuotes, int firstLine, TrailerLines trailer)
    {
        var rows = new List<SampleRow>();
        using var reader = new TextCells(new StringReader(sample), new TextDialect(separator, hasQuotes, 1, []));
        while (rows.Count < SampleRows && reader.ReadAny())
        {
            var row = SampleRow.Copy(reader);
            if (row.Line >= firstLine && row.Cells.Any(cell => cell.Length > 0)) rows.Add(row);
        }

        while (rows.Count > 1 && trailer.Matches(TrailerLines.FirstValue(rows[^1]))) rows.RemoveAt(rows.Count - 1);
        return new TextSample(separator, hasQuotes, rows);
    }
}

/// <summary>The first rows of a file that have values, split in one way.</summary>
internal sealed record TextSample(char Separator, bool HasQuotes, List<SampleRow> Rows)
{
    /// <summary>The most common number of cells in a row.</summary>
    public int Width { get; } = Rows.CountBy(row => row.Cells.Length).DefaultIfEmpty().MaxBy(count => (count.Value, count.Key)).Key;

    /// <summary>The share of rows with that number; 0 if it is one.</summary>
    public double Regularity => Width <= 1 ? 0 : Rows.Count(row => row.Cells.Length == Width) / (double)Rows.Count;
}

/// <summary>A row of a sample.</summary>
/// <param name="Line">The line in which it begins.</param>
/// <param name="Lines">The number of lines that it spans.</param>
/// <param name="Cells">Its cells, trimmed.</param>
internal sealed record SampleRow(int Line, int Lines, string[] Cells)
{
    /// <summary>A cell; empty beyond the row's end.</summary>
    public string this[int column] => column < Cells.Length ? Cells[column] : "";

    /// <summary>Copies a reader's current row.</summary>
    public static SampleRow Copy(TextCells reader)
    {
        var cells = new string[reader.Count];
        for (var i = 0; i < cells.Length; i++) cells[i] = reader[i].Text.Trim().ToString();
        return new SampleRow((int)reader.Line, reader.Lines, cells);
    }
}
