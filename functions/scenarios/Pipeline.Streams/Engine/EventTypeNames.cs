using System.Text.RegularExpressions;

namespace Pipeline.Streams;

/// <summary>The names that PostgreSQL, Flink and Spark have for types. Each stands for a type that holds all of its values.</summary>
internal static partial class EventTypeNames
{
    /// <summary>The engine's name of a type that is written in upper case and without spaces.</summary>
    public static string Normalize(string type) => Length().Replace(type, "") switch
    {
        "BOOL" => "BOOLEAN",
        "TINYINT" or "SMALLINT" or "INT" or "INTEGER" or "INT2" or "INT4" or "INT8" or "LONG" => "BIGINT",
        "FLOAT" or "FLOAT4" or "FLOAT8" or "REAL" or "DOUBLEPRECISION" => "DOUBLE",
        "STRING" or "TEXT" or "CHAR" or "VARCHAR" or "CHARACTERVARYING" => "VARCHAR",
        "TIMESTAMP" or "DATETIME" or "TIMESTAMPTZ" or "TIMESTAMP_LTZ" or "TIMESTAMP_NTZ" or "TIMESTAMPWITHTIMEZONE"
            or "TIMESTAMPWITHOUTTIMEZONE" or "TIMESTAMPWITHLOCALTIMEZONE" when !BeyondMicroseconds().IsMatch(type) => "TIMESTAMP",
        "JSONB" => "JSON",
        "DECIMAL" or "NUMERIC" => $"DECIMAL{Length().Match(type).Value.Replace(")", ",0)", StringComparison.Ordinal)}",
        _ => type.Replace("NUMERIC(", "DECIMAL(", StringComparison.Ordinal),
    };

    [GeneratedRegex(@"\(\d+\)")]
    private static partial Regex Length();

    [GeneratedRegex(@"\(([7-9]|\d\d+)\)")]
    private static partial Regex BeyondMicroseconds();
}
