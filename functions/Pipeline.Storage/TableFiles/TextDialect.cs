using System.Globalization;
using System.Text;
using nietras.SeparatedValues;

namespace Pipeline.Storage;

/// <summary>How a text file separates its values, and where its table begins: there may be a title and blank rows above it.</summary>
/// <param name="Separator">What is between two values.</param>
/// <param name="HasQuotes">Whether quotes enclose values; otherwise they are characters like others, such as inches.</param>
/// <param name="FirstLine">The line of the first row of values.</param>
/// <param name="Names">The columns' names; null where the file has none.</param>
internal sealed record TextDialect(char Separator, bool HasQuotes, int FirstLine, IReadOnlyList<string?> Names)
{
    /// <summary>The line with the names; 0 where there is none.</summary>
    public int HeaderLine { get; init; }

    /// <summary>How quotes inside quoted values are escaped.</summary>
    public QuoteEscape Escape { get; init; }

    private const int SampleCharacters = 1 << 18;
    private const int SampleRows = 300;

    // Commas and points are in numbers and sentences, too, so that the rarer characters are asked first.
    private static readonly char[] s_separators = [';', '\t', '|', ','];
    private static readonly bool[] s_withAndWithout = [true, false];

    /// <summary>Detects the dialect of a file: its escapes from all of it, the rest from its beginning.</summary>
    /// <exception cref="FormatException">It has no rows.</exception>
    public static TextDialect Read(string file, Encoding encoding, TextOptions options, CancellationToken ct)
    {
        var escape = BackslashEscapes.Detect(file, encoding, options.Separator is { } only ? [only] : s_separators, ct);
        using var text = Standard(TextEncodings.Read(file, encoding), escape);
        return Read(text, options, escape == QuoteEscape.Backslash ? [true] : s_withAndWithout) with { Escape = escape };
    }

    /// <summary>Looks at the beginning of a file.</summary>
    /// <param name="text">The file.</param>
    /// <param name="options">What is known of it.</param>
    /// <exception cref="FormatException">It has no rows.</exception>
    public static TextDialect Read(TextReader text, TextOptions options) => Read(text, options, s_withAndWithout);

    private static TextDialect Read(TextReader text, TextOptions options, bool[] quoting)
    {
        var buffer = new char[SampleCharacters];
        var sample = new string(buffer, 0, text.ReadBlock(buffer));
        if (sample.Length == buffer.Length) sample = sample[..(sample.LastIndexOf('\n') + 1)];
        // Spreadsheets write and read such a line.
        var told = sample.TrimStart('"') is ['s', 'e', 'p', '=', var named, ..] ? named : (char?)null;
        if ((options.Separator ?? told) is '"' or '#' or > '~' or (< '\u001F' and not '\t'))
            throw new FormatException("Its separator is not supported. Use a tab, or a printable ASCII character other than \" and #.");
        var ways = from quotes in quoting
                   from s in (options.Separator ?? told) is { } only ? [only] : s_separators
                   select (Separator: s, HasQuotes: quotes, Rows: Rows(sample, s, quotes, begin: told is null ? 1 : 2));
        var (chosen, hasQuotes, rows) = ways.MaxBy(way => Regularity(way.Rows));
        if (rows.Count == 0) throw new FormatException("It has no rows.");
        var width = Width(rows);
        if (options.Header is { } header) return Read(rows, header, chosen, hasQuotes, width);
        var top = rows.FindIndex(r => r.Cells.Count(c => c.Length > 0) >= Math.Max(Math.Min(2, width), (width + 1) / 2));
        var (first, below) = (rows[Math.Max(0, top)], rows.Skip(Math.Max(0, top) + 1).ToList());
        return HasNames(first.Cells, below)
            ? new TextDialect(chosen, hasQuotes, below.Count > 0 ? below[0].Line : int.MaxValue, [.. first.Cells.Select(Name)]) { HeaderLine = first.Line }
            : new TextDialect(chosen, hasQuotes, first.Line, new string?[width]);
    }

    private static TextDialect Read(List<(int Line, string[] Cells)> rows, int header, char separator, bool hasQuotes, int width)
    {
        if (header == 0) return new TextDialect(separator, hasQuotes, rows[0].Line, new string?[width]);
        var at = rows.FindIndex(r => r.Line == header);
        if (at < 0) throw new FormatException($"Line {header} has no values to use as column names.");
        return new TextDialect(separator, hasQuotes, at + 1 < rows.Count ? rows[at + 1].Line : int.MaxValue, [.. rows[at].Cells.Select(Name)]) { HeaderLine = header };
    }

    /// <summary>Opens a reader of rows.</summary>
    public SepReader Open(TextReader text) => Open(Standard(text, Escape), Separator, HasQuotes);

    /// <summary>The line that a row begins in.</summary>
    public static int LineOf(SepReader.Row row) => Math.Min(row.LineNumberFrom, row.LineNumberToExcl - 1);

    private static TextReader Standard(TextReader text, QuoteEscape escape) =>
        escape == QuoteEscape.Backslash ? BackslashEscapes.Translate(text) : text;

    private static SepReader Open(TextReader text, char separator, bool hasQuotes) =>
        Sep.New(separator).Reader(o => o with { HasHeader = false, Unescape = hasQuotes, DisableQuotesParsing = !hasQuotes, Trim = SepTrim.Outer, DisableColCountCheck = true }).From(text);

    private static List<(int Line, string[] Cells)> Rows(string sample, char separator, bool hasQuotes, int begin)
    {
        var rows = new List<(int, string[])>();
        using var reader = Open(new StringReader(sample), separator, hasQuotes);
        while (rows.Count < SampleRows && reader.MoveNext())
        {
            var row = reader.Current;
            var cells = new string[row.ColCount];
            for (var i = 0; i < cells.Length; i++) cells[i] = row[i].Span.Trim().ToString();
            if (LineOf(row) >= begin && cells.Any(c => c.Length > 0)) rows.Add((LineOf(row), cells));
        }

        return rows;
    }

    private static int Width(List<(int Line, string[] Cells)> rows) => rows.CountBy(r => r.Cells.Length).MaxBy(c => (c.Value, c.Key)).Key;

    // How many of the rows have as many values as most have, where these are more than one.
    private static double Regularity(List<(int Line, string[] Cells)> rows) =>
        rows.Count == 0 || Width(rows) is var width && width == 1 ? 0 : rows.Count(r => r.Cells.Length == Width(rows)) / (double)rows.Count;

    // Names are words. Where some are numbers, such as years, the rows below differ from them.
    private static bool HasNames(string[] first, List<(int Line, string[] Cells)> below)
    {
        var values = first.Index().Where(c => TextValues.IsValue(c.Item) || TextValues.TryTruth(c.Item, out _)).ToList();
        return values.Count == 0 || (values.Count < first.Length && values.TrueForAll(c => IsYear(c.Item) && below.Exists(r => c.Index < r.Cells.Length && !IsYear(r.Cells[c.Index]))));
    }

    private static bool IsYear(string cell) => int.TryParse(cell, NumberStyles.None, CultureInfo.InvariantCulture, out var year) && year is >= 1800 and < 2200;

    private static string? Name(string cell) => cell.Length == 0 ? null
        : string.Join(' ', CsvFormulas.Unescape(cell).ToString().Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
}
