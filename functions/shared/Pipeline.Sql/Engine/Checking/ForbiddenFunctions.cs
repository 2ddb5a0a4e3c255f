using System.Collections.Frozen;

namespace Pipeline.Sql;

/// <summary>Which functions a query may not call, and why.</summary>
internal static class ForbiddenFunctions
{
    /// <summary>Why queries cannot have values of type VARIANT: the cast from JSON recurses, and no macro can shadow a cast.</summary>
    public const string Variant = "DuckDB does not limit the nesting of VARIANT values. Use JSON";

    private const string Settings = "it exposes the machine's settings";
    private const string State = "it exposes or changes the state of the database that runs the task";
    private const string RunsSql = "it runs or plans SQL from a string, which cannot be checked";

    private static readonly FrozenDictionary<string, string> Scalars = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase)
    {
        ["current_setting"] = Settings,
        ["getenv"] = "it exposes environment variables",
        ["getvariable"] = State,
        ["current_query"] = State,
        ["current_query_id"] = State,
        ["current_connection_id"] = State,
        ["current_transaction_id"] = State,
        ["txid_current"] = State,
        ["current_schemas"] = State,
        ["in_search_path"] = State,
        ["nextval"] = State,
        ["currval"] = State,
        ["setseed"] = State,
        ["stats"] = State,
        ["get_block_size"] = State,
        ["write_log"] = "it writes to the log",
        ["parse_duckdb_log_message"] = State,
        ["sleep_ms"] = "it only sleeps",
        ["json_serialize_plan"] = RunsSql,
        ["json_serialize_sql"] = RunsSql,
        ["json_deserialize_sql"] = RunsSql,
        ["make_type"] = "it builds a type from a string, which cannot be checked",
        ["query"] = RunsSql,
        ["query_table"] = RunsSql,
    }.ToFrozenDictionary(StringComparer.OrdinalIgnoreCase);

    private static readonly FrozenSet<string> Tables = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase, "range", "generate_series", "unnest", "explode", "json_each", "json_tree", "repeat",
            "repeat_row");

    /// <summary>Why an expression may not call a function; null if it may.</summary>
    public static string? WhyNotInExpression(string name) =>
        Scalars.TryGetValue(name, out var reason) ? reason
        : name.StartsWith("__internal_", StringComparison.OrdinalIgnoreCase) ? "it is internal to DuckDB"
        : name.StartsWith("variant_", StringComparison.OrdinalIgnoreCase) ? Variant
        : FunctionCatalogue.Instance.Internals.Contains(name) ? State
        : null;

    /// <summary>Why FROM may not call a table function; null if it may.</summary>
    public static string? WhyNotInFrom(string name) => Tables.Contains(name) || SqlFunctions.Find(name)?.IsTable == true ? null
        : Scalars.TryGetValue(name, out var reason) ? reason
        : name.StartsWith("read_", StringComparison.OrdinalIgnoreCase) || name.EndsWith("_scan", StringComparison.OrdinalIgnoreCase) || name.StartsWith("parquet_", StringComparison.OrdinalIgnoreCase)
            || name.StartsWith("sniff_", StringComparison.OrdinalIgnoreCase) || string.Equals(name, "glob", StringComparison.OrdinalIgnoreCase)
            ? "a job can read only its own tables, not files. Declare the data under \"tables\""
        : $"only {string.Join(", ", Tables.Order(StringComparer.Ordinal))} and the app's own table functions are allowed in FROM";
}
