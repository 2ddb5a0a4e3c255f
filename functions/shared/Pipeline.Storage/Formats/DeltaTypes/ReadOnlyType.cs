using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A type of other engines' Delta tables that Pipeline does not write. Its values are converted as they are read.</summary>
/// <param name="SqlType">The type that queries see.</param>
/// <param name="Read">Gives the SQL of a value from that of the stored one.</param>
internal sealed record ReadOnlyType(string SqlType, Func<string, string> Read)
{
    /// <summary>The type of a name in the log. One that is unknown fails only the queries that read it.</summary>
    public static ReadOnlyType Of(string name, string column = "") => name.Split(' ') switch
    {
        ["variant"] => new("JSON", value => Variant(value, column)),
        ["interval", "year" or "month", ..] => new("INTERVAL", value => $"to_months({value})"),
        ["interval", "day" or "hour" or "minute" or "second", ..] => new("INTERVAL", value => $"to_microseconds({value})"),
        _ => new("VARCHAR", value => $"CASE WHEN {value} IS NOT NULL THEN {Error(column, $"the unsupported type '{name}'")} END"),
    };

    // Before version 4.1, Spark wrote a variant as a plain struct, without Parquet's annotation. A table may have files of both kinds.
    // DuckDB reads an annotated variant's own null, the byte 0, as NULL, so the others do the same.
    private static string Variant(string value, string column) => $"""
        CASE WHEN {value} IS NULL THEN NULL WHEN typeof({value}) = 'VARIANT' THEN CAST({value} AS JSON)
        WHEN replace(typeof({value}), '"', '') IN ('STRUCT(value BLOB, metadata BLOB)', 'STRUCT(metadata BLOB, value BLOB)')
        THEN CASE WHEN ({value})['value']::BLOB <> unhex('00')
        THEN CAST(variant_bytes_to_variant(({value})['metadata']::BLOB || ({value})['value']::BLOB) AS JSON) END
        ELSE {Error(column, "shredded variants without Parquet's VARIANT annotation")} END
        """;

    private static string Error(string column, string problem) =>
        $"error({SqlText.Literal($"Column '{column}' has {problem}. Leave it out: SELECT * EXCLUDE ({SqlText.Name(column)}).")})";
}
