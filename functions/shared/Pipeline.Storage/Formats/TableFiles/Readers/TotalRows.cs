namespace Pipeline.Storage;

/// <summary>Rejects the labelled totals and subtotals of a report, whose amounts would be counted twice.</summary>
/// <remarks>A row with a label such as "Total" is held back, and counts once it proves not to be the sum of those above.</remarks>
/// <param name="dialect">How the file is written.</param>
/// <param name="columns">What the rows above have. They take the cells of a row that is released.</param>
internal sealed class TotalRows(TextDialect dialect, List<TextColumn> columns)
{
    public const string KeepAdvice = "If it is an ordinary row, use --keep totals.";

    /// <summary>The label of a subtotal is among so many of a row's first values.</summary>
    public const int MaxLabelPosition = 3;

    private readonly List<(CellKind Kind, string Text)> _held = [];
    private long _line;

    /// <summary>Whether the first value of the row that is held back is a word for a total.</summary>
    public bool HoldsTotal { get; private set; }

    /// <summary>Holds a row back if it has a label.</summary>
    public bool TryHold(TextCells row)
    {
        if (dialect.KeepsTotals || !HasLabel(row)) return false;
        (_line, HoldsTotal) = (row.Line, TextValues.IsTotal(row.FirstValue));
        for (var i = 0; i < columns.Count; i++) _held.Add((row[i].Kind, row[i].Text.ToString()));
        return true;
    }

    /// <summary>Adds the row that is held back to the columns.</summary>
    /// <param name="next">The row after it; null at the end of the file.</param>
    /// <exception cref="FormatException">It is a total or a subtotal.</exception>
    public void Release(TextCells? next)
    {
        if (_held.Count == 0) return;
        var values = columns.Zip(_held, (column, cell) => column.Style.Strip(cell.Text.Trim()).ToString()).ToList();
        var label = _held.Select(cell => cell.Text.Trim()).First(text => text.Length > 0);
        if (next is null && HoldsTotal && columns.Zip(values).Any(c => c.First.Point.IsSum(c.Second) || c.First.Comma.IsSum(c.Second)))
        {
            throw new FormatException($"Line {_line} is the total of the rows above it. Delete it, as it would be counted twice, "
                + $"or {TrailerLines.Advise(dialect, [label])} {KeepAdvice}");
        }

        if (IsSubtotal(values))
        {
            var trailer = HoldsTotal && next is not null ? TrailerLines.AdviseIfLast(next, dialect, label) : "";
            throw new FormatException($"Line {_line} is a subtotal of the rows above it, which would be counted twice. "
                + $"Delete the subtotal rows, in Excel with Data > Subtotal > Remove All.{trailer} {KeepAdvice}");
        }

        foreach (var (column, (kind, value)) in columns.Zip(_held))
        {
            column.Add(new Cell(kind, value));
            column.Point.EndSection();
            column.Comma.EndSection();
        }

        _held.Clear();
        HoldsTotal = false;
    }

    private static bool HasLabel(TextCells row)
    {
        for (var (i, values) = (0, 0); i < row.Count && values < MaxLabelPosition; i++)
        {
            if (row[i].Text.Trim() is not { IsEmpty: false } value) continue;
            if (TextValues.IsSubtotal(value)) return true;
            values++;
        }

        return false;
    }

    // A shop may be called Total, so all numbers of the row must be sums, or most of them beside an average. Below a single row, equal
    // numbers in a full row may be chance.
    // An earlier labelled row was such a shop, or a subtotal that could not be recognised: the sums begin at the top, or after that row.
    private bool IsSubtotal(List<string> row)
    {
        var numbers = columns.Zip(row).Where(cell => TextValues.IsNumber(cell.Second)).ToList();
        var minCells = row.Contains("") ? 1 : 2;
        return AreSums((column, text, cells) => column.Point.IsSum(text, cells) || column.Comma.IsSum(text, cells))
            || AreSums((column, text, cells) => column.Point.IsSubtotal(text, cells) || column.Comma.IsSubtotal(text, cells));

        bool AreSums(Func<TextColumn, string, int, bool> isSum) => numbers.Count > 0
            && (numbers.TrueForAll(n => isSum(n.First, n.Second, minCells))
                || 2 * numbers.Count(n => isSum(n.First, n.Second, 2)) > numbers.Count);
    }
}
