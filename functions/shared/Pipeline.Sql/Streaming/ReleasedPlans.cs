using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>
/// Up to version 1.2, the spelling of a query affected its plan. A state that was begun then must keep its layout and its partitions, so
/// the rules ask here before they use what only the logical plan shows. New states keep only two of these limits.
/// </summary>
internal sealed partial class ReleasedPlans(BoundStream query)
{
    private static readonly string[] s_aggregatingMacros =
        ["geomean", "geometric_mean", "wavg", "weighted_avg", "json_group_array", "json_group_object", "json_group_structure"];

    private bool IsCurrent => query.Rules.Layout >= StateLayout.Release16;

    /// <summary>Whether the sources' rows are stored although the states of an aggregation would do.</summary>
    public bool StoresRowsFor(Aggregation first)
    {
        if (IsCurrent) return false;
        var expressions = RowWise.OwnExpressions(first.Select.Syntax!).ToList();
        var items = first.Select.Syntax!.Objects("select_list").SelectMany(RowWise.WithoutSubqueries);
        var names = TimeWindowNode.Below(first.Node) is null ? expressions
            : expressions.Where(AggregateCall.Is).SelectMany(Tree.Everything);
        if (first.Input is RetractedRows && expressions.Exists(SumsConstant)) return true;
        return StoresRowsAround(first.Node) || items.Any(node => node.IsExpression("STAR")) || names.Any(StoredWindows.IsWindowName)
            || (first.Input is BufferedRows && (!query.ReadsDirectly(first.Node) || expressions.Exists(IsNameOfBothSides)
                || query.References(first.Select).Count() > query.References(first.Node).Count()));

        static bool SumsConstant(JsonObject node) => node.Text("function_name") is "sum" or "avg" or "mean"
            && node.Objects("children").Any(argument => argument.IsExpression("CONSTANT") && !argument.Object("value")!.Flag("is_null"));

        bool IsNameOfBothSides(JsonObject node) => node.Texts("column_names") is [var name]
            && query.Sources.All(source => source.HasColumn(name))
            && !JoinsOf(first.Node).SelectMany(join => join.Texts("using_columns")).Contains(name, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Whether they are stored because of how the SELECTs around a window or a buffer are written.</summary>
    public bool StoresRowsAround(PlanNode stateful)
    {
        if (IsCurrent) return false;
        var selects = query.Root.Descendants().Select(node => node.Syntax).OfType<JsonObject>().ToList();
        var outer = query.Above(query.SelectOf(stateful)).ToList();
        var joins = (stateful is AggregateNode ? outer : query.Above(stateful)).OfType<JoinNode>();
        return (outer.Count > 0 && selects.Distinct().Count() < selects.Count)
            || joins.Any(IsWrittenAsRightJoin)
            || (TimeWindowNode.Below(stateful) is not null && outer.Exists(LosesWindow));

        bool LosesWindow(PlanNode node)
        {
            var items = query.SelectOf(node).Syntax!.Objects("select_list").ToList();
            if (node is WindowNode)
            {
                var keys = RowWise.OwnExpressions(query.SelectOf(node).Syntax!).SelectMany(over => over.Objects("partitions"));
                return keys.Any() && keys.All(key => items.Exists(item => Names(key, item.Text("alias")) && !AreAlike(item, key)));
            }

            return node.Syntax is not null && items.Exists(item => item.IsExpression("STAR") && item.Below().Any())
                && !query.Above(node).All(query.IsStateless);
        }
    }

    /// <summary>Whether a maintained result may be partitioned. Version 1.2 had no plan for ORDER BY * and aggregating macros.</summary>
    /// <param name="isOverTotals">Whether the SELECT that reads the source has a plan of its own.</param>
    public bool CanPartition(bool isOverTotals)
    {
        var selects = query.Written.Everything().Where(node => node.IsQuery() && !(isOverTotals && ReadsSource(node)));
        return query.CanSplit && (IsCurrent || !selects.Any(HadNoPlan));

        bool ReadsSource(JsonObject select) =>
            select.Object("from_table") is { } from && HasSource(from) && !from.Everything().Any(Tree.IsQuery);

        // Without GROUP BY or another aggregate, such a macro passed for a scalar function.
        static bool HadNoPlan(JsonObject select) => RowWise.OwnExpressions(select).Any(node =>
            (s_aggregatingMacros.Contains(node.Text("function_name")) && RowWise.Aggregates(select))
            || (ModifierBinder.IsOrderByAll(node) && !node.Object("expression")!.Flag("columns")));
    }

    /// <summary>Whether an interval join knows a condition: it is in its own ON or in WHERE, and names no alias.</summary>
    public bool IsKnownToJoin(PlanNode node, SqlExpr condition)
    {
        if (IsCurrent) return true;
        var join = JoinsOf(node).Last(own => HasSource(own.Object("left")!) && HasSource(own.Object("right")!));
        if (join.Text("ref_type") == "NATURAL") return false;
        var names = PlanColumn.Pattern.Matches(condition.Text).Select(name => query.Compiler.FromText(name.Value).Title).ToList();
        var written = new[] { join.Object("condition"), query.SelectOf(node).Syntax!.Object("where_clause") };
        return condition.IsFromUsing || written.OfType<JsonObject>().SelectMany(ExpressionBinder.Conjuncts).Any(own => own.Everything()
            .SelectMany(part => part.Texts("column_names").TakeLast(1)).SequenceEqual(names, StringComparer.OrdinalIgnoreCase));
    }

    /// <summary>Whether a reference table or a subquery in FROM has a name too. The outermost SELECT did not look into CTEs.</summary>
    public bool IsAmbiguous(Aggregation first, string name)
    {
        var select = !IsCurrent && ReferenceEquals(first.Select, query.Root) ? query.Written : first.Select.Syntax!;
        var tables = query.References(first.Node).Where(scan => scan.Read.Any(column => SqlNames.Same(column.Title, name))).ToList();
        return select.Object("from_table")!.Everything().Any(node => (SqlNames.Same(node.Text("alias"), name) && !Names(node, name))
            || tables.Exists(scan => SqlNames.Same(scan.Table.Name, node.Text("table_name"))));
    }

    /// <summary>Whether the next SELECT can limit a row number: it has an alias.</summary>
    public bool NamesRowNumber(WindowNode node) => IsCurrent
        || query.SelectOf(node).Syntax!.Objects("select_list").Any(item => item.Type() == "WINDOW_ROW_NUMBER" && item.Text("alias") != "");

    /// <summary>Whether they are stored although an operator reads only running totals.</summary>
    public bool StoresRowsOverTotals(PlanNode node) =>
        !IsCurrent && node is not (UnaryNode or OpaqueNode { WhyNotSplit: not null }) && (node is SetNode || !query.IsStateless(node));

    /// <summary>Whether OVER knows a column in one of its clauses: it is not written as an alias.</summary>
    public bool IsKnownToOver(WindowNode node, string clause, PlanColumn column) => IsCurrent
        || RowWise.OwnExpressions(query.SelectOf(node).Syntax!).Where(own => own.IsExpression("WINDOW"))
            .SelectMany(over => over.Objects(clause)).SelectMany(Tree.Everything).Any(own => Names(own, column.Title));

    /// <summary>Whether a grouping key counts as selected: it is spelled as in the select list, with a name if it needs one.</summary>
    public bool IsSelected(AggregateNode node, int key, bool needsName) => IsCurrent
        || query.SelectOf(node).Syntax!.Text("aggregate_handling") == "FORCE_AGGREGATES"
        || query.SelectOf(node).Syntax!.Objects("select_list").Any(item => AreAlike(item, GroupKeys.Written(query, node, key))
            && (!needsName || item.Text("alias") != "" || item.IsExpression("COLUMN_REF")));

    /// <summary>Whether a key over a join is written as its column, and no other column of that name is selected first.</summary>
    public bool KeepsName(AggregateNode node, int key)
    {
        if (IsCurrent) return true;
        var select = query.SelectOf(node).Syntax!;
        var group = select.Objects("group_expressions").ElementAt(key);
        var first = select.Objects("select_list").SelectMany(Tree.Everything).Append(group)
            .FirstOrDefault(own => Names(own, node.Groups[key].Column.Title));
        return first is not null && AreAlike(first, group);
    }

    /// <summary>Whether a SELECT loses track of a column of its input.</summary>
    public static bool Loses(JsonObject select, PlanColumn column)
    {
        if (select.Object("from_table") is not { } from) return false;
        if (from.Everything().Any(table => table.Texts("column_name_alias").Count > 0)) return true;
        var items = select.Objects("select_list").ToList();
        return !items.Exists(item => Names(item, column.Title))
            && items.Exists(item => item.IsExpression("STAR") && (from.Type() == "JOIN" || item.Flag("columns") || item.Below().Any()));
    }

    /// <summary>Whether version 1.1 followed a key up to each operator that needs it.</summary>
    public bool FollowsKey(PlanNode start, PlanColumn? key)
    {
        var isKnown = key is not null;
        foreach (var node in query.Above(start))
        {
            var select = query.SelectOf(node).Syntax!;
            var isRenamed = select.Object("from_table")?.Everything().Any(table => table.Texts("column_name_alias").Count > 0) == true;
            if (node is InnerJoinNode or JoinNode
                && (!query.Changes(node.Inputs[0]) || node.Inputs.Skip(1).Any(own => own is not ScanNode)))
                isKnown = isKnown
                    && !RowWise.OwnExpressions(select).Any(own => Names(own, key!.Title) && own.Texts("column_names").Count > 1);
            var isApart = node switch
            {
                AggregateNode aggregate => isKnown && !isRenamed && aggregate.Sets.Count == 1,
                WindowNode over => isKnown && !isRenamed && (IsKnownToOver(over, "partitions", key!) || !HasAliasFor(select, key!)),
                JoinNode join when IsWrittenAsRightJoin(join) => false,
                _ => node is not SetNode && query.IsStateless(node),
            };
            if (!isApart) return false;
            isKnown = isKnown && (node.Syntax is null || !Loses(select, key!));
        }

        return true;
    }

    /// <summary>Whether version 1.1 partitioned a query that the logical plan does not model by the whole key of its table.</summary>
    /// <exception cref="SqlException">It may have used a part of the key.</exception>
    public bool UsesWholeKey()
    {
        if (query.Root is not OpaqueNode { IsWholeQuery: true, WhyNotSplit: var reason }) return false;
        var nodes = query.Written.Everything().ToList();
        if (nodes.Count(node => SqlNames.Same(node.Text("table_name"), query.Sources[0].Schema.Name)) > 1) return false;
        return nodes.Where(Tree.IsQuery).All(RowWise.Is) ? true : throw StreamChecks.CannotRun(
            $"the partitions that version 1.1 gave its state are unknown, as {reason}. Rewind it, if the hub still has all its events");
    }

    /// <summary>The result of one grouping SELECT, whose columns without an alias were named after the planner's own SQL.</summary>
    public IReadOnlyList<ColumnSchema> ResultOfGroups(bool isOverJoin)
    {
        var items = query.Written.Objects("select_list").ToList();
        if (IsCurrent || items.Count != query.Result.Count) return query.Result;
        var call = query.Written.Objects("group_expressions").FirstOrDefault(WindowReader.IsCall);
        var ofTotals = query.Rules.Ttl is null ? TreeBuilder.Null() : TreeBuilder.Column(query.Sources[0].TimeColumn);
        var spellings = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var names = items.Select((item, i) => isOverJoin ? Unqualified(item) : query.Result[i].Name).ToList();
        var argument = call?.Objects("children").First() ?? ofTotals;
        var time = isOverJoin ? Unqualified(argument) : query.Compiler.Print(argument);
        var partition = $" OVER (PARTITION BY {Bound("window_start")}, {Bound("window_end")}";
        return [.. query.Result.Select((column, i) => items[i] switch
        {
            var item when item.Text("alias") != "" => column,
            var item when StoredWindows.IsWindowName(item) => column with { Name = column.Name.ToLowerInvariant() },
            var item when item.IsExpression("COLUMN_REF") => column,
            _ => column with { Name = WindowParts().Replace(names[i], OfWindow) },
        })];

        string Bound(string name) => $"CAST(\"replace\"('__pl_{name}', '__pl_{name}', CAST({time} AS VARCHAR)) AS TIMESTAMP)";

        string OfWindow(Match part) => part.Value switch
        {
            " OVER (PARTITION BY" => $"{partition},",
            " OVER ()" => $"{partition})",
            " OVER (" => $"{partition} ",
            var name => Bound(name.ToLowerInvariant()),
        };

        // a.x was x, and b.x after it b_x.
        string Unqualified(JsonObject item) => item.Everything().Aggregate(query.Compiler.Print(item), (text, node) =>
        {
            if (node.Texts("column_names") is not [var table, var name]) return text;
            spellings.TryAdd(name, table);
            var column = TreeBuilder.Column(SqlNames.Same(spellings[name], table) ? name : $"{table}_{name}");
            return text.Replace(query.Compiler.Print(node), query.Compiler.Print(column), StringComparison.Ordinal);
        });
    }

    private static bool Names(JsonObject node, string column) =>
        node.Texts("column_names") is [.., var name] && SqlNames.Same(name, column);

    private static bool HasAliasFor(JsonObject select, PlanColumn column) =>
        select.Objects("select_list").Any(item => Names(item, column.Title) && item.Text("alias") != "");

    private IEnumerable<JsonObject> JoinsOf(PlanNode node) =>
        query.SelectOf(node).Syntax!.Object("from_table")!.Everything().Where(own => own.Type() == "JOIN");

    private bool IsWrittenAsRightJoin(JoinNode join) =>
        JoinsOf(join).Any(own => own.Text("join_type") == "RIGHT" && !HasSource(own.Object("left")!));

    private bool HasSource(JsonObject from) =>
        from.Everything().Any(table => query.Sources.Any(source => SqlNames.Same(source.Schema.Name, table.Text("table_name"))));

    private bool AreAlike(JsonObject one, JsonObject other) => SqlNames.Same(query.Compiler.Print(one), query.Compiler.Print(other));

    [GeneratedRegex(@" OVER \((PARTITION BY|\))?|(?<![\w.'])(?i:window_(start|end))\b")]
    private static partial Regex WindowParts();
}
