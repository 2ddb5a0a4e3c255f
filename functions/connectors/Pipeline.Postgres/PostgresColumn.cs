using Pipeline.Sql;

namespace Pipeline.Postgres;

/// <summary>A column of a PostgreSQL table, and how its values are converted to and from DuckDB's. They travel as text.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Declared">Its type as declared, for messages.</param>
/// <param name="BaseType">The name of its base type in <c>pg_type</c>, or of its elements'; <c>text</c> for an enum.</param>
/// <param name="Modifier">The type's modifier, which holds the precision and scale of a <c>numeric</c>; -1 for none.</param>
/// <param name="Depth">1 for an array, otherwise 0. An array of a domain over an array has more.</param>
internal sealed record PostgresColumn(string Name, string Declared, string BaseType, int Modifier, int Depth)
{
    /// <summary>The most decimal places with which a plain <c>numeric</c> is read.</summary>
    public const int MaxScale = 18;

    private const int IntegerDigits = 20;

    /// <summary>Whether it is a <c>numeric</c> without a precision that DuckDB has.</summary>
    public bool IsPlainNumeric => BaseType == "numeric" && DeclaredDecimal is null;

    /// <summary>The decimal places with which it is read, if it is a plain <c>numeric</c>.</summary>
    public int Scale { get; init; } = MaxScale;

    /// <summary>Its quoted name.</summary>
    public string Sql => SqlText.Name(Name);

    /// <summary>Its type in DuckDB; null if it is not supported.</summary>
    public string? Type => ElementType is null || Depth > 1 ? null : Depth == 1 ? $"{ElementType}[]" : ElementType;

    /// <summary>The PostgreSQL expression that exports it.</summary>
    /// <remarks>The cast to text removes the padding of <c>char(n)</c>, which PostgreSQL ignores in comparisons.</remarks>
    public string Export => Depth > 0 ? $"CASE WHEN array_ndims({Sql}) > 1 THEN '' ELSE to_json({Sql}::text[])::text END"
        : BaseType == "bpchar" ? $"{Sql}::text" : Sql;

    private string? DeclaredDecimal =>
        ((Modifier - 4) >> 16, (Modifier - 4) & 0xFFFF) is ( >= 1 and <= 38 and var precision, var scale) && scale <= precision
            ? $"DECIMAL({SqlText.Number(precision)},{SqlText.Number(scale)})" : null;

    private string? ElementType => BaseType switch
    {
        "bool" => "BOOLEAN",
        "int2" => "SMALLINT",
        "int4" => "INTEGER",
        "int8" => "BIGINT",
        "float4" => "FLOAT",
        "float8" => "DOUBLE",
        "numeric" => DeclaredDecimal ?? $"DECIMAL({SqlText.Number(IntegerDigits + Scale)},{SqlText.Number(Scale)})",
        "text" or "varchar" or "bpchar" or "name" or "citext" => "VARCHAR",
        "bytea" => "BLOB",
        "uuid" => "UUID",
        "json" or "jsonb" => "JSON",
        "date" => "DATE",
        "time" => "TIME",
        "timestamp" => "TIMESTAMP",
        "timestamptz" => "TIMESTAMP WITH TIME ZONE",
        "interval" => "INTERVAL",
        _ => null,
    };

    /// <summary>The DuckDB expression that parses what <see cref="Export"/> gives.</summary>
    public string Parse(string text) => Depth == 0 ? ParseElement(text)
        : $"CASE WHEN {text} = '' THEN {Error("has an array of several dimensions")} "
            + $"ELSE list_transform(json_extract_string(nullif({text}, ''), '$[*]'), lambda item: {ParseElement("item")}) END";

    /// <summary>The DuckDB expression that formats a value as PostgreSQL's input for this column.</summary>
    public string Format(string value, DuckDbType type)
    {
        if (Depth == 0 || type.Name is not ("LIST" or "ARRAY")) return FormatElement(value, type);
        var escaped = $"""replace(replace({FormatElement("item", type.Children[0].Type)}, '\', '\\'), '"', '\"')""";
        var items = $"""list_transform({value}, lambda item: coalesce('"' || {escaped} || '"', 'NULL'))""";
        return $"CASE WHEN {value} IS NOT NULL THEN '{{' || coalesce(array_to_string({items}, ','), '') || '}}' END";
    }

    private string ParseElement(string text) => BaseType switch
    {
        // A cast would round.
        "numeric" => $@"CASE WHEN {text} IS NOT NULL AND (TRY_CAST({text} AS {ElementType}) IS NULL"
            + (IsPlainNumeric ? $@" OR regexp_matches({text}, '\.\d{{{SqlText.Number(Scale)}}}\d*[1-9]')" : "")
            + $") THEN {Error($"has a value that does not fit {ElementType}")} ELSE TRY_CAST({text} AS {ElementType}) END",
        "bytea" => $"unhex({text}[3:])",
        "date" or "timestamp" or "timestamptz" =>
            $@"CAST(CASE WHEN suffix({text}, 'BC') THEN regexp_replace({text}, '^(\S+)(.*) BC$', '\1 (BC)\2') "
                + $"ELSE {text} END AS {ElementType})",
        "interval" => $"CAST(replace({text}, '+', '') AS INTERVAL)",
        _ => $"CAST({text} AS {ElementType})",
    };

    private string FormatElement(string value, DuckDbType type) => type.Name switch
    {
        "VARCHAR" or "JSON" => $"CAST({value} AS VARCHAR)",
        _ when type.Children.Count > 0 || BaseType is "json" or "jsonb" => $"CAST(to_json({value}) AS VARCHAR)",
        "BLOB" => $@"'\x' || hex({value})",
        _ when type.Name is "DATE" || type.Name.StartsWith("TIMESTAMP", StringComparison.Ordinal) =>
            $@"regexp_replace(CAST({value} AS VARCHAR), ' \(BC\)(.*)', '\1 BC')",
        _ => $"CAST({value} AS VARCHAR)",
    };

    private string Error(string problem)
    {
        var remedy = IsPlainNumeric && Scale < MaxScale
            ? $"For more decimal places, add ?numericScale={SqlText.Number(MaxScale)} to the table's name."
            : "Cast it in a view, and read that.";
        return $"error({SqlText.Literal($"Column '{Name}' {problem}. {remedy}")})";
    }
}
