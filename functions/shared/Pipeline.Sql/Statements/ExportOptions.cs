using System.Globalization;
using System.Text.Json.Serialization;

namespace Pipeline.Sql;

/// <summary>The options of <c>COPY … TO</c>.</summary>
internal sealed record ExportOptions
{
    private const int MaxWidth = 255;
    private const int MaxFormatLength = 255;

    public static ExportOptions None { get; } = new();

    /// <summary>In lower case; null to take it from the file's extension.</summary>
    public string? Format { get; init; }

    /// <summary>Whether strings that a spreadsheet would evaluate get an apostrophe; null for in CSV, and not in TSV.</summary>
    public bool? EscapesFormulas { get; init; }

    /// <summary>For CSV and tab-separated text, whether the line of column names is left out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OmitsHeader { get; init; }

    /// <summary>The name of a workbook's only sheet; null for the default.</summary>
    public string? Sheet { get; init; }

    /// <summary>The column whose values each get a sheet; null for one sheet.</summary>
    public string? SheetBy { get; init; }

    /// <summary>Excel's format codes by column.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> NumberFormats { get; init; } = [];

    /// <summary>Widths in characters by column.</summary>
    public IReadOnlyList<KeyValuePair<string, int>> Widths { get; init; } = [];

    /// <summary>Parses the list in parentheses.</summary>
    public static ExportOptions Parse(SqlTokens tokens)
    {
        var options = None;
        tokens.List(() => options = options.WithNext(tokens));
        return options is { Sheet: not null, SheetBy: not null } ? throw tokens.Error("Write either SHEET or SHEET_BY.") : options;
    }

    /// <summary>The columns that they name.</summary>
    public IEnumerable<string> Columns() =>
        NumberFormats.Select(one => one.Key).Concat(Widths.Select(one => one.Key)).Append(SheetBy).OfType<string>();

    private static KeyValuePair<string, int> Width(SqlTokens tokens)
    {
        var column = tokens.ColumnName();
        if (!int.TryParse(tokens.Peek(), NumberStyles.None, CultureInfo.InvariantCulture, out var width) || width is < 1 or > MaxWidth)
            throw tokens.Unexpected($"a width from 1 to {MaxWidth}");
        tokens.Skip();
        return new(column, width);
    }

    private static KeyValuePair<string, string> NumberFormat(SqlTokens tokens)
    {
        var column = tokens.ColumnName();
        var format = tokens.Name("a format, such as '#,##0.00'");
        return format.Length is > 0 and <= MaxFormatLength && !format.Any(char.IsControl) ? new(column, format)
            : throw tokens.Error($"A number format has 1 to {MaxFormatLength} printable characters.");
    }

    private ExportOptions WithNext(SqlTokens tokens)
    {
        if (tokens.Accept("FORMAT")) return this with { Format = tokens.Name("csv, tsv, parquet or xlsx").ToLowerInvariant() };
        if (tokens.Accept("SHEET")) return this with { Sheet = tokens.Name("the name of a sheet") };
        if (tokens.Accept("SHEET_BY")) return this with { SheetBy = tokens.ColumnName() };
        if (tokens.Accept("NUMBER_FORMATS")) return this with { NumberFormats = tokens.List(() => NumberFormat(tokens)) };
        if (tokens.Accept("WIDTHS")) return this with { Widths = tokens.List(() => Width(tokens)) };
        if (tokens.Accept("ESCAPE_FORMULAS")) return this with { EscapesFormulas = tokens.Accept("TRUE") || !tokens.Accept("FALSE") };
        if (tokens.Accept("HEADER TRUE") || (tokens.Peek(1) is "," or ")" && tokens.Accept("HEADER"))) return this;
        if (tokens.Accept("HEADER FALSE")) return this with { OmitsHeader = true };
        throw tokens.Error("The options of COPY are FORMAT, HEADER, ESCAPE_FORMULAS, SHEET, SHEET_BY, NUMBER_FORMATS and WIDTHS. "
            + "A CSV file has commas; for tabs, write FORMAT tsv.");
    }
}
