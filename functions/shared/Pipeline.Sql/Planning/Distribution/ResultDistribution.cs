using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Spreads a result over tasks, as DISTRIBUTE BY and SORT BY do in Spark. The rows of a group are consecutive in one.</summary>
/// <param name="By">The columns of a group's key; none if any row may go to any task.</param>
/// <param name="SortBy">The columns that order the rows of a group, each optionally followed by ASC or DESC.</param>
/// <param name="Tasks">The min number of tasks, however small the result is.</param>
internal sealed record ResultDistribution(IReadOnlyList<string> By, IReadOnlyList<string> SortBy, int Tasks)
{
    /// <summary>While it is planned, the fields of the record that reads the rows; null if all columns are used.</summary>
    internal IReadOnlyList<RecordField>? Fields { get; init; }

    /// <exception cref="SqlException">The query asks for an order that its rows would lose.</exception>
    public void EnsureUnordered(JsonObject query)
    {
        var modifiers = query.Objects("modifiers").ToList();
        if (!modifiers.Exists(modifier => modifier.Objects("orders").Any())) return;
        var selectsRows = ModifierBinder.LimitOf(query) is not null || modifiers.Exists(one => one.Objects("distinct_on_targets").Any());
        if (selectsRows && SortBy.Count > 0) return;
        var advice = selectsRows ? "If it only selects rows, put it in a subquery." : "Remove it.";
        throw new SqlException(SqlErrorKind.Forbidden,
            $"The rows are spread over tasks, so they would lose the order of ORDER BY. {advice} To order a group's rows, set 'sortBy'.");
    }

    /// <summary>
    /// Drops a query's unused columns, and sorts it by group. That is right in one task, and the planner relaxes it to a sort of each hash
    /// partition.
    /// </summary>
    /// <exception cref="SqlException">The result lacks a column.</exception>
    public string Rewrite(string sql, IReadOnlyList<ColumnSchema> result)
    {
        var order = KeysIn(result).Select(key => (Position: key, Direction: ""))
            .Concat(SortBy.Select(term => SortKeyOf(term, result))).ToList();
        // The error for a field without a column suggests one of all.
        var keepsAll = Fields?.All(field => result.Any(column => field.Matches(column.Name))) != true;
        var kept = Enumerable.Range(0, result.Count)
            .Where(i => keepsAll || order.Exists(key => key.Position == i) || Fields!.Any(field => field.Matches(result[i].Name))).ToList();
        var select = Select(sql, result, kept);
        var keys = order.Select(key => SqlText.Number(kept.IndexOf(key.Position) + 1) + key.Direction);
        return order.Count == 0 ? select : $"{select} ORDER BY {string.Join(", ", keys)}";
    }

    /// <summary>The positions of the key's columns.</summary>
    public List<int> KeysIn(IReadOnlyList<ColumnSchema> result) => [.. By.Select(name => PositionOf(name, result))];

    /// <summary>A task's rows as <c>c0</c>, <c>c1</c> and so on, followed by <c>is_first</c>, which is true where a group starts.</summary>
    public string MarkGroups(string sql, IReadOnlyList<ColumnSchema> result)
    {
        var changes = KeysIn(result).Select(key => $" OR c{key} IS DISTINCT FROM lag(c{key}) OVER ()");
        var isFirst = By.Count == 0 ? "false" : $"row_number() OVER () = 1{string.Concat(changes)}";
        return $"SELECT *, {isFirst} AS is_first {From(sql, result)}";
    }

    // Positions tell repeated names apart, but only names let a task skip the other columns of a whole table.
    private static string Select(string sql, IReadOnlyList<ColumnSchema> result, List<int> kept) =>
        kept.Count < result.Count && result.DistinctBy(column => column.Name, StringComparer.OrdinalIgnoreCase).Count() == result.Count
            ? $"SELECT {string.Join(", ", kept.Select(i => SqlText.Name(result[i].Name)))} FROM (\n{sql}\n)"
            : $"SELECT {string.Join(", ", kept.Select(i => $"c{i} AS {SqlText.Name(result[i].Name)}"))} {From(sql, result)}";

    private static string From(string sql, IReadOnlyList<ColumnSchema> result) =>
        $"FROM (\n{sql}\n) AS r({string.Join(", ", result.Select((_, i) => $"c{i}"))})";

    private static (int Position, string Direction) SortKeyOf(string term, IReadOnlyList<ColumnSchema> result)
    {
        var direction = Array.Find([" ASC", " DESC"], word => term.EndsWith(word, StringComparison.OrdinalIgnoreCase));
        if (direction is null || result.Any(column => SqlNames.Same(column.Name, term))) direction = "";
        return (PositionOf(term[..^direction.Length], result), direction);
    }

    private static int PositionOf(string name, IReadOnlyList<ColumnSchema> result) =>
        result.Index().Where(column => SqlNames.Same(column.Item.Name, name)).ToList() switch
        {
            [var only] => only.Index,
            [] => throw new SqlException(SqlErrorKind.Binding,
                $"The query returns no column '{name}' to group or sort by.{NearestName.Hint(name, result.Select(own => own.Name))}"),
            _ => throw new SqlException(SqlErrorKind.Binding, $"The query returns several columns '{name}'. Rename all but one."),
        };
}
