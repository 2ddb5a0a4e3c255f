using static Pipeline.Sql.IncrementalPlan;

namespace Pipeline.Sql;

/// <summary>An operator after an update.</summary>
/// <param name="Rows">All its rows.</param>
/// <param name="Changes">How they have changed: its columns, and then a weight. Null if it is static.</param>
internal sealed record Flow(PlanNode Rows, PlanNode? Changes)
{
    /// <summary>The SQL of the changes, with the weight under its own name.</summary>
    public string ChangesSql =>
        $"SELECT {string.Concat(Rows.Columns.Distinct().Select(column => $"{column}, "))}{Changes!.Columns[^1]} AS {Weight} "
        + $"FROM ({SqlNode.Writer.Write(Changes)})";
}

/// <summary>Collects the statements of an <see cref="IncrementalPlan"/>, and names their tables.</summary>
internal sealed class DeltaWriter(ExpressionCompiler compiler)
{
    private int _tables;

    public List<string> Build { get; } = [];

    public List<UpdateStep> Update { get; } = [];

    public static string Select(PlanNode node) => $"SELECT {Names(node)} FROM ({SqlNode.Writer.Write(node)})";

    public static string Names(PlanNode node) => SqlWriter.List(node.Columns.Distinct());

    /// <summary>The condition that a row has one of the keys in a table of <see cref="Keys"/>.</summary>
    public static string Matches(IEnumerable<(SqlExpr Value, int Position)> key, string keys) => string.Join(
        " AND ", key.Select(part => $"({part.Value}) IS NOT DISTINCT FROM {keys}.{SplitNames.Key(part.Position)}").DefaultIfEmpty("true"));

    /// <summary>The rows of a plan that have one of some keys. They are picked as early as possible, as runtime filters do.</summary>
    public static PlanNode Restrict(PlanNode node, IReadOnlyList<(SqlExpr Value, int Position)> key, string keys)
    {
        if (key.Count == 0) return node;
        if (node is FilterNode) return node.MapInputs(input => Restrict(input, key, keys));
        if (node is ProjectNode project)
        {
            var values = project.Items.DistinctBy(item => item.Column).ToDictionary(item => item.Column, item => item.Value);
            return project with { Input = Restrict(project.Input, [.. key.Select(k => (k.Value.Substitute(values), k.Position))], keys) };
        }

        if (node is InnerJoinNode or JoinNode { IsRowWiseOnLeft: true })
        {
            var inputs = node is JoinNode join ? [join.Left] : node.Inputs;
            node = node.MapInputs(input => inputs.Any(own => ReferenceEquals(own, input))
                ? Restrict(input, [.. key.Where(part => part.Value.IsOver(input.Columns.ToHashSet()))], keys)
                : input);
        }

        return new SqlNode(
            $"SELECT {Names(node)} FROM ({SqlNode.Writer.Write(node)}) SEMI JOIN {keys} ON {Matches(key, keys)}", node.Columns);
    }

    public static List<(SqlExpr Value, int Position)> Numbered(IEnumerable<SqlExpr> key) => [.. key.Select((value, i) => (value, i))];

    public PlanColumn NewWeight() => compiler.NewColumn("weight", "INTEGER");

    /// <summary>Stores the result of a query during an update, and returns the name of its table.</summary>
    public string Store(string sql)
    {
        var table = NewTable();
        Update.Add(new UpdateStep($"CREATE OR REPLACE TABLE {table} AS {sql}"));
        return table;
    }

    /// <summary>Stores the distinct keys of the changes of some inputs.</summary>
    public string Keys(IEnumerable<(Flow Input, IReadOnlyList<SqlExpr> Key)> inputs) => Store("SELECT DISTINCT * FROM ("
        + string.Join(" UNION ALL ", inputs.Where(input => input.Input.Changes is not null).Select(input =>
            $"SELECT {SqlWriter.List(input.Key.Select((value, i) => $"{value} AS {SplitNames.Key(i)}"))} FROM ({input.Input.ChangesSql})"))
        + ")");

    /// <summary>An operator with the changes that a query gives: its columns and <see cref="Weight"/>.</summary>
    public Flow WithChanges(PlanNode rows, string changes)
    {
        var weight = NewWeight();
        return new Flow(rows, new SqlNode($"SELECT * RENAME ({Weight} AS {weight}) FROM {Store(changes)}", [.. rows.Columns, weight]));
    }

    /// <summary>Materializes an operator. Returns a plan that reads it, and the name of its table.</summary>
    public (PlanNode Rows, string Table) Materialize(PlanNode node)
    {
        var table = NewTable();
        Build.Add($"CREATE OR REPLACE TABLE {table} AS {Select(node)}");
        return (new SqlNode($"SELECT * FROM {table}", node.Columns), table);
    }

    /// <summary>Replaces the materialized rows of some keys.</summary>
    /// <param name="stored">The materialized operator.</param>
    /// <param name="key">The key, over its columns.</param>
    /// <param name="keys">The table of keys.</param>
    /// <param name="fresh">The table of their new rows.</param>
    public Flow Replace((PlanNode Rows, string Table) stored, IReadOnlyList<SqlExpr> key, string keys, string fresh)
    {
        var (names, matches) = (Names(stored.Rows), Matches(Numbered(key), keys));
        var both = $"SELECT {names}, 1 AS {Weight} FROM {fresh} "
            + $"UNION ALL SELECT {names}, -1 FROM {stored.Table} SEMI JOIN {keys} ON {matches}";
        var flow = WithChanges(stored.Rows, Consolidate(both, stored.Rows.Columns.Distinct().Select(column => column.Name)));
        Update.Add(new UpdateStep($"DELETE FROM {stored.Table} USING {keys} WHERE {matches}", keys));
        Update.Add(new UpdateStep($"INSERT INTO {stored.Table} SELECT {names} FROM {fresh}", fresh));
        return flow;
    }

    private string NewTable() => $"{SplitNames.Prefix}step{SqlText.Number(_tables++)}";
}
