namespace Pipeline.Sql;

/// <summary>An input of an <see cref="IncrementalPlan"/>: rows that are cached beside the states from which they follow.</summary>
/// <param name="Number">Its number among the inputs.</param>
/// <param name="Sql">The rows of the keys whose states are in the plan's block.</param>
/// <param name="Keys">The columns of a row and of a state that hold these keys; none if all rows must be computed each time.</param>
internal sealed record CurrentRows(int Number, string Sql, IReadOnlyList<(string Row, string State)> Keys)
{
    /// <summary>The name of the cache.</summary>
    public string Table => $"{SplitNames.Prefix}current{SqlText.Number(Number)}";

    /// <summary>The name of its latest changes: its columns, and <see cref="IncrementalPlan.Weight"/>.</summary>
    public string Changes => $"{Table}_changes";

    /// <summary>The condition for the states that belong to it.</summary>
    public string States { get; init; } = "true";

    /// <summary>The SQL for a column of the query, over the cache.</summary>
    public Func<string, string> ValueOf { get; init; } = name => name;

    public bool HasNullKeys { get; init; } = true;

    /// <summary>The condition for a row that lacks a value (see <see cref="UnavailableValue"/>); empty if none can.</summary>
    public string IsIncomplete { get; init; } = "";
}
