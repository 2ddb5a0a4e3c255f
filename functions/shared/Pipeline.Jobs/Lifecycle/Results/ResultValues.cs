using Pipeline.Sql;

namespace Pipeline.Jobs;

/// <summary>How the values of a result are written for other programs: times as ISO 8601, binary values as base64, however deep they lie.</summary>
internal static class ResultValues
{
    /// <summary>The select list that makes the columns of a table ready for JSON.</summary>
    public static string ForJson(IEnumerable<ColumnSchema> columns) =>
        string.Join(", ", columns.Select(c => $"{Json(SqlText.Name(c.Name), c.Type)} AS {SqlText.Name(c.Name)}"));

    /// <summary>The select list that makes the columns texts. Times stay as spreadsheets read them.</summary>
    /// <param name="columns">The columns.</param>
    public static string ForText(IEnumerable<ColumnSchema> columns) =>
        string.Join(", ", columns.Select(c => $"{Text(SqlText.Name(c.Name), DuckDbType.Parse(c.Type))} AS {SqlText.Name(c.Name)}"));

    /// <summary>The SQL that prepares one value for JSON.</summary>
    public static string Json(string value, string type) => Change(value, DuckDbType.Parse(type), 0) ?? value;

    private static string Text(string value, DuckDbType type) => type.Name switch
    {
        "FLOAT" or "DOUBLE" => $"CASE WHEN {value} IS NOT NULL THEN CAST(to_json({value}) AS VARCHAR) END",
        "BLOB" => $"to_base64({value})",
        "LIST" or "ARRAY" or "STRUCT" or "MAP" => $"CAST(to_json({Change(value, type, 0) ?? value}) AS VARCHAR)",
        _ => $"CAST({value} AS VARCHAR)",
    };

    // Null where the value is right as it is.
    private static string? Change(string value, DuckDbType type, int depth)
    {
        Nesting.EnsureStack();
        switch (type.Name)
        {
            case "TIMESTAMP" or "TIMESTAMP_S" or "TIMESTAMP_MS" or "TIMESTAMP_NS":
                return $"replace(CAST({value} AS VARCHAR), ' ', 'T')";
            case "TIMESTAMP WITH TIME ZONE":
                return $"replace(replace(CAST({value} AS VARCHAR), ' ', 'T'), '+00', 'Z')";
            case "BLOB":
                return $"to_base64({value})";
            case "LIST" or "ARRAY":
                return Each(value, type.Children[0].Type, depth);
            case "MAP" when type.Children.Count == 2:
                return Each($"map_values({value})", type.Children[1].Type, depth) is { } values ? $"map(map_keys({value}), {values})" : null;
            case "STRUCT" when type.Children.All(c => !string.IsNullOrEmpty(c.Field)):
                var fields = type.Children.Select(c => (c.Field, Value: $"({value}).{SqlText.Name(c.Field!)}", c.Type)).Select(f => (f.Field, f.Value, Changed: Change(f.Value, f.Type, depth))).ToList();
                return fields.Exists(f => f.Changed is not null)
                    ? $"CASE WHEN {value} IS NOT NULL THEN struct_pack({string.Join(", ", fields.Select(f => $"{SqlText.Name(f.Field!)} := {f.Changed ?? f.Value}"))}) END" : null;
            default:
                return null;
        }
    }

    private static string? Each(string list, DuckDbType element, int depth) =>
        Change($"x{depth}", element, depth + 1) is { } changed ? $"list_transform({list}, lambda x{depth}: {changed})" : null;
}
