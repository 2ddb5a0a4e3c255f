using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Spreads a result over tasks, as DISTRIBUTE BY and SORT BY do in Spark. The rows of a group are consecutive in one.</summary>
/// <param name="By">The columns of a group's key; none if any row may go to any task.</param>
/// <param name="SortBy">The columns that order the rows of a group, each optionally followed by ASC or DESC.</param>
/// <param name="Tasks">The min number of tasks, however small the result is.</param>
internal sealed record ResultDistribution(IReadOnlyList<string> By, IReadOnlyList<string> SortBy, int Tasks)
{
    /// <exception cref="SqlException">The query asks for an order that its rows would lose.</exception>
    public static void EnsureUnordered(JsonObject query)
    {
        var modifiers = query.Objects("modifiers").ToList();
        var selectsRows = ModifierBinder.LimitOf(query) is not null || modifiers.Exists(one => one.Objects("distinct_on_targets").Any());
        if (selectsRows || !modifiers.Exists(modifier => modifier.Objects("orders").Any())) return;
        throw new SqlException(SqlErrorKind.Forbidden,
            "The rows are spread over tasks, so ORDER BY would have no effect. Remove it. To order each group's rows, set 'sortBy'.");
    }

    /// <summary>Sorts a query by group. That is right in one task, and the planner relaxes it to a sort of each hash partition.</summary>
    /// <exception cref="SqlException">The result lacks a column.</exception>
    public string Sort(string sql, IReadOnlyList<ColumnSchema> result)
    {
        var order = KeysIn(result).Select(key => SqlText.Number(key + 1)).Concat(SortBy.Select(term => SortKeyOf(term, result)));
        return $"SELECT * FROM (\n{sql}\n) ORDER BY {string.Join(", ", order)}";
    }

    /// <summary>The positions of the key's columns.</summary>
    public List<int> KeysIn(IReadOnlyList<ColumnSchema> result) => [.. By.Select(name => PositionOf(name, result))];

    /// <summary>A task's rows as <c>c0</c>, <c>c1</c> and so on, followed by <c>is_first</c>, which is true where a group starts.</summary>
    public string MarkGroups(string sql, IReadOnlyList<ColumnSchema> result)
    {
        var changes = KeysIn(result).Select(key => $" OR c{key} IS DISTINCT FROM lag(c{key}) OVER ()");
        var isFirst = By.Count == 0 ? "false" : $"row_number() OVER () = 1{string.Concat(changes)}";
        return $"SELECT *, {isFirst} AS is_first FROM (\n{sql}\n) AS r({string.Join(", ", result.Select((_, i) => $"c{i}"))})";
    }

    private static string SortKeyOf(string term, IReadOnlyList<ColumnSchema> result)
    {
        var direction = Array.Find([" ASC", " DESC"], word => term.EndsWith(word, StringComparison.OrdinalIgnoreCase));
        if (direction is null || result.Any(column => NameScope.Same(column.Name, term))) direction = "";
        return SqlText.Number(PositionOf(term[..^direction.Length], result) + 1) + direction;
    }

    private static int PositionOf(string name, IReadOnlyList<ColumnSchema> result) =>
        result.Index().Where(column => NameScope.Same(column.Item.Name, name)).ToList() switch
        {
            [var only] => only.Index,
            [] => throw new SqlException(SqlErrorKind.Binding,
                $"The query returns no column '{name}' to group or sort by.{NearestName.Hint(name, result.Select(own => own.Name))}"),
            _ => throw new SqlException(SqlErrorKind.Binding, $"The query returns several columns '{name}'. Rename all but one."),
        };
}
