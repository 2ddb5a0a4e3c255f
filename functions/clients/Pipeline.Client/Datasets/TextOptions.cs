using System.Globalization;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>Options for parsing a text file that is ambiguous. Options that are null are inferred from the values of all rows.</summary>
/// <param name="Decimal">The decimal separator.</param>
/// <param name="DateOrder">The order of day and month in a date such as 01/02/2026.</param>
/// <param name="Sheet">The workbook sheet to read.</param>
public sealed partial record TextOptions(DecimalMark? Decimal = null, DateOrder? DateOrder = null, string? Sheet = null)
{
    /// <summary>No options: everything is inferred from the values.</summary>
    public static TextOptions None { get; } = new();

    /// <summary>The name of the character encoding.</summary>
    public string? Encoding { get; init; }

    /// <summary>The variable of a NetCDF file whose cells are the rows. Naming one stores the file as a table.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Variable { get; init; }

    /// <summary>The field delimiter.</summary>
    public char? Separator { get; init; }

    /// <summary>The line number of the header row; 0 if there is none.</summary>
    public int? Header { get; init; }

    /// <summary>SQL types for specific columns, by column name.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Types { get; init; } = [];

    /// <summary>What is kept as it was written, instead of being cleaned up and reported.</summary>
    public KeepOptions Keep { get; init; }

    /// <summary>The table's names for the file's columns, such as <c>Betrag AS amount, Tag AS day</c>.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Aliases { get; init; }

    /// <summary>The currency signs that numbers may have, separated by commas.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Currency { get; init; }

    /// <summary>Whether a number in brackets is negative.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal bool? HasBrackets { get; init; }

    /// <summary>Patterns for the first values of the lines below the table, separated by commas.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Trailer { get; init; }

    /// <summary>Whether quotes enclose values.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal bool? HasQuotes { get; init; }

    /// <summary>Whether a backslash escapes quotes and itself inside quoted values; null to detect that.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal bool? HasEscapes { get; init; }

    /// <summary>The options that the file must not contradict; null if all options only settle what is ambiguous.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal FormatRules? Rules { get; init; }

    /// <summary>Parses a list such as <c>spaces,empty-rows</c>.</summary>
    /// <exception cref="FormatException">A word is unknown.</exception>
    internal static KeepOptions ReadKeep(string text)
    {
        var keep = KeepOptions.None;
        foreach (var word in text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var name = word.Replace("-", "", StringComparison.Ordinal);
            keep |= char.IsLetter(word[0]) && Enum.TryParse<KeepOptions>(name, ignoreCase: true, out var one) ? one
                : throw new FormatException($"Cannot keep '{word}'. Use empty-rows, spaces, apostrophes, all, totals or incomplete.");
        }

        return keep;
    }

    /// <summary>Parses a list of column types such as <c>amount=DECIMAL(12,2),id=VARCHAR</c>.</summary>
    /// <exception cref="FormatException">A type is missing or invalid.</exception>
    public static IReadOnlyList<KeyValuePair<string, string>> ReadTypes(string text)
    {
        // A comma may also stand within a type.
        var types = new List<KeyValuePair<string, string>>();
        foreach (var part in Between().Split(text).Where(p => !string.IsNullOrWhiteSpace(p)))
        {
            var at = part.LastIndexOf('=');
            if (at < 1 || !Type().IsMatch(part[(at + 1)..]))
                throw new FormatException($"'{part.Trim()}' is not a column name and type. Use the form amount=DECIMAL(12,2).");
            types.Add(KeyValuePair.Create(part[..at].Trim(), part[(at + 1)..].Trim()));
        }

        return types.Count == 0 ? None.Types : types;
    }

    [GeneratedRegex(@",(?![^()]*\))")]
    private static partial Regex Between();

    [GeneratedRegex(@"^\s*[A-Za-z][A-Za-z_ ]*(\(\s*\d+\s*(,\s*\d+\s*)?\))?(\[\])*\s*$")]
    private static partial Regex Type();

    /// <summary>The parameters of a query that say it, each as NAME=VALUE.</summary>
    internal IEnumerable<string> ToQuery() => ToParameters().Select(o => $"{o.Name}={Uri.EscapeDataString(o.Value)}");

    /// <summary>The options that are set, by their names over HTTP.</summary>
    internal IEnumerable<(string Name, string Value)> ToParameters() => new (string Name, string? Value)[]
    {
        ("decimal", Decimal?.ToString()),
        ("dateOrder", DateOrder?.ToString()),
        ("encoding", Encoding),
        ("separator", Separator?.ToString()),
        ("header", Header?.ToString(CultureInfo.InvariantCulture)),
        ("types", Types.Count > 0 ? string.Join(',', Types.Select(t => $"{t.Key}={t.Value}")) : null),
        ("sheet", Sheet),
        ("variable", Variable),
        ("keep", Keep == KeepOptions.None ? null : Keep.ToString()),
        ("aliases", Aliases),
        ("currency", Currency),
        ("negatives", HasBrackets switch { true => "brackets", false => "minus", null => null }),
        ("trailer", Trailer),
        ("quoting", HasEscapes switch
        {
            true => "backslash",
            false => "doubled",
            null => HasQuotes switch { true => "on", false => "off", null => null },
        }),
    }.Where(o => o.Value is not null).Select(o => (o.Name, o.Value!));

    /// <summary>The type that a column is to have; null where it is told from its values.</summary>
    internal string? TypeOf(string column) => Types.FirstOrDefault(t => string.Equals(t.Key, column, StringComparison.OrdinalIgnoreCase)).Value;
}

/// <summary>The options that a table stores as rules. Each is the statement that changes the rule for a file; null for no rule.</summary>
internal sealed record FormatRules(string? ChangeDecimal, string? ChangeDateOrder)
{
    /// <summary>Whether the encoding is the table's, and so does not apply to a file that is evidently in UTF-8.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasEncoding { get; init; }
}

/// <summary>What a text file keeps that is otherwise removed from it.</summary>
[Flags]
public enum KeepOptions
{
    /// <summary>Nothing: all of it is removed, and reported.</summary>
    None = 0,

    /// <summary>Rows without any value, as rows of nulls.</summary>
    EmptyRows = 1,

    /// <summary>Spaces around strings that are not quoted.</summary>
    Spaces = 2,

    /// <summary>The apostrophe before <c>=</c>, <c>+</c>, <c>-</c> or <c>@</c> that hides a formula from Excel.</summary>
    Apostrophes = 4,

    /// <summary>Empty rows, spaces and apostrophes.</summary>
    All = EmptyRows | Spaces | Apostrophes,

    /// <summary>Rows that look like totals or subtotals, for which a file is otherwise rejected.</summary>
    Totals = 8,

    /// <summary>A last row that is cut off, and formulas without a saved result, for which a file is otherwise rejected.</summary>
    Incomplete = 16,
}

/// <summary>The decimal separator.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<DecimalMark>))]
public enum DecimalMark
{
    /// <summary>1,234.5.</summary>
    Point,

    /// <summary>1.234,5.</summary>
    Comma,
}

/// <summary>The order of day and month in a numeric date.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<DateOrder>))]
public enum DateOrder
{
    /// <summary>Day, month, year.</summary>
    Dmy,

    /// <summary>Month, day, year.</summary>
    Mdy,
}
