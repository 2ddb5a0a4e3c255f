namespace Pipeline.Sql;

/// <summary>
/// Statements that keep a query's result up to date with its inputs. A change is a row with a <see cref="Weight"/> of 1 if it is added and
/// -1 if it is removed, as in DBSP. Only the inputs are checkpointed; the rest is built again from them.
/// </summary>
/// <param name="Inputs">The inputs, which are updated first.</param>
/// <param name="Build">Creates the intermediate results from all rows of the inputs.</param>
/// <param name="Update">Brings them up to date with the changes of the inputs.</param>
/// <param name="ResultSql">The whole result, with columns named by <see cref="SplitNames.Column"/>.</param>
/// <param name="ChangesSql">After an update, the changes of the result.</param>
internal sealed record IncrementalPlan(
    IReadOnlyList<CurrentRows> Inputs, IReadOnlyList<string> Build, IReadOnlyList<UpdateStep> Update, string ResultSql, string ChangesSql)
{
    public const string Weight = SplitNames.Prefix + "weight";

    /// <summary>Whether <see cref="ResultSql"/> has an order that the query asks for.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>Queries for the rows that the clock has moved into or out of a <see cref="TemporalFilter"/>.</summary>
    public IReadOnlyList<string> ClockChanges { get; init; } = [];

    public IReadOnlyList<string> Description { get; init; } = [];

    /// <summary>Changes without those that cancel each other.</summary>
    public static string Consolidate(string changes, IEnumerable<string> columns)
    {
        var names = SqlWriter.List(columns);
        var summed = $"SELECT {names}, CAST(sum({Weight}) AS BIGINT) AS {SplitNames.Prefix}n FROM ({changes}) GROUP BY ALL";
        return $"SELECT {names}, CAST(sign({SplitNames.Prefix}n) AS INTEGER) AS {Weight} FROM (SELECT *, "
            + $"unnest({SizeGuards.Unguarded($"range(abs({SplitNames.Prefix}n))")}) FROM ({summed}) WHERE {SplitNames.Prefix}n <> 0)";
    }
}

/// <summary>A statement of an update.</summary>
/// <param name="Sql">The statement.</param>
/// <param name="UnlessEmpty">A table without whose rows it is skipped; null if it always runs.</param>
internal sealed record UpdateStep(string Sql, string? UnlessEmpty = null);

/// <summary>A leaf whose SQL is written already.</summary>
/// <param name="Query">A SELECT of at least its columns, under their names.</param>
/// <param name="Output">Its columns.</param>
internal sealed record SqlNode(string Query, IReadOnlyList<PlanColumn> Output) : PlanNode
{
    public override IReadOnlyList<PlanColumn> Columns => Output;

    /// <summary>Writes plans whose leaves are these, or scans of tables under their own names.</summary>
    public static SqlWriter Writer { get; } = new(leaf => leaf is ScanNode scan
        ? Writer!.Write(Scan(scan, SqlText.Name(scan.Table.Name), SqlText.Name))
        : ((SqlNode)leaf).Query);

    /// <summary>A scan of a relation that stores the columns of a table in its own way.</summary>
    /// <param name="scan">The scan.</param>
    /// <param name="from">The relation.</param>
    /// <param name="valueOf">The SQL for a column of the table, by its name.</param>
    /// <param name="weight">A further column, for the <see cref="IncrementalPlan.Weight"/> of changes; null for none.</param>
    public static PlanNode Scan(ScanNode scan, string from, Func<string, string> valueOf, PlanColumn? weight = null)
    {
        List<(PlanColumn Column, string Value)> items = [.. scan.Read.Select(column => (column, valueOf(column.Title)))];
        if (weight is not null) items.Add((weight, IncrementalPlan.Weight));
        var sql = $"SELECT {SqlWriter.List(items.Select(item => $"{item.Value} AS {item.Column}"))} FROM {from}";
        return new SqlNode(sql, items.ConvertAll(item => item.Column)).Where(scan.Conditions);
    }

    /// <summary>The <see cref="Result"/> as a statement of its own: equal plans give equal SQL.</summary>
    public static string Statement(PlanNode plan) => PlanColumn.Canonicalize(Result(plan));

    /// <summary>A SELECT of exactly the columns of a result, named by <see cref="SplitNames.Column"/>.</summary>
    public static string Result(PlanNode plan) => Writer.Write(plan, [.. plan.Columns.Select((_, i) => SplitNames.Column(i))]);
}
