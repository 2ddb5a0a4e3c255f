using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Moves the OVER calls that run across windows into a SELECT of their own, because a stream computes one window at a time.
/// <code>
/// select k, sum(x) - lag(sum(x)) over (partition by k order by window_start) as d from events group by k, tumble(t, '1m')
///
/// select k, value1 - lag(value1) over (partition by k order by window_start) as d
/// from (select k, sum(x) as value1, window_start from events group by k, tumble(t, '1m'))
/// </code>
/// </summary>
internal sealed class CrossWindowRewriter
{
    private const string Form = "Group by the window in a subquery, and apply OVER in a SELECT around it: SELECT k, lag(n) OVER "
        + "(PARTITION BY k ORDER BY window_start) FROM (SELECT k, window_start, sum(x) AS n … GROUP BY k, tumble(…))";

    private readonly ExpressionCompiler _compiler;
    private readonly WindowedSelect _select;
    private readonly HashSet<string> _mentioned;

    // The items of the subquery, each with its expanded expression.
    private readonly List<(JsonObject Item, JsonObject Value)> _columns = [];

    private CrossWindowRewriter(ExpressionCompiler compiler, JsonObject select)
    {
        (_compiler, _select) = (compiler, new WindowedSelect(select));
        var names = select.Everything().SelectMany(node => node.Texts("column_names").Append(node.Text("alias")));
        _mentioned = names.ToHashSet(StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Rewrites a query in place, and returns whether it has changed.</summary>
    /// <exception cref="SqlException">A SELECT cannot be rewritten.</exception>
    public static bool Rewrite(ExpressionCompiler compiler, JsonObject query, string sql)
    {
        var selects = WindowedSelect.WithCallsAcrossWindows(query);
        foreach (var select in selects)
        {
            if (FindObstacle(select) is { } obstacle)
            {
                var position = SqlPosition.Of(new WindowedSelect(select).CallsAcrossWindows()[0], sql);
                throw new SqlException(
                    SqlErrorKind.Forbidden, $"In a stream, an OVER across windows cannot be used with {obstacle}. {Form}.", position);
            }

            select.Become(new CrossWindowRewriter(compiler, select).Split());
        }

        return selects.Count > 0;
    }

    /// <summary>The rewritten text of a stream's query. A query that needs no change, or is invalid, is returned as it is.</summary>
    public static async Task<string> RewriteAsync(string sql, CancellationToken ct)
    {
        if (!SqlTokens.Contains(sql, "OVER")) return sql;
        using var binder = new QueryBinder([]);
        var compiler = new ExpressionCompiler(binder, ct);
        try
        {
            var query = await binder.Parser.ParseAsync(FlinkSyntax.Translate(sql, []), ct);
            DoubleLiterals.ToCasts(compiler, query, [query]);
            if (!Rewrite(compiler, query, sql)) return sql;
            var printed = compiler.PrintQuery(query);
            // DuckDB misprints a few literals.
            return TreeComparer.Same(query, compiler.ParseQuery(printed)) ? printed : sql;
        }
        catch (Exception e) when (e is SqlException or CannotSplitException)
        {
            return sql;
        }
    }

    private static string? FindObstacle(JsonObject select)
    {
        if (select.Objects("modifiers").Any(modifier => modifier.Type() != "ORDER_MODIFIER"))
            return "LIMIT or DISTINCT, which apply to each window";
        var values = select.Objects("select_list").SelectMany(RowWise.WithoutSubqueries);
        return values.Any(node => node.IsExpression("STAR") || SelectBinder.IsUnnest(node)) ? "*, COLUMNS or unnest" : null;
    }

    private static string NameOf(JsonObject item) =>
        item.Text("alias") is { Length: > 0 } alias ? alias : item.Texts("column_names").LastOrDefault("");

    private static bool IsConstant(JsonObject expression) => !expression.Everything()
        .Any(node => node.Text("class") is "COLUMN_REF" or "WINDOW" or "SUBQUERY" || AggregateCall.Is(node));

    // The window's time must stay one column however it is spelled, because only one column has the watermark.
    private static bool AreEqual(JsonObject one, JsonObject other) => one.IsExpression("COLUMN_REF")
        ? one.Texts("column_names").SequenceEqual(other.Texts("column_names"), StringComparer.OrdinalIgnoreCase)
        : TreeComparer.SameExpression(one, other);

    private JsonObject Split()
    {
        var select = _select.Syntax;
        var items = select.Objects("select_list").ToList();
        var grouped = items.FindAll(item => !HasCallAcrossWindows(_select.Expand(item)));
        // These come first, so that the subquery has the aliases that GROUP BY and HAVING use.
        var columns = grouped.ConvertAll(item => AddColumn(item.Copy(), _select.Expand(item)));
        var outer = _compiler.ParseQuery("SELECT 1 FROM (SELECT 1)");
        var names = items.ConvertAll(item => NameOf(item) is { Length: > 0 } name ? name : _compiler.Print(item));
        outer["select_list"] = new JsonArray([.. items.Zip(names, (item, name) => grouped.IndexOf(item) is var at and >= 0
            ? TreeBuilder.Column(columns[at]).WithAlias(columns[at] == name ? "" : name)
            : OverColumns(item).WithAlias(name))]);
        outer["qualify"] = select.Object("qualify") is { } qualify ? OverColumns(qualify) : null;
        outer["modifiers"] = new JsonArray([.. select.Objects("modifiers").Select(order => order.Replace(SortKey))]);

        var inner = select.Copy();
        (outer["cte_map"], inner["cte_map"]) = (select["cte_map"]!.DeepClone(), outer["cte_map"]!.DeepClone());
        (inner["qualify"], inner["modifiers"]) = (null, new JsonArray());
        inner["select_list"] = new JsonArray([.. _columns.Select(column => column.Item)]);
        foreach (var key in inner.Objects("group_expressions"))
        {
            if (_select.ItemAt(key) is { } item) key.Become(TreeBuilder.Integer(grouped.IndexOf(item) + 1));
        }

        outer["from_table"]!["subquery"]!["node"] = inner;
        return outer;

        // In ORDER BY, a name by itself is a result column first.
        JsonObject? SortKey(JsonObject key)
        {
            if (!key.IsExpression()) return null;
            var position = key.Texts("column_names") is [var name] ? names.FindIndex(own => SqlNames.Same(own, name)) : -1;
            if (position >= 0) return TreeBuilder.Integer(position + 1);
            return key.IsExpression("STAR") ? key.Copy() : OverColumns(key);
        }
    }

    private bool HasCallAcrossWindows(JsonObject expanded) => RowWise.WithoutSubqueries(expanded).Any(_select.IsAcrossWindows);

    // The parts of an expression that one window can compute become columns of the subquery.
    private JsonObject OverColumns(JsonObject expression) => _select.Expand(expression).Replace(node =>
    {
        if (!node.IsExpression() || HasCallAcrossWindows(node)) return null;
        if (IsConstant(node) || node.IsExpression("LAMBDA")) return node.Copy();
        var known = _columns.Find(column => AreEqual(column.Value, node)).Item;
        var name = known is null ? AddColumn(node.Copy().WithAlias(""), node) : NameOf(known);
        return TreeBuilder.Column(name).WithAlias(node.Text("alias"));
    });

    private string AddColumn(JsonObject item, JsonObject value)
    {
        if (NameOf(item) == "" || _columns.Exists(column => SqlNames.Same(NameOf(column.Item), NameOf(item))))
            item["alias"] = Enumerable.Range(1, int.MaxValue).Select(number => $"value{SqlText.Number(number)}").First(_mentioned.Add);
        _columns.Add((item, value));
        return NameOf(item);
    }
}
