using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>Finds columns that may not be what people expect of them: texts that are nearly numbers or dates, and numbers that may be dates.</summary>
internal static partial class TextHints
{
    private const int SampleRows = 100;
    private const int Most = 3;

    /// <summary>What to say of the columns; null where nothing is odd.</summary>
    /// <param name="file">The file.</param>
    /// <param name="encoding">Its encoding.</param>
    /// <param name="layout">How it was read.</param>
    public static string? Find(string file, Encoding encoding, TextLayout layout)
    {
        string?[] hints = [Escapes(layout.Dialect), ShortYears(layout), ColumnTypes(file, encoding, layout)];
        return hints.Any(hint => hint is not null) ? string.Join(' ', hints.OfType<string>()) : null;
    }

    private static string? Escapes(TextDialect dialect) => dialect.Escape switch
    {
        QuoteEscape.Backslash => """The file uses backslash escapes: in quoted values, \" is read as " and \\ as \.""",
        QuoteEscape.Inconsistent => """Quoted values contain \", but the file's quoting is inconsistent, so backslashes are kept. """
            + "Check these values, or save the file with quotes escaped by doubling.",
        _ => null,
    };

    private static string? ShortYears(TextLayout layout)
    {
        var dates = layout.Columns.Where(c => c is { ShortYear: not null, Form.Type: TextType.Day or TextType.Time or TextType.Moment });
        if (dates.ToList() is not [var first, ..] columns) return null;
        _ = TextValues.TryMoment(first.ShortYear, first.Form.Order, out var date, out _, out _);
        var names = string.Join(", ", columns.Select(c => $"'{c.Name}'"));
        return $"Two-digit years in {names} are read as {TextValues.FirstShortYear} to {TextValues.FirstShortYear + 99}: "
            + $"'{first.ShortYear}' becomes {date.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture)}. "
            + $"If that is wrong, save four-digit years, or keep the strings with --types {first.Name}=VARCHAR (over HTTP: types=…).";
    }

    private static string? ColumnTypes(string file, Encoding encoding, TextLayout layout)
    {
        var columns = layout.Columns.Where(c => c.Form.Cast is null && c.Form.Type is TextType.Text or TextType.Whole or TextType.Number).ToList();
        if (columns.Count == 0) return null;
        var rows = Sample(file, encoding, layout);
        var texts = columns.Where(c => c.Form.Type == TextType.Text).ToList();
        if (layout.Dialect.HeaderLine > 0 && RowBelowNames(texts, rows) is { } below) return below;
        var hints = columns.Select(c => (c, Values: rows.Select(r => Cell(r, c.Index)).Where(v => !TextValues.IsNothing(v)).ToList()))
            .Select(x => x.c.Form.Type == TextType.Text ? OddValue(x.c, x.Values) : SerialDate(x.c, x.Values)).OfType<string>().Take(Most + 1).ToList();
        return hints.Count == 0 ? null
            : string.Join(" ", hints.Count > Most ? [.. hints.Take(Most), "More columns have similar issues."] : hints);
    }

    private static List<(int Line, string[] Cells)> Sample(string file, Encoding encoding, TextLayout layout)
    {
        using var reader = layout.Dialect.Open(TextEncodings.Read(file, encoding));
        var rows = new List<(int Line, string[] Cells)>();
        while (rows.Count < SampleRows && reader.MoveNext())
        {
            var row = reader.Current;
            if (TextDialect.LineOf(row) < layout.Dialect.FirstLine) continue;
            var cells = new string[row.ColCount];
            for (var i = 0; i < cells.Length; i++) cells[i] = row[i].Span.Trim().ToString();
            if (cells.Any(c => c.Length > 0)) rows.Add((TextDialect.LineOf(row), cells));
        }

        return rows;
    }

    // It may hold units, or more names.
    private static string? RowBelowNames(List<TextLayout.Column> texts, List<(int Line, string[] Cells)> rows)
    {
        if (rows.Count < 3 || rows[0].Cells.Any(TextValues.IsValue)) return null;
        var changed = texts.Where(c => Cell(rows[0], c.Index) is { Length: > 0 } && rows.Skip(1).Select(r => Cell(r, c.Index)).Where(v => v.Length > 0).ToList() is { Count: > 1 } below && below.TrueForAll(TextValues.IsValue)).ToList();
        if (changed.Count == 0) return null;
        var names = string.Join(", ", changed.Take(3).Select(c => c.Name)) + (changed.Count > 3 ? ", …" : "");
        return $"Line {rows[0].Line} causes {names} to be read as text: it has '{Cell(rows[0], changed[0].Index)}' above numbers or dates. If it contains units, delete it. If it contains the column names, use --header {rows[0].Line}.";
    }

    private static string? OddValue(TextLayout.Column column, List<string> values)
    {
        if (values.Count < 2) return null;
        var number = Number().Match(values[0]);
        if (number.Success && Beside(number).Length > 0 && values.TrueForAll(v => Number().Match(v) is { Success: true } other && Beside(other) == Beside(number)))
            return $"Column '{column.Name}' is read as text because its numbers include '{Beside(number)}'. Remove that to read them as numbers.";
        var odd = values.Count(TextValues.IsValue) is var fits && fits == values.Count ? column.Odd : fits * 2 > values.Count ? values.Find(v => !TextValues.IsValue(v)) : null;
        // Codes such as 01067 are read as strings on purpose.
        return odd is null || (odd[0] == '0' && odd.All(char.IsAsciiDigit)) ? null : $"Column '{column.Name}' is read as text because '{odd}' is not a number or date like the "
            + "other values. Correct it, or skip it with try_cast in the query.";
    }

    private static string? SerialDate(TextLayout.Column column, List<string> values)
    {
        if (values.Count == 0 || !DateName().IsMatch(column.Name)) return null;
        var mark = column.Form.Mark == DecimalMark.Comma ? ',' : '.';
        // From 1954 to 2119.
        if (!values.TrueForAll(v => TextValues.TryNumber(v, mark, out _, out var days) && days is > 20_000 and < 80_000)) return null;
        _ = TextValues.TryNumber(values[0], mark, out var whole, out var first);
        var date = new DateTime(1899, 12, 30).AddDays(first);
        return $"Column '{column.Name}' is numeric. If {values[0]} is the Excel serial date {date.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture)}, use --types {column.Name}={(whole is null ? "TIMESTAMP" : "DATE")} (over HTTP: types=…).";
    }

    private static string Beside(Match match) => match.Groups["before"].Value.Trim() + match.Groups["after"].Value.Trim();

    private static string Cell((int Line, string[] Cells) row, int index) => index < row.Cells.Length ? row.Cells[index] : "";

    [GeneratedRegex(@"^(?:[+\-]?(?<before>\p{Sc}|[A-Z]{3}) ?)?[+\-]?\d[\d.,' \u00A0\u202F]*(?<after>(?<=\d)\s?(?:%|\p{Sc}|\p{L}{1,5}[²³]?(?:/\p{L}{1,3})?))?$")]
    private static partial Regex Number();

    [GeneratedRegex(@"(^|[^a-z])(date|day|time|at|on|datum|tag|zeit|fecha|dia|jour|data|giorno|дата)([^a-z]|$)|(date|datum|time)$|日|时间|時間", RegexOptions.IgnoreCase)]
    private static partial Regex DateName();
}
