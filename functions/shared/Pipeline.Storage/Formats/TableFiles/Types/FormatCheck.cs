using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Rejects a column that is not written as its table expects, and names the option that would read the column: its values contradict the
/// <see cref="FormatRules"/>, or its numbers are <see cref="Amount"/>s.
/// </summary>
/// <param name="context">The options and the known types.</param>
/// <param name="seen">What the cells of each column can be.</param>
/// <param name="isCommaSeparated">Whether the file is text with commas between its values.</param>
internal sealed class FormatCheck(ReadContext context, IReadOnlyList<TextColumn> seen, bool isCommaSeparated)
{
    private const string EarlierFiles = "Rows that are loaded stay as they were read, so check the earlier files of that sender.";

    private readonly TextOptions _options = context.Options;

    /// <summary>Checks one column.</summary>
    /// <param name="name">The column's name.</param>
    /// <param name="cells">What its cells can be.</param>
    /// <param name="areQuantities">Whether the cells would be inferred as numbers.</param>
    /// <exception cref="FormatException">The column is rejected.</exception>
    public void Check(string name, TextColumn cells, bool areQuantities)
    {
        var known = context.Known.TypeOf(name);
        var type = known is null ? null : DuckDbType.Parse(known.Type);
        if (type?.IsDateOrTimestamp ?? cells.Dates.Fits) CheckDateOrder(cells.Dates);
        if (type?.IsNumber ?? areQuantities) CheckDecimalMark(cells, known is null ? name : null);
        if (type?.IsNumber == true) CheckAmounts(cells, canWiden: known!.Source == TypeSource.Table);
    }

    private void CheckDateOrder(DateProfile dates)
    {
        if (_options.Rules?.ChangeDateOrder is not { } statement || dates.Contradiction is not { } date) return;
        var (order, other) = _options.DateOrder == DateOrder.Dmy ? ("dmy", "month") : ("mdy", "day");
        throw new FormatException($"'{date}' contradicts date_order = '{order}'. "
            + $"Correct the file, or if its sender writes the {other} first, run {statement}. {EarlierFiles}");
    }

    private void CheckDecimalMark(TextColumn cells, string? newColumn)
    {
        if (_options is not { Rules.ChangeDecimal: { } statement, Decimal: { } given }) return;
        var (mark, other) = given == DecimalMark.Comma ? ("comma", "point") : ("point", "comma");
        var remedy = $"Correct the file, or if its sender writes a decimal {other}, run {statement}.";
        if (cells.Numbers(given).Misfit is { } value && TextValues.IsNumber(value))
        {
            var asString = newColumn is null ? "" : $" If the column holds no numbers, use --types {newColumn}=VARCHAR.";
            throw new FormatException($"'{value}' contradicts decimal = '{mark}'. {remedy}{asString} {EarlierFiles}");
        }

        // A writer with decimal commas hardly separates by commas. The option 'separator' confirms that one does.
        if (given == DecimalMark.Comma && isCommaSeparated && _options.Separator is null && cells.Point.Fits
            && cells.AmbiguousNumber is { } number && !seen.Any(ShowsDecimalComma))
        {
            throw new FormatException($"'{number}' in a comma-separated file contradicts decimal = 'comma'. {remedy} "
                + "If the point does separate thousands, use --separator ','.");
        }
    }

    private static bool ShowsDecimalComma(TextColumn cells) =>
        cells is { Comma.Fits: true, IsIpAddress: false } && (!cells.Point.Fits || cells.AmbiguousNumber?.Contains(',') == true);

    // A column that can be widened may hold codes such as ABC123 from now on.
    private void CheckAmounts(TextColumn cells, bool canWiden)
    {
        if (cells.UnreadAmounts.Where(amount => amount.IsEvident || !canWiden).ToList() is not [var first, ..] amounts) return;
        throw new FormatException($"'{first.Text}' is not a plain number. {new NumberStyle(_options).Advise(amounts)}");
    }
}
