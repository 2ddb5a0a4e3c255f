using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// The option <c>trailer</c>, which skips lines below a table, such as a total or END OF FILE. The option names the lines by their first
/// values, because skipping a number of lines would lose the last row of a file without a trailer.
/// </summary>
internal sealed partial class TrailerLines(string? option)
{
    private const int MaxLines = 5;

    private readonly string[] _patterns = Split(option);

    /// <summary>Checks the option, and returns it.</summary>
    /// <exception cref="FormatException">A pattern would match any row.</exception>
    public static string CheckPatterns(string option) =>
        Split(option) is { Length: > 0 } patterns && patterns.All(pattern => pattern.AsSpan().ContainsAnyExcept("*? ")) ? option
            : throw new FormatException("For trailer, use the first value of each line, such as END or Total*, separated by commas.");

    /// <summary>Rejects a file whose last lines have words in a column of numbers or dates, and names the option that skips them.</summary>
    /// <param name="open">Opens the file at its start.</param>
    /// <param name="layout">How the file is written.</param>
    /// <param name="seen">What the cells of each column can be.</param>
    /// <param name="context">The options and the known types.</param>
    /// <exception cref="FormatException">The file seems to have a trailer.</exception>
    public static void RejectUndeclared(Func<TextReader> open, TextLayout layout, IReadOnlyList<TextColumn> seen, ReadContext context)
    {
        var spoiled = layout.Columns.Where(column => seen[column.Index].FirstWord is not null && NeedsValues(column, context)).ToList();
        if (spoiled.Count == 0) return;
        var trailer = LastRows(open(), layout.Dialect).SkipWhile(row => !spoiled.Exists(c => row[c.Index] == seen[c.Index].FirstWord))
            .ToList();
        if (trailer.Count == 0 || !trailer.TrueForAll(row => LooksLikeTrailer(row, layout.Columns.Count))) return;
        var values = trailer.ConvertAll(FirstValue);
        throw new FormatException($"Line {trailer[0].Line} begins with '{values[0]}', and is not a row of the table. "
            + $"Correct the line, or if it is a trailer, {Advise(layout.Dialect, values)}");
    }

    /// <summary>The end of a sentence that names the option for skipping lines with some first values too.</summary>
    public static string Advise(TextDialect dialect, IEnumerable<string> firstValues)
    {
        var patterns = Split(dialect.Trailer).Union(firstValues.Select(value => VariablePart().Replace(value, "*")));
        return $"use --trailer '{string.Join(", ", patterns)}'.";
    }

    /// <summary>The sentence that names the option for a line and the rest of the file; empty if that rest is too long for a trailer.</summary>
    /// <param name="next">The row after that line.</param>
    /// <param name="dialect">How the file is written.</param>
    /// <param name="firstValue">The line's first value.</param>
    public static string AdviseIfLast(TextCells next, TextDialect dialect, string firstValue)
    {
        List<string> values = [firstValue];
        do values.Add(next.FirstValue.ToString());
        while (values.Count <= MaxLines && next.Read());
        return values.Count > MaxLines || values.Exists(TextValues.IsValue) ? "" : $" If that line begins a trailer, {Advise(dialect, values)}";
    }

    /// <summary>The first value of a row; empty if the row has none.</summary>
    public static string FirstValue(SampleRow row) => Array.Find(row.Cells, cell => cell.Length > 0) ?? "";

    /// <summary>Whether a line with a first value belongs to the trailer.</summary>
    public bool Matches(ReadOnlySpan<char> firstValue)
    {
        foreach (var pattern in _patterns)
        {
            if (FileSystemName.MatchesSimpleExpression(pattern, firstValue)) return true;
        }

        return false;
    }

    private static string[] Split(string? option) =>
        option?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static bool NeedsValues(CellColumn column, ReadContext context) => context.Known.TypeOf(column.Name) is { } known
        && DuckDbType.Parse(known.Type) is { IsNumber: true } or { IsDateOrTimestamp: true };

    private static bool LooksLikeTrailer(SampleRow row, int width)
    {
        var first = FirstValue(row);
        var isSparse = row.Cells.Length < width || row.Cells.Count(cell => cell.Length > 0) * 2 <= width;
        var hasLabel = first.Any(char.IsLetter) || !first.Any(char.IsDigit);
        return TextValues.IsTotal(first) || (isSparse && hasLabel && !TextValues.IsValue(first));
    }

    private static Queue<SampleRow> LastRows(TextReader text, TextDialect dialect)
    {
        var rows = new Queue<SampleRow>();
        using var reader = new TextCells(text, dialect);
        while (reader.Read())
        {
            rows.Enqueue(SampleRow.Copy(reader));
            if (rows.Count > MaxLines) rows.Dequeue();
        }

        return rows;
    }

    // Counts and dates differ from file to file, and the other characters cannot stand in a pattern.
    [GeneratedRegex(@"[0-9,'\\](?:.*[0-9,'\\])?")]
    private static partial Regex VariablePart();
}
