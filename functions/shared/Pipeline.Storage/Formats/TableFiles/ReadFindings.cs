using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>A fault of a file that makes its totals wrong, although its rows can be read. The names are stored.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ReadDefectKind>))]
internal enum ReadDefectKind
{
    /// <summary>Only the last row lacks values at its end.</summary>
    TruncatedRow,

    /// <summary>Other rows lack values at their end.</summary>
    ShortRows,

    /// <summary>Cells of a workbook have an error such as #REF!.</summary>
    ErrorCells,

    /// <summary>Formulas of a workbook have no saved result.</summary>
    UnsavedFormulas,

    /// <summary>Only in files that version 1.6 or earlier has loaded. Readers now reject subtotals.</summary>
    Subtotals,

    /// <summary>Likewise, for a last row that has no label, date or key, and has the sum of a column.</summary>
    TotalRow,
}

/// <summary>A fault that a reader has found.</summary>
/// <param name="Kind">The kind of fault.</param>
/// <param name="LostValues">The number of values that became null.</param>
internal sealed record ReadDefect(ReadDefectKind Kind, long LostValues = 0)
{
    /// <summary>What is wrong, without any value of the file.</summary>
    public string Describe() => Kind switch
    {
        ReadDefectKind.TruncatedRow => "Its last row lacks values, so the file may be truncated.",
        ReadDefectKind.ShortRows => $"Read {ReadReport.Plural(LostValues, "missing value")} at the end of short rows as null.",
        ReadDefectKind.ErrorCells => $"Read {ReadReport.Plural(LostValues, "error")} such as #DIV/0! as null.",
        ReadDefectKind.UnsavedFormulas => $"Read {ReadReport.Plural(LostValues, "formula")} without a saved result as null. "
            + "To compute the results, open the workbook in Excel and save it.",
        ReadDefectKind.TotalRow => "Its last row has no date or key, and seems to be the total of the others, which then count twice.",
        _ => "It has subtotal rows, whose amounts are counted twice.",
    };
}

/// <summary>The cells of one column that a reader has changed in one way.</summary>
internal sealed record ChangedCells(
    [property: JsonConverter(typeof(JsonStringEnumConverter<CellChange>))] CellChange Kind, string Column, long Count);
