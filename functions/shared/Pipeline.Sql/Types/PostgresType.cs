using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>
/// The type that a column was declared with in PostgreSQL's dialect, where that means more than the stored type. Statements fit their
/// values to it, and that dialect compares, sorts and prints by it.
/// </summary>
internal sealed partial record PostgresType
{
    /// <summary>What precedes it, after a column's stored type.</summary>
    public const string Keywords = "POSTGRES TYPE";

    /// <summary>What precedes those of a query's columns, before the AS of a table or a view.</summary>
    public const string ListKeywords = "POSTGRES TYPES";

    /// <summary>The decimal places of a time without a precision.</summary>
    public const int MaxTimePrecision = 6;

    // Microseconds from 1970 to 2000, from where PostgreSQL rounds timestamps away.
    private const long Epoch = 946_684_800_000_000;
    private const string Value = "\"$given\"";
    private const string Lexemes = @"('([^']|'')+'(:\d+[A-C]?(,\d+[A-C]?)*)?( |$))*";

    private PostgresType(string name, string arguments) => (Name, Arguments) = (name, arguments);

    public string Name { get; }

    /// <summary>The labels of an enum as SQL, or a length or a precision.</summary>
    public string Arguments { get; }

    public bool IsEnum => Name == "enum";

    /// <summary>Whether it is a <c>char(n)</c>, whose values are stored without their padding.</summary>
    public bool IsPadded => Name == "char";

    /// <summary>Its length or precision.</summary>
    public int Size => int.Parse(Arguments, CultureInfo.InvariantCulture);

    /// <summary>Null for any other text, which an uploaded log may hold.</summary>
    public static PostgresType? Parse(string? text) => text is not null && Syntax().Match(text) is { Success: true } match
        ? new PostgresType(match.Groups["name"].Value, match.Groups["arguments"].Value) : null;

    /// <summary>The same if a column's stored type can have it.</summary>
    public static PostgresType? Parse(string? text, string stored) => Parse(text) is { } type && type.IsStoredAs(stored) ? type : null;

    public static PostgresType Padded(int length) => new("char", SqlText.Number(length));

    /// <summary>The SQL that rounds a timestamp to some decimal places of its seconds; null for an infinite one.</summary>
    public static string Round(string time, int places) =>
        $"make_timestamp(CAST(round(CAST(epoch_us({time}) - {Epoch} AS DECIMAL(38,0)), {places - MaxTimePrecision}) AS BIGINT) + {Epoch})";

    public bool HasLabel(string label) => Label().Matches(Arguments).Any(match => match.Value == SqlText.Literal(label));

    /// <summary>Whether the values of a column that has had another type, or none, are stored as they would be for this one.</summary>
    public bool Keeps(PostgresType? earlier) => Name is "varchar" or "jsonb" || this == earlier
        || (Name == earlier?.Name && !IsEnum && Size > earlier.Size);

    /// <summary>The SQL of a value of the stored type as PostgreSQL assigns it. It fails where that does, or cannot be matched.</summary>
    public string Fit(string value, ColumnSchema column)
    {
        var fitted = Name switch
        {
            "enum" => Unless($"{Value} NOT IN ({Arguments})", "invalid input syntax: the value is no label of the enum", Value),
            "char" or "varchar" => Unless($"length(rtrim({Value}, ' ')) > {Size}", $"value too long for type {this}",
                IsPadded ? $"rtrim({Value}, ' ')" : $"left({Value}, {Size})"),
            "timestamp" => $"coalesce(CAST({Round(Value, Size)} AS {column.Type}), {Value})",
            "time" or "interval" => Unless($"epoch_us({Value}) % 1{new string('0', MaxTimePrecision - Size)} <> 0",
                $"Rounding to {this} is not supported. Leave out the further decimal places", Value),
            "tsvector" => Unless($"NOT regexp_full_match({Value}, {SqlText.Literal(Lexemes)})",
                "Parsing a tsvector is not supported. Write it as PostgreSQL prints it, or use text", Value),
            _ => null,
        };
        return fitted is null ? value : $"list_transform([{value}], lambda {Value}: {fitted})[1]";

        string Unless(string condition, string message, string result) =>
            $"CASE WHEN {condition} THEN error({SqlText.Literal($"{message} (column '{column.Name}').")}) ELSE {result} END";
    }

    /// <summary>The SQL that is true for a stored value that this dialect would compare or sort wrongly; null if there is none.</summary>
    public string? Misfit(string value) => Name switch
    {
        "enum" => $"{value} NOT IN ({Arguments})",
        "char" => $"(length({value}) > {Size} OR ends_with({value}, ' '))",
        _ => null,
    };

    /// <summary>The clause of a column's definition.</summary>
    public string ToSql() => $"{Keywords} {SqlText.Literal(ToString())}";

    /// <summary>The clause for the columns of a query, with a space after it; empty for none.</summary>
    public static string ToSql(IEnumerable<(string Column, PostgresType? Type)> columns)
    {
        var items = columns.Where(one => one.Type is not null)
            .Select(one => $"{SqlText.Name(one.Column)} {SqlText.Literal($"{one.Type}")}");
        return string.Join(", ", items) is { Length: > 0 } list ? $"{ListKeywords} ({list}) " : "";
    }

    public override string ToString() => Arguments.Length == 0 ? Name : $"{Name}({Arguments})";

    private bool IsStoredAs(string type) => Name switch
    {
        "timestamp" => type is "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE",
        "time" => type == "TIME",
        "interval" => type == "INTERVAL",
        "jsonb" => type == "JSON",
        _ => type == "VARCHAR",
    };

    [GeneratedRegex("""
        \A(?: (?<name>enum) \( (?<arguments> '(?>[^']+|'')*' (?:,\ '(?>[^']+|'')*')* ) \)
            | (?<name>char|varchar) \( (?<arguments>[1-9][0-9]{0,7}) \)
            | (?<name>timestamp|time|interval) \( (?<arguments>[0-5]) \)
            | (?<name>jsonb|tsvector) )\z
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Syntax();

    [GeneratedRegex("'(?>[^']+|'')*'")]
    private static partial Regex Label();
}
