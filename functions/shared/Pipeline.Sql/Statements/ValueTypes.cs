namespace Pipeline.Sql;

/// <summary>The types of the values that a MERGE or UPDATE writes, as DuckDB binds them.</summary>
internal sealed class ValueTypes
{
    private readonly Dictionary<(MergeMatch Side, string Value), string> _types = [];

    private ValueTypes()
    {
    }

    /// <summary>Binds the values of a statement.</summary>
    /// <param name="statement">The statement.</param>
    /// <param name="target">The table.</param>
    /// <param name="describe">Gives the columns of a query.</param>
    /// <exception cref="SqlException">A value does not bind, or a <c>*</c> would drop a column of the source.</exception>
    public static async Task<ValueTypes> BindAsync(
        MergeStatement statement, StatementTarget target, Func<string, Task<IReadOnlyList<ColumnSchema>>> describe)
    {
        var result = new ValueTypes();
        var sides = statement.Clauses.SelectMany(clause => ChangeQuery.ValuesOf(clause, statement, target).Values
            .Select(value => (clause.Match, Value: value))).Distinct().GroupBy(item => item.Match, item => item.Value).ToList();
        if (sides.Count == 0) return result;

        // One query has them all: for each side a row id and its values, and then the source's columns.
        var relations = sides.Select(side =>
        {
            var rowId = side.Key == MergeMatch.SourceOnly ? "0" : $"{SqlText.Name(statement.Alias)}.{SqlText.Name(MetadataColumns.RowId)}";
            var items = side.Prepend(rowId).Select((value, i) => $"{value} AS \"${side.Key}{SqlText.Number(i)}\"");
            return $"(SELECT {string.Join(", ", items)}\nFROM {ChangeQuery.From(statement, target, side.Key)})";
        });
        if (statement.Clauses.Any(clause => clause.Values is null)) relations = relations.Append(ChangeQuery.Source);
        var probe = $"{ChangeQuery.Ctes(statement)}\nSELECT * FROM {string.Join(", ", relations)}";
        var columns = new Queue<ColumnSchema>(await describe(probe));
        foreach (var side in sides)
        {
            columns.Dequeue();
            foreach (var value in side) result._types[(side.Key, value)] = columns.Dequeue().Type;
        }

        EnsureNoneIsDropped([.. columns.Select(column => column.Name)], statement, target);
        return result;
    }

    /// <summary>The type of a value of <see cref="ChangeQuery.ValuesOf"/>.</summary>
    public string Of(MergeMatch side, string value) => _types[(side, value)];

    // A column that the statement uses, such as the operation of a change feed, is meant to be left out.
    private static void EnsureNoneIsDropped(IReadOnlyList<string> source, MergeStatement statement, StatementTarget target)
    {
        var expressions = string.Join('\n', statement.Clauses
            .SelectMany(clause => (clause.Values ?? []).Select(value => value.Value.Text).Append(clause.Condition?.Text))
            .Append(statement.Source?.On));
        var dropped = source.Except(target.Schema.Columns.Select(column => column.Name), StringComparer.OrdinalIgnoreCase)
            .Where(name => !SqlTokens.Mentions(expressions, name)).Select(SqlText.Name).ToList();
        if (dropped.Count == 0) return;
        var names = string.Join(", ", dropped);
        throw new SqlException(SqlErrorKind.Binding,
            $"The target table lacks the source's {(dropped.Count == 1 ? "column" : "columns")} {names}, whose values would be lost. "
            + $"To leave them out, merge USING (SELECT * EXCLUDE ({names}) FROM …). To keep them, write MERGE WITH SCHEMA EVOLUTION.");
    }
}
