namespace Pipeline.Sql.Postgres;

/// <summary>A query around another, which converts its columns. It is left out if it converts none.</summary>
internal sealed class Projection(BoundQuery query)
{
    private const string Alias = "\"$rows\"";

    /// <summary>The inner query's columns. An untyped literal stands for itself.</summary>
    public List<Value> Values { get; } =
    [
        .. query.Columns.Select((column, i) =>
            column.Value.Kind == Kind.Unknown ? column.Value : new Value(Reference(i), column.Value.Type)),
    ];

    public string From => $"({query.Sql}) AS {Alias}({string.Join(", ", query.Columns.Select((_, i) => $"c{i}"))})";

    public string Select(IReadOnlyList<Value> values)
    {
        if (values.Zip(Values).All(pair => pair.First.Sql == pair.Second.Sql && !pair.First.IsNull)) return query.Sql;
        var items = values.Zip(query.Columns, (value, column) => $"{value} AS {SqlText.Name(column.Name)}");
        return $"SELECT {string.Join(", ", items)} FROM {From}";
    }

    private static string Reference(int index) => $"{Alias}.c{index}";
}
