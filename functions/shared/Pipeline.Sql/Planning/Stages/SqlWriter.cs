namespace Pipeline.Sql;

/// <summary>Writes operators as SQL. Each becomes a SELECT whose columns have the names of the plan's.</summary>
/// <param name="leaf">Writes the operators that read tables and earlier stages.</param>
internal sealed class SqlWriter(Func<PlanNode, string> leaf)
{
    /// <summary>A select list, which cannot be empty.</summary>
    public static string List<T>(IEnumerable<T> items) =>
        string.Join(", ", items) is { Length: > 0 } list ? list : $"1 AS {SplitNames.None}";

    public static string Where(IEnumerable<string> conditions) =>
        string.Join(" AND ", conditions) is { Length: > 0 } all ? $" WHERE {all}" : "";

    public static string GroupBy(IReadOnlyList<IReadOnlyList<int>> sets, Func<int, string> key) => sets switch
    {
        [[]] => "",
        [var only] => $" GROUP BY {string.Join(", ", only.Select(key))}",
        _ => $" GROUP BY GROUPING SETS ({string.Join(", ", sets.Select(set => $"({string.Join(", ", set.Select(key))})"))})",
    };

    /// <summary>The query of an opaque operator, with its inputs as CTEs.</summary>
    public static string WithSources(OpaqueNode node, Func<PlanNode, string> from)
    {
        var sources = node.Sources.Select((source, i) => $"{SplitNames.Input(i)} AS (SELECT "
            + List(source.Plan.Columns.Zip(source.Names, (column, name) => $"{column} AS {SqlText.Name(name)}"))
            + $" FROM {from(source.Plan)})");
        return node.Sources.Count == 0 ? node.Query.Text : $"WITH {string.Join(", ", sources)} SELECT * FROM ({node.Query})";
    }

    /// <summary>A SELECT of exactly the columns of an operator, in their order and under these names.</summary>
    public string Write(PlanNode node, IReadOnlyList<string> names) => node switch
    {
        AggregateNode aggregate => Write(aggregate, names),
        _ => $"SELECT {List(node.Columns.Zip(names, (column, name) => $"{column} AS {name}"))} FROM {From(node)}",
    };

    /// <summary>A SELECT of at least the columns of an operator.</summary>
    public string Write(PlanNode node) => node switch
    {
        FilterNode filter => $"SELECT * FROM {From(filter.Input)}{Where(filter.Conditions.Select(Term))}",
        ProjectNode project => $"SELECT {List(project.Items.Select(Item))} FROM {From(project.Input)}",
        UnnestNode unnest =>
            Named($"SELECT {List(unnest.Input.Columns.Select(SqlExpr.Of).Concat(unnest.Calls))} FROM {From(unnest.Input)}", node),
        AggregateNode aggregate => Write(aggregate, [.. node.Columns.Select(column => column.Name)]),
        WindowNode window => $"SELECT *, {List(window.Calls.Select(Item))} FROM {From(window.Input)}",
        DistinctNode distinct => $"SELECT DISTINCT {(distinct.On.Count > 0 ? $"ON ({List(distinct.On)}) " : "")}{List(node.Columns)}"
            + $" FROM {From(distinct.Input)}{OrderBy(distinct.Order)}",
        SortNode sort => $"SELECT * FROM {From(sort.Input)}{OrderBy(sort.Keys)}{sort.Limit}",
        InnerJoinNode join => $"SELECT {List(node.Columns)} FROM {List(join.Relations.Select(From))}{Where(join.Conditions.Select(Term))}",
        JoinNode join => Write(join),
        ApplyNode { Result: { } result } apply => $"SELECT *, {Test(apply)} AS {result} FROM {From(apply.Input)}",
        ApplyNode apply => $"SELECT * FROM {From(apply.Input)} WHERE {(apply.IsNegated ? "NOT " : "")}{Test(apply)}",
        SetNode set =>
            string.Join($" {set.Operator} ", set.Sides.Select(side => $"({Write(side, [.. node.Columns.Select(c => c.Name)])})")),
        OpaqueNode { Output: [] } => $"SELECT 1 AS {SplitNames.None}",
        OpaqueNode opaque => Named(WithSources(opaque, From), node),
        _ => leaf(node),
    };

    private static string Term(SqlExpr condition) => $"({condition})";

    private static string Item(Assignment item) => item.Value.AsColumn == item.Column ? item.Column.Name : $"{item.Value} AS {item.Column}";

    private static string Named(string select, PlanNode node) =>
        $"SELECT * FROM ({select}) AS {SplitNames.Prefix}rows({List(node.Columns)})";

    private static string OrderBy(IReadOnlyList<SortKey> keys) =>
        keys.Count == 0 ? "" : $" ORDER BY {List(keys.Select(key => $"{key.Value} {key.Direction}"))}";

    private string From(PlanNode node) => $"({Write(node)})";

    private string Write(AggregateNode node, IReadOnlyList<string> names)
    {
        var items = node.Expressions.Zip(names, (value, name) => $"{value} AS {name}");
        return $"SELECT {List(items)} FROM {From(node.Input)}{GroupBy(node.Sets, i => SqlText.Number(i + 1))}";
    }

    private string Write(JoinNode join)
    {
        var kind = join.Kind.ToString().ToUpperInvariant();
        var conditions = join.NullGuards.Concat(join.Conditions).Select(Term).DefaultIfEmpty("true");
        var on = $" ON {string.Join(" AND ", conditions)}";
        return $"SELECT {List(join.Columns)} FROM {From(join.Left)} " + join.Method switch
        {
            JoinMethod.Positional => $"POSITIONAL JOIN {From(join.Right)}",
            JoinMethod.Asof => $"ASOF {kind} JOIN {From(join.Right)}{on}",
            JoinMethod.Lateral when join is { Kind: JoinKind.Inner, Conditions: [] } => $"CROSS JOIN {From(join.Right)}",
            _ => $"{kind} JOIN {From(join.Right)}{on}",
        };
    }

    private string Test(ApplyNode apply)
    {
        var subquery = $"(SELECT {List(apply.Subquery.Columns)} FROM {From(apply.Subquery)})";
        return apply.Kind switch
        {
            SubqueryKind.Scalar => subquery,
            SubqueryKind.Exists => $"EXISTS {subquery}",
            _ => $"(({List(apply.Operands)}) {apply.Comparison} ANY {subquery})",
        };
    }
}
