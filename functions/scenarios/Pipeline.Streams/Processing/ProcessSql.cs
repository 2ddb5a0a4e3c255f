using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>The statements around a process function, which emits JSON.</summary>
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

    /// <summary>
    /// The due rows of a query, by key and time: the function's inputs, the time, the key and its state. Each key begins with a row that
    /// has only the last two, and its events have only the others.
    /// </summary>
    public string Step(string rows, long horizon)
    {
        const string Due = SplitNames.Prefix + "due", Keys = SplitNames.Prefix + "keys";
        var parts = plan.Key.Select((position, i) => (Name: $"k{SqlText.Number(i)}", Value: SplitNames.Column(position))).ToList();
        var inputs = function.Inputs
            .Select((input, i) => (Name: $"v{SqlText.Number(i)}", Value: EventBinder.ColumnSql(ValueOf(input), input.Type))).ToList();
        var items = parts.Select(part => $"CAST({part.Value} AS VARCHAR) AS {part.Name}")
            .Concat(inputs.Select(input => $"{input.Value} AS {input.Name}"));
        var (key, values) = (string.Join(", ", parts.Select(part => part.Name)), string.Join(", ", inputs.Select(input => input.Name)));
        var isSameKey = string.Join(" AND ", parts.Select(part => $"d.{part.Name} IS NOT DISTINCT FROM k.{part.Name}"));
        return $"""
            WITH {Due} AS MATERIALIZED (
                SELECT {string.Join(", ", items)}, epoch_us({SplitNames.Column(plan.Time)}) AS time, row_number() OVER () AS arrival
                FROM {Named(rows)}),
            {Keys} AS MATERIALIZED (
                SELECT *, row_number() OVER (ORDER BY key) AS id
                FROM (SELECT *, CAST(json_array({key}) AS VARCHAR) AS key, true AS has_events FROM (SELECT DISTINCT {key} FROM {Due}))
                FULL JOIN {KeyedStates.Table} USING (key)
                WHERE has_events OR timer < {SqlText.Number(horizon)})
            SELECT {values}, time, key, state FROM (
                SELECT id, time, arrival, {values} FROM {Due} d JOIN {Keys} k ON has_events AND {isSameKey}
                UNION ALL BY NAME SELECT id, key, state FROM {Keys})
            ORDER BY id, time NULLS FIRST, arrival
            """;
    }

    private string Named(string rows) => $"({rows}) AS input({string.Join(", ", plan.Input.Select((_, i) => SplitNames.Column(i)))})";

    private string ValueOf(ColumnSchema input)
    {
        var (position, given) = plan.Input.Index().First(column => SqlNames.Same(column.Item.Name, input.Name));
        return LosslessCast.Of(SplitNames.Column(position), given.Type, input);
    }
}
