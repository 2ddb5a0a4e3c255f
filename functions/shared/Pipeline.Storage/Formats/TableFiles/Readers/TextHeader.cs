using System.Globalization;

namespace Pipeline.Storage;

/// <summary>Finds the line of a text file that has the column names, and reports every guess but the usual one: words in line 1.</summary>
internal static class TextHeader
{
    /// <summary>Locates the table in the first rows of a file.</summary>
    /// <param name="sample">The rows; at least one.</param>
    /// <param name="firstLine">The first line that can belong to the table.</param>
    /// <param name="context">The options and the report.</param>
    /// <exception cref="FormatException">The line that the options name is empty, or it is unclear where the table begins.</exception>
    public static TextDialect Find(TextSample sample, int firstLine, ReadContext context)
    {
        if (context.Options.Header is 0) return WithoutHeader(sample, firstLine);
        if (context.Options.Header is { } line)
        {
            return WithHeader(sample, sample.Rows.Find(row => row.Line == line)
                ?? throw new FormatException($"Line {line} has no values to use as column names."));
        }

        var top = FindTop(sample);
        var first = sample.Rows[top];
        var below = sample.Rows[(top + 1)..];
        var names = first.Cells.Select(ColumnAliases.Parse(context.Options.Aliases).NameOf);
        var isEvident = !first.Cells.Any(IsValue) || names.All(context.Known.Contains);
        var isHeader = isEvident || HasNamesThatLookLikeValues(first, below);
        var guess = ReadChoice.OfHeader(isHeader ? first.Line : 0, LayoutBasis.Guess);
        if (!isHeader && sample.Rows[..top].Exists(row => row.Cells.Length == sample.Width && row.Cells.Any(IsValue)))
        {
            throw new FormatException($"The lines above line {first.Line} fill fewer cells, and may be a title or rows. "
                + "Name the line of the column names with --header LINE, or read every line as a row with --header 0.");
        }

        if (first.Line > firstLine)
        {
            var skipped = $"Skipped {ReadReport.Plural(first.Line - firstLine, "line")} above the table, such as a title. "
                + "To start elsewhere, use --header LINE; --header 0 reads every line as a row.";
            if (isHeader) context.Report.Add(guess, skipped);
            else context.Report.Add(skipped);
        }

        if (!isEvident)
        {
            context.Report.Add(guess, isHeader
                ? $"Line {first.Line} is read as the header, though it has numbers or dates. If it is a row, use --header 0."
                : $"Line {first.Line} is read as a row, as it has numbers or dates. If it is the header, use --header {first.Line}.");
        }

        return isHeader ? WithHeader(sample, first) : WithoutHeader(sample, first.Line);
    }

    /// <summary>Whether a first line without the separator is rather the name of the only column than a title.</summary>
    public static bool IsNameAboveValues(TextSample sample)
    {
        if (sample.Rows[0].Cells is not [var name]) return false;
        var top = sample.Rows.FindIndex(row => row.Cells.Length > 1);
        var table = sample.Rows[top..];
        if (HasWordAboveValues(table[0], table[1..])) return false;
        var hasLoneCells = table.Exists(row => row.Cells is [not "```"]);
        var isNameLike = name.All(c => char.IsLetterOrDigit(c) || c is '_' or '-' or '.');
        var hasBlankLine = table[0].Line > sample.Rows[0].Line + top;
        return !hasBlankLine && (hasLoneCells || isNameLike);
    }

    private static TextDialect WithHeader(TextSample sample, SampleRow header) => new(
        sample.Separator, sample.HasQuotes, header.Line + header.Lines, [.. header.Cells.Select(cell => cell.Length == 0 ? null : cell)])
    {
        HeaderLine = header.Line,
    };

    private static TextDialect WithoutHeader(TextSample sample, int firstLine) =>
        new(sample.Separator, sample.HasQuotes, firstLine, new string?[sample.Width]);

    // Titles fill few cells of their rows.
    private static int FindTop(TextSample sample)
    {
        var needed = Math.Max(Math.Min(2, sample.Width), (sample.Width + 1) / 2);
        var top = sample.Rows.FindIndex(row => row.Cells.Count(cell => cell.Length > 0) >= needed);
        return sample.Rows[0].Cells.Length == sample.Width && HasUnnamedIndex(sample.Rows[0], sample.Rows[1..]) ? 0 : Math.Max(0, top);
    }

    private static bool HasNamesThatLookLikeValues(SampleRow first, List<SampleRow> below)
    {
        if (HasWordAboveValues(first, below) || HasUnnamedIndex(first, below)) return true;
        // A pivot table has words, and then one column for each year, month or day.
        var words = Array.FindIndex(first.Cells, IsValue);
        var names = first.Cells[words..].Where(cell => cell.Length > 0).ToList();
        if (words == 0 || names.Distinct().Count() < names.Count) return false;
        var rows = below.ConvertAll(row => row.Cells.Skip(words).Take(names.Count).ToList());
        return IsKindOnlyOfHeader(cells => cells.TrueForAll(IsYear))
            || IsKindOnlyOfHeader(cells => cells.TrueForAll(IsDate))
            || IsKindOnlyOfHeader(cells => cells.TrueForAll(cell => TextValues.TryTruth(cell, out _)))
            || IsKindOnlyOfHeader(IsSequence);

        bool IsKindOnlyOfHeader(Predicate<List<string>> isOfKind) =>
            isOfKind(names) && rows.Exists(row => row.Exists(IsValue) && !isOfKind(row.FindAll(cell => !TextValues.IsNothing(cell))));
    }

    private static bool HasWordAboveValues(SampleRow first, List<SampleRow> below) => first.Cells.Index().Any(name =>
    {
        var values = below.Select(row => row[name.Index]).Where(cell => !TextValues.IsNothing(cell)).ToList();
        return name.Item.Any(char.IsLetter) && !IsValue(name.Item) && !TextValues.IsNothing(name.Item)
            && values.Count > 0 && values.TrueForAll(IsValue);
    });

    // pandas and R write no name for the index, which has a value in every row.
    private static bool HasUnnamedIndex(SampleRow first, List<SampleRow> below) =>
        first.Cells is ["", _, ..] && first.Cells.Distinct().Count() == first.Cells.Length
        && below.Count > 0 && below.TrueForAll(row => row[0].Length > 0)
        && (!first.Cells.Any(IsValue) || below.DistinctBy(row => row[0]).Count() == below.Count);

    // Such as 1, 2 or 10, 20, 30. PIVOT sorts them as strings.
    private static bool IsSequence(List<string> cells)
    {
        var numbers = cells.Select(ToInteger).OfType<int>().Order().ToList();
        if (numbers.Count < Math.Max(2, cells.Count)) return false;
        var isSorted = cells.SequenceEqual(cells.Order(StringComparer.Ordinal)) || cells.SequenceEqual(cells.OrderBy(ToInteger));
        var steps = numbers.Zip(numbers.Skip(1), (a, b) => b - a).Distinct().ToList();
        return isSorted && steps is [var step] && (step == 1 || numbers.Count > 2);
    }

    private static bool IsValue(string cell) => TextValues.IsValue(cell) || TextValues.TryTruth(cell, out _);

    private static bool IsDate(string cell) => TextValues.IsValue(cell) && !TextValues.IsNumber(cell);

    private static bool IsYear(string cell) => ToInteger(cell) is >= 1800 and < 2200;

    private static int? ToInteger(string cell) =>
        int.TryParse(cell, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
