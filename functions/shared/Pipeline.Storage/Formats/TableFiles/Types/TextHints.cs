using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>
/// Finds columns that may not be what people expect of them: strings that are nearly numbers or dates, and numbers that may be dates.
/// </summary>
internal static partial class TextHints
{
    private const int SampleRows = 100;
    private const int MaxHints = 3;

    /// <summary>Reports such columns.</summary>
    /// <param name="reader">The file, at its start.</param>
    /// <param name="columns">Its columns.</param>
    /// <param name="seen">What the cells of each column can be, by its position in the file.</param>
    /// <param name="hasHeader">Whether a line was taken for the header, so that the next one may belong to it.</param>
    /// <param name="report">The report.</param>
    /// <exception cref="FormatException">The first row may belong to the header.</exception>
    public static void Report(
        ICellReader reader, IReadOnlyList<CellColumn> columns, IReadOnlyList<TextColumn> seen, bool hasHeader, ReadReport report)
    {
        var inferred = columns.Where(c => !c.IsStrict || c.Wanted is { Source: TypeSource.Sample, Type: "VARCHAR" })
            .Where(c => c.Form.Type is TextType.Text or TextType.Whole or TextType.Number).ToList();
        if (inferred.Count == 0) return;
        var rows = Sample(reader, seen.Count);
        if (hasHeader) RejectRowBelowNames(inferred.FindAll(column => column.Form.Type == TextType.Text), rows);
        var hints = inferred.Select(column =>
        {
            var values = rows.Select(row => row[column.Index]).Where(value => !TextValues.IsNothing(value)).ToList();
            return column.Form.Type == TextType.Text ? OddValue(column, values, seen[column.Index]) : SerialDate(column, values);
        }).OfType<Hint>().Take(MaxHints + 1).ToList();
        foreach (var hint in hints.Take(MaxHints)) report.Add(hint.Text, hint.WithValues);
        if (hints.Count > MaxHints) report.Add("More columns have similar issues.");
    }

    private static List<SampleRow> Sample(ICellReader reader, int width)
    {
        var rows = new List<SampleRow>();
        while (rows.Count < SampleRows && reader.Read())
        {
            var cells = new string[width];
            for (var i = 0; i < width; i++) cells[i] = reader[i].Text.Trim().ToString();
            rows.Add(new SampleRow((int)reader.Line, 1, cells));
        }

        return rows;
    }

    // It may hold units, or more names, and would count as a row.
    private static void RejectRowBelowNames(List<CellColumn> strings, List<SampleRow> rows)
    {
        if (rows.Count < 3 || rows[0].Cells.Any(TextValues.IsValue)) return;
        var changed = strings.FindAll(column => rows[0][column.Index].Length > 0 && AreValues(rows.Skip(1).Select(r => r[column.Index])));
        if (changed.Count == 0) return;
        var names = string.Join(", ", changed.Take(3).Select(column => column.Name)) + (changed.Count > 3 ? ", …" : "");
        throw new FormatException($"Line {rows[0].Line} has text above the numbers or dates of {names}. If it contains units, delete it. "
            + $"If it contains the column names, use --header {rows[0].Line}. If it is an ordinary row, use --types "
            + $"{string.Join(',', changed.Select(column => $"{column.Name}=VARCHAR"))}.");

        static bool AreValues(IEnumerable<string> cells) =>
            cells.Where(cell => cell.Length > 0).ToList() is { Count: > 1 } values && values.TrueForAll(TextValues.IsValue);
    }

    private static Hint? OddValue(CellColumn column, List<string> values, TextColumn cells)
    {
        if (values.Count < 2) return null;
        var cause = $"Column '{column.Name}' is read as text because";
        var advice = cells.UnreadAmounts.Count > 0 ? cells.Style.Advise(cells.UnreadAmounts) : null;
        if (UnitOf(values[0]) is { Length: > 0 } unit && values.TrueForAll(value => UnitOf(value) == unit))
        {
            return new Hint($"{cause} its numbers have a unit.",
                $"{cause} its numbers include '{unit}'. {advice ?? "Remove that to read them as numbers."}");
        }

        var fitting = values.Count(TextValues.IsValue);
        if (fitting * 2 <= values.Count) return null;
        var odd = fitting == values.Count ? cells.Odd : values.Find(value => !TextValues.IsValue(value));
        // Codes such as 01067 are read as strings on purpose.
        if (odd is null || (odd[0] == '0' && odd.All(char.IsAsciiDigit))) return null;
        const string Rest = "is not a number or date like the other values. Correct it, or skip it with try_cast in the query.";
        return new Hint($"{cause} a value {Rest}", $"{cause} '{odd}' {Rest} {advice}".TrimEnd());
    }

    private static Hint? SerialDate(CellColumn column, List<string> values)
    {
        if (values.Count == 0 || !DateName().IsMatch(column.Name)) return null;
        // From 1954 to 2119.
        if (!values.TrueForAll(v => TextValues.TryNumber(v, column.Form.Mark, out var days) && days is > 20_000 and < 80_000)) return null;
        _ = TextValues.TryNumber(values[0], column.Form.Mark, out var first);
        var date = DateTime.FromOADate(first).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        var advice = $"use --types {column.Name}={(column.Form.Type == TextType.Whole ? "DATE" : "TIMESTAMP")} (over HTTP: types=…).";
        return new Hint($"Column '{column.Name}' is numeric. If it has Excel serial dates, {advice}",
            $"Column '{column.Name}' is numeric. If {values[0]} is the Excel serial date {date}, {advice}");
    }

    private static string? UnitOf(string value) => Number().Match(value) is { Success: true } match
        ? match.Groups["before"].Value.Trim() + match.Groups["after"].Value.Trim() : null;

    [GeneratedRegex(@"^(?:[+\-]?(?<before>\p{Sc}|[A-Z]{3}) ?)?[+\-]?\d[\d.,' \u00A0\u202F]*(?<after>(?<=\d)\s?(?:%|\p{Sc}|\p{L}{1,5}[²³]?(?:/\p{L}{1,3})?))?$")]
    private static partial Regex Number();

    [GeneratedRegex(@"(^|[^a-z])(date|day|time|at|on|datum|tag|zeit|fecha|dia|jour|data|giorno|дата)([^a-z]|$)|(date|datum|time)$|日|时间|時間", RegexOptions.IgnoreCase)]
    private static partial Regex DateName();

    private sealed record Hint(string Text, string WithValues);
}
