namespace Pipeline.Sql;

/// <summary>The rows of an INSERT, before they are cast to the columns of its target.</summary>
/// <param name="Query">The SELECT or VALUES.</param>
/// <param name="Columns">Its columns.</param>
internal sealed record InsertedRows(string Query, IReadOnlyList<InsertedColumn> Columns)
{
    /// <summary>Binds the rows of a statement.</summary>
    /// <param name="statement">The statement.</param>
    /// <param name="describe">Gives the columns of a query.</param>
    /// <exception cref="SqlException">They do not bind.</exception>
    public static async Task<InsertedRows> BindAsync(InsertStatement statement, Func<string, Task<IReadOnlyList<ColumnSchema>>> describe)
    {
        if (await ValuesList.BindAsync(statement, describe) is { } values) return values;
        var columns = await describe(ChangeQuery.Outline(statement));
        return new InsertedRows(statement.Query.ToString(), [.. columns.Select(ColumnOf)]);
    }

    private static InsertedColumn ColumnOf(ColumnSchema column) => column.Name.StartsWith(LongLists.MixedColumn, StringComparison.Ordinal)
        ? new InsertedColumn(column.Name, [.. DuckDbType.Parse(column.Type).Children.Select(field => field.Type.Text)])
        : new InsertedColumn(column.Name, [column.Type]);
}

/// <summary>A column of <see cref="InsertedRows"/>.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Types">The types of its values; none if all are NULL. With several, it is a struct with a field for each.</param>
internal sealed record InsertedColumn(string Name, IReadOnlyList<string> Types)
{
    /// <summary>The field that has the values of one of the types, and is null in the other rows.</summary>
    public static string Field(int type) => $"t{SqlText.Number(type)}";

    /// <summary>The SQL of its value as it is written to a column of the target.</summary>
    public string CastTo(StatementTarget target, ColumnSchema column, string value)
    {
        if (Types.Count < 2) return target.Cast(value, Types.SingleOrDefault(), column);
        var casts = Types.Select((type, i) => LosslessCast.Of($"struct_extract({value}, '{Field(i)}')", type, column));
        return target.Cast($"coalesce({string.Join(", ", casts)})", null, column);
    }
}
