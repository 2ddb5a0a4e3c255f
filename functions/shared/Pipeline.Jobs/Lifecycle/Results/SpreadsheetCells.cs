using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Sql;
using SpreadCheetah;
using SpreadCheetah.Styling;

namespace Pipeline.Jobs;

/// <summary>
/// Makes Excel's cells of a column's values. Strings are text cells, whatever they begin with. So are numbers with more digits than Excel
/// keeps, and times that it cannot hold.
/// </summary>
internal sealed partial class SpreadsheetCells(ColumnSchema column)
{
    private const int MaxCharacters = 32_767;
    private const int MaxDigits = 15;

    // More places than these come from a division, and are not those of an amount.
    private const int MaxShownScale = 6;

    private static readonly DateTime s_first = new(1900, 3, 1);
    private static readonly string[] s_timeFormats = ["yyyy-MM-dd", "yyyy-MM-dd HH:mm:ss.FFF"];

    private readonly DuckDbType _type = DuckDbType.Parse(column.Type);

    public string Name => column.Name;

    /// <summary>The item of a select list that gives the values for <see cref="Of"/>.</summary>
    public string Sql => _type.Name is "BOOLEAN" or "FLOAT" or "DOUBLE" or "VARCHAR" ? SqlText.Name(Name) : ResultValues.ForText([column]);

    /// <summary>Excel's format code for the type; null for General.</summary>
    public string? DefaultFormat => _type.Name switch
    {
        "DATE" => "yyyy-mm-dd",
        "DECIMAL" when Scale is > 0 and <= MaxShownScale => $"#,##0.{new string('0', Scale)}",
        _ => IsTime ? "yyyy-mm-dd hh:mm:ss" : null,
    };

    /// <summary>Where Excel puts its values in their cells.</summary>
    public HorizontalAlignment Alignment => _type.Name switch
    {
        "BOOLEAN" => HorizontalAlignment.Center,
        "DECIMAL" or "FLOAT" or "DOUBLE" => HorizontalAlignment.Right,
        _ => _type.IsInteger || IsTime ? HorizontalAlignment.Right : HorizontalAlignment.Left,
    };

    private bool IsTime => _type.Name is "DATE" or "TIMESTAMP" or "TIMESTAMP_S" or "TIMESTAMP_MS";

    private int Scale => int.Parse(_type.Text.Split(',')[^1].TrimEnd(')'), CultureInfo.InvariantCulture);

    /// <summary>XML lacks control characters, so Excel writes them as _x0001_, and reads whatever looks so in the same way.</summary>
    public static string Escape(string text) => NeedsEscape().Replace(text, match => $"_x{(int)match.Value[0]:X4}_");

    /// <exception cref="ConflictException">A cell cannot hold the value.</exception>
    public Cell Of(object value, StyleId? style, int row) => value switch
    {
        bool truth => new Cell(truth),
        double number when double.IsFinite(number) => new Cell(number, style),
        float number when float.IsFinite(number) => new Cell(number, style),
        string number when _type.IsInteger || _type.Name == "DECIMAL" => NumberCell(number, style),
        string time when IsTime => TimeCell(time, style),
        string { Length: > MaxCharacters } text => throw Spreadsheet.TooLarge(
            $"{MaxCharacters:N0} characters in a cell", $"{text.Length:N0} in column '{Name}', row {row:N0}"),
        _ => new Cell(Escape(Convert.ToString(value, CultureInfo.InvariantCulture)!)),
    };

    // The value decides and not its type: a sum of integers has 128 bits.
    private static Cell NumberCell(string text, StyleId? style)
    {
        var trimmed = text.Contains('.') ? text.AsSpan().TrimEnd('0') : text;
        var significant = trimmed.TrimStart("-0.");
        return significant.Length - significant.Count('.') <= MaxDigits
            ? new Cell(double.Parse(text, CultureInfo.InvariantCulture), style) : new Cell(text);
    }

    // Excel has neither infinity nor microseconds.
    private static Cell TimeCell(string text, StyleId? style) =>
        DateTime.TryParseExact(text, s_timeFormats, CultureInfo.InvariantCulture, DateTimeStyles.None, out var at) && at >= s_first
            ? new Cell(at, style) : new Cell(text);

    [GeneratedRegex(@"[\x00-\x08\x0B-\x1F\uFFFE\uFFFF]|_(?=x[0-9A-Fa-f]{4}[_\x00-\x08\x0B-\x1F\uFFFE\uFFFF])")]
    private static partial Regex NeedsEscape();
}
