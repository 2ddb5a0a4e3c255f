using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Places PIVOT and UNPIVOT. Each task unpivots its own rows. A PIVOT first aggregates by its groups and its pivot columns, as any
/// aggregation does, and DuckDB then only moves those values into their columns.
/// </summary>
internal sealed class PivotRule(Distributor distributor, OpaqueNode node)
{
    private static readonly HashSet<string> s_zeroWithoutRows = ["count", "count_star", "approx_count_distinct"];

    private static readonly HashSet<string> s_nullWithoutRows =
    [
        "sum", "min", "max", "avg", "mean", "median", "quantile_cont", "quantile_disc", "approx_quantile", "stddev", "stddev_samp",
        "stddev_pop", "variance", "var_samp", "var_pop", "any_value", "arg_min", "arg_max", "min_by", "max_by", "string_agg", "bool_and",
        "bool_or",
    ];

    private ExpressionCompiler Compiler => distributor.Compiler;

    private IReadOnlyList<string> Names => node.Sources[0].Names;

    /// <summary>The placement; null if the operator is no such statement, or one task should run it.</summary>
    public Placement? TryPlace(Placement input)
    {
        if (!distributor.Exchanges.Sizes.MayShuffle || input.IsSingle || node.Query.Columns.Count > 0) return null;
        var select = Compiler.ParseQuery(node.Query.Text);
        if (select.Object("from_table") is not { } pivot || pivot.Type() != "PIVOT") return null;
        var isUnpivot = pivot.Objects("pivots").Any(column => column.Texts("unpivot_names").Count > 0);
        return isUnpivot ? input.Then(rows => node with { Sources = [(rows, Names)] }, _ => null) : TryPlacePivot(input, select, pivot);
    }

    private static bool HasKnownEmptyValue(JsonObject tree) =>
        AggregateCall.Is(tree) && new AggregateCall(tree).Name is var name
        && (s_zeroWithoutRows.Contains(name) || s_nullWithoutRows.Contains(name));

    private Placement? TryPlacePivot(Placement input, JsonObject select, JsonObject pivot)
    {
        List<JsonObject> calls = [.. pivot.Objects("aggregates")];
        List<JsonObject> keys = [.. pivot.Objects("pivots").SelectMany(column => column.Objects("pivot_expressions"))];
        var used = calls.Concat(keys).SelectMany(Tree.Everything).Where(part => part.IsExpression("COLUMN_REF"))
            .Select(part => part.Texts("column_names")[0]).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var grouped = pivot.Texts("groups") is { Count: > 0 } listed ? listed : [.. Names.Where(name => !used.Contains(name))];
        if (calls.Count == 0 || !calls.TrueForAll(HasKnownEmptyValue) || used.Concat(grouped).Any(name => IndexOf(name) < 0)
            || calls.Concat(keys).SelectMany(Tree.Everything).Any(part => part.Text("class") is "LAMBDA" or "COLLATE"))
            return null;

        var groups = Compiler.Define([.. grouped.Select(name => TreeBuilder.Column(name)).Concat(keys).Select(Bind)], areRowWise: true);
        var values = Compiler.Define([.. calls.Select(Bind)], areRowWise: false);
        var cells = distributor.Aggregates.Place(new AggregateNode(input.Plan, groups, values), input);
        List<SqlExpr> rowKeys = [.. groups.Take(grouped.Count).Select(group => SqlExpr.Of(group.Column))];
        cells = distributor.Exchanges.Colocate(cells, rowKeys, "PIVOT needs all values of a row");

        // A cell without rows is null after the second step, where a count must be 0.
        List<PlanColumn> pivoted = [.. node.Output.Select(Compiler.CopyOf)];
        var items = node.Output.Select((column, i) => new Assignment(column, i >= grouped.Count
            && s_zeroWithoutRows.Contains(new AggregateCall(calls[(i - grouped.Count) % calls.Count]).Name)
                ? Compiler.FromText($"coalesce({pivoted[i]}, 0)") : SqlExpr.Of(pivoted[i]))).ToList();
        List<string> names = [.. groups.Concat(values).Select((_, i) => $"c{SqlText.Number(i)}")];
        var sql = new SqlExpr(OverCells(select, names, grouped.Count, keys.Count), []);
        return cells.Then(rows => new ProjectNode(new OpaqueNode(sql, pivoted, [(rows, names)]), items), _ => null);
    }

    // The same PIVOT over a relation with its groups, its pivot columns and its aggregates, in that order.
    private string OverCells(JsonObject select, List<string> names, int groups, int keys)
    {
        select = select.Copy();
        var pivot = select.Object("from_table")!;
        List<JsonObject> written = [.. pivot.Objects("pivots").SelectMany(own => own.Objects("pivot_expressions"))];
        foreach (var (key, name) in written.Zip(names.Skip(groups))) key.Become(TreeBuilder.Column(name));
        pivot["groups"] = new JsonArray([.. names.Take(groups).Select(name => JsonValue.Create(name))]);
        pivot["aggregates"] = new JsonArray([.. Compiler.Parse(names.Skip(groups + keys).Select(name => $"first({name}) AS {name}"))]);
        return Compiler.PrintQuery(select);
    }

    private int IndexOf(string name) => Names.ToList().FindIndex(own => SqlNames.Same(own, name));

    private SqlExpr Bind(JsonObject tree) => Compiler.Compile(tree.Replace(part => part.IsExpression("COLUMN_REF")
        && part.Texts("column_names") is [var name, ..] path
            ? TreeBuilder.Column([node.Sources[0].Plan.Columns[IndexOf(name)].Name, .. path.Skip(1)]) : null).WithAlias(""));
}
