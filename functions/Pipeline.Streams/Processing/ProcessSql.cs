using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>The statements around a process function, which takes and emits JSON.</summary>
internal sealed class ProcessSql(ProcessPlan plan, ProcessFunction function)
{
    /// <summary>The table that takes the rows of a step.</summary>
    public const string Emitted = SplitNames.Prefix + "emitted";

    /// <summary>Those rows with their types.</summary>
    public string Output => $"SELECT unnest(CAST(CAST(json AS JSON) AS STRUCT({Fields}))) FROM {Emitted}";

    private string Fields => string.Join(", ", function.Outputs.Select(column => $"{SqlText.Name(column.Name)} {column.Type}"));

    /// <summary>A statement that fails if a row of a query does not fit the function's event type.</summary>
    public string Check(string rows)
    {
        var values = function.Inputs.Select(input => !function.NotNull.Contains(input.Name) ? ValueOf(input)
            : $"coalesce({ValueOf(input)}, error({SqlText.Literal($"{function.Name} needs a value of '{input.Name}'")}))");
        return $"SELECT max(hash({string.Join(", ", values)})) FROM {Named(rows)}";
    }

    /// <summary>Key, time and JSON of the due rows of a query, by key and time. A key's state comes first, without a time.</summary>
    public string Step(string rows, long horizon)
    {
        var key = string.Join(", ", plan.Key.Select(position => $"CAST({SplitNames.Column(position)} AS VARCHAR)"));
        var fields = function.Inputs.Select(input => $"{SqlText.Literal(input.Name)}, {ForJson(ValueOf(input), input.Type)}");
        return $"""
            WITH {SplitNames.Prefix}due AS MATERIALIZED (
                SELECT CAST(json_array({key}) AS VARCHAR) AS key, epoch_us({SplitNames.Column(plan.Time)}) AS time,
                    CAST(json_object({string.Join(", ", fields)}) AS VARCHAR) AS json, row_number() OVER () AS arrival
                FROM {Named(rows)})
            FROM {SplitNames.Prefix}due
            UNION ALL SELECT key, NULL, state, 0 FROM {KeyedStates.Table}
            WHERE state IS NOT NULL AND (timer < {SqlText.Number(horizon)} OR key IN (SELECT key FROM {SplitNames.Prefix}due))
            ORDER BY key, time NULLS FIRST, arrival
            """;
    }

    private static string ForJson(string value, string type) => type is [.. var element, '[', ']']
        ? $"list_transform({value}, lambda item: {ScalarForJson("item", element)})" : ScalarForJson(value, type);

    // In the forms that System.Text.Json reads without a loss.
    private static string ScalarForJson(string value, string type) => type switch
    {
        _ when type.StartsWith("TIMESTAMP", StringComparison.Ordinal) => $"strftime(CAST({value} AS TIMESTAMP), '%Y-%m-%dT%H:%M:%S.%fZ')",
        _ when type.StartsWith("DECIMAL", StringComparison.Ordinal) => $"CAST({value} AS VARCHAR)",
        _ => value,
    };

    private string Named(string rows) => $"({rows}) AS input({string.Join(", ", plan.Input.Select((_, i) => SplitNames.Column(i)))})";

    private string ValueOf(ColumnSchema input)
    {
        var (position, given) = plan.Input.Index().First(column => NameScope.Same(column.Item.Name, input.Name));
        return LosslessCast.Of(SplitNames.Column(position), given.Type, input);
    }
}
