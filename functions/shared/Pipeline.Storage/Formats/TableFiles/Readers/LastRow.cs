namespace Pipeline.Storage;

/// <summary>Finds a total or a cut in a text file's last row. Both leave an empty cell in a column without any other.</summary>
internal static class LastRow
{
    /// <summary>Whether a row is a total without a label, if it is the last one.</summary>
    /// <param name="row">The row.</param>
    /// <param name="above">What the rows above it have.</param>
    /// <param name="knowsSums">Whether those are all the rows. Otherwise any number may be a sum.</param>
    public static bool IsTotal(TextCells row, List<TextColumn> above, bool knowsSums) =>
        LacksKey(row, above) && (!knowsSums || HasSum(row, above));

    /// <summary>Whether the text is cut off before the last value of a row.</summary>
    public static bool LacksLastValue(TextCells row, List<TextColumn> above) => row.EndsAtSeparator && !above[row.Count - 1].HasGaps;

    private static bool LacksKey(TextCells row, List<TextColumn> above)
    {
        for (var i = 0; i < above.Count; i++)
        {
            var isKey = i == 0 || above[i].Dates is { Fits: true, HasDates: true };
            if (isKey && above[i] is { HasValues: true, HasGaps: false } && row[i].Text.IsWhiteSpace()) return true;
        }

        return false;
    }

    // In the first column, 3 below 1 and 2 is an id. Below a single row, one equal number beside other values is chance.
    private static bool HasSum(TextCells row, List<TextColumn> above)
    {
        var cells = above.Select((column, i) => (Index: i, Column: column, Text: column.Style.Strip(row[i].Text.Trim()).ToString()))
            .Where(cell => cell.Text.Length > 0).ToList();
        return cells.Exists(cell => cell.Index > 0 && IsSum(cell.Column, cell.Text, minCells: 2))
            || (cells.Count > 0 && cells.TrueForAll(cell => IsSum(cell.Column, cell.Text, minCells: 1))
                && cells.Exists(cell => cell.Index > 0 || !cell.Text.All(char.IsAsciiDigit)));

        static bool IsSum(TextColumn column, string text, int minCells) =>
            column.Point.IsSum(text, minCells) || column.Comma.IsSum(text, minCells);
    }
}
