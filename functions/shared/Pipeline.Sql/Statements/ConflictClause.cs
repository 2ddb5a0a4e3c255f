namespace Pipeline.Sql;

/// <summary>The ON CONFLICT of an INSERT, which makes it a MERGE by a key.</summary>
/// <param name="Columns">The columns of the key; none if it names none.</param>
/// <param name="Constraint">The name of the key; null if it names none.</param>
/// <param name="Update">What happens to the existing row; null for DO NOTHING.</param>
internal sealed record ConflictClause(IReadOnlyList<string> Columns, string? Constraint, MergeClause? Update)
{
    /// <summary>The name of the row that was to be inserted.</summary>
    public const string Excluded = "excluded";

    private const string Position = "\"$position\"";

    /// <summary>The MERGE that has the effect of an INSERT with this clause.</summary>
    /// <param name="insert">The INSERT.</param>
    /// <param name="rows">The SELECT of its rows, with the columns and types of its target.</param>
    /// <param name="keys">The columns of each key that the clause is for.</param>
    public MergeStatement ToMerge(InsertStatement insert, string rows, IReadOnlyList<IReadOnlyList<string>> keys)
    {
        var alias = SqlText.Name(insert.Alias);
        if (Update is null && keys.Count > 0) rows = FirstOfEachKey(insert, rows, keys);
        // A join for each key can be distributed, and one with OR could not.
        foreach (var key in keys.Skip(1))
            rows = $"SELECT * FROM ({rows}) AS {Excluded} ANTI JOIN {SqlText.Name(insert.Target)} AS {alias} ON {Matches(key)}";
        var inserts = new MergeClause(MergeMatch.SourceOnly, null, RowAction.Insert, null);
        return new MergeStatement("MERGE", insert.Target, insert.Alias, Update is null ? [inserts] : [Update, inserts])
        {
            Source = new MergeSource($"({rows}) AS {Excluded}", Excluded, keys.Count == 0 ? "false" : Matches(keys[0])),
            With = insert.With,
            Returning = insert.Returning,
        };

        string Matches(IEnumerable<string> key) =>
            string.Join(" AND ", key.Select(SqlText.Name).Select(column => $"{alias}.{column} = {Excluded}.{column}"));
    }

    // New rows that agree in only one of several keys are left to fail the key check: which of them wins depends on all before.
    private static string FirstOfEachKey(InsertStatement insert, string rows, IReadOnlyList<IReadOnlyList<string>> keys)
    {
        var columns = string.Join(", ", keys.SelectMany(key => key).Distinct().Select(SqlText.Name));
        var hasNoKey = string.Join(" AND ", keys.Select(key => $"({string.Join(" OR ", key.Select(c => $"{SqlText.Name(c)} IS NULL"))})"));
        // Numbering takes one task, so only rows that have an order get it.
        var hasOrder = SqlTokens.Contains(insert.Query.Text, "ORDER") || new TableReferences(insert.Query.Text).All.Count == 0;
        return $"SELECT * EXCLUDE ({Position}) FROM (SELECT *, {(hasOrder ? "row_number() OVER ()" : "0")} AS {Position} FROM ({rows})) "
            + $"QUALIFY row_number() OVER (PARTITION BY {columns} ORDER BY {Position}) = 1 OR {hasNoKey}";
    }
}
