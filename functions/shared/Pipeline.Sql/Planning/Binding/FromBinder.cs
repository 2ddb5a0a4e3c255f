using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Binds a FROM clause.</summary>
internal sealed class FromBinder(PlanBuilder builder)
{
    private int _unnamed;

    private ExpressionCompiler Compiler => builder.Compiler;

    public (PlanNode Plan, NameScope Scope) Bind(JsonObject from, NameScope? outer)
    {
        if (from.Object("sample") is { } sample)
        {
            var all = from.Copy();
            all["sample"] = null;
            var (rows, scope) = Bind(all, outer);
            return (SampleBinder.Bind(Compiler, rows, sample), scope);
        }

        if (from.Type() == "JOIN") return BindJoin(from, outer);
        if (from.Type() == "EMPTY") return (OpaqueNode.OneRow, Scope([], [], outer));
        var (query, name) = from.Type() switch
        {
            "BASE_TABLE" => (builder.BindTable(from.Text("table_name")), from.Text("table_name")),
            "SUBQUERY" => (builder.Bind(from["subquery"]!["node"]!.AsObject(), outer), Unnamed(from)),
            "TABLE_FUNCTION" => (BindGenerator(from, outer), from.Object("function")!.Text("function_name")),
            "EXPRESSION_LIST" => (BindGenerator(from, outer), ""),
            "PIVOT" => (BindPivot(from, outer), "unnamed_pivot"),
            "SHOW_REF" when from.Text("show_type") == "SUMMARY" && !builder.Gaps.IsForStream && from.Object("query") is { } summarized =>
                (new SummaryBinder(Compiler).Bind(builder.Bind(summarized, outer)), ""),
            _ => (BindVerbatim(from, outer, "DESCRIBE and SUMMARIZE"), ""),
        };
        var (aliases, columns) = (from.Texts("column_name_alias"), query.Plan.Columns);
        var names = aliases.Count >= columns.Count ? aliases : [.. aliases, .. query.Names.Value.Skip(aliases.Count)];
        var relation = from.Text("alias") is { Length: > 0 } alias ? alias : name;
        return (query.Plan, NameScope.Of(relation, names, columns, outer, builder.Gaps));
    }

    private NameScope Scope(IReadOnlyList<NamedColumn> qualified, IReadOnlyList<NamedColumn> visible, NameScope? outer) =>
        new(qualified, visible, outer, builder.Gaps);

    private string Unnamed(JsonObject from) =>
        from.Text("alias").Length > 0 ? "" : $"unnamed_subquery{(++_unnamed > 1 ? SqlText.Number(_unnamed) : "")}";

    // VALUES or a table function, whose arguments may name columns to its left.
    private BoundQuery BindGenerator(JsonObject from, NameScope? outer)
    {
        if (from.Everything().Any(node => node.IsExpression("SUBQUERY")))
            return BindVerbatim(from, outer, "a subquery in a table function");
        var expressions = new ExpressionBinder(builder, Scope([], [], outer));
        return builder.BindOpaque(SelectAll(from.Replace(node => node.IsExpression() ? expressions.Resolve(node) : null)), []);
    }

    // DuckDB resolves its names. The columns of enclosing queries that it may mean stand to its left, as tables of one row.
    private BoundQuery BindVerbatim(JsonObject from, NameScope? outer, string what)
    {
        builder.PreventSplit(what);
        var select = SelectAll(from.Copy());
        if (outer is null) return builder.BindOpaque(select, []);
        if (builder.TryBindOpaque(select.Copy(), []) is { } uncorrelated) return uncorrelated;

        var names = from.Everything().SelectMany(node => node.Texts("column_names")).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var level in outer.Levels())
        {
            var tables = level.Qualified.Where(column => names.Contains(column.Name)).GroupBy(column => column.Relation)
                .Select(table => $"(SELECT {SqlWriter.List(table.Select(Item))}) AS {SqlText.Name(table.Key)}");
            var inner = $"({Compiler.PrintQuery(select)}) AS {SplitNames.None}";
            select = Compiler.ParseQuery($"SELECT {SplitNames.None}.* FROM {SqlWriter.List(tables.Append(inner))}");
        }

        return builder.BindOpaque(select, []);

        static string Item(NamedColumn column) => $"{column.Column} AS {SqlText.Name(column.Name)}";
    }

    private BoundQuery BindPivot(JsonObject from, NameScope? outer)
    {
        var (plan, scope) = Bind(from.Object("source")!, outer);
        var pivot = from.Without("source");
        if (pivot.Everything().Any(node => node.IsQuery())) builder.PreventSplit("a subquery in PIVOT");
        pivot["source"] = Compiler.ParseQuery($"FROM {SplitNames.Input(0)}")["from_table"]!.DeepClone();
        var source = plan.Select([.. scope.Visible.Select(column => column.Column)]);
        return builder.BindOpaque(SelectAll(pivot), [new BoundQuery(source, [.. scope.Visible.Select(column => column.Name)])]);
    }

    private JsonObject SelectAll(JsonObject from)
    {
        var select = Compiler.ParseQuery("SELECT * FROM t");
        select["from_table"] = from;
        return select;
    }

    private (PlanNode, NameScope) BindJoin(JsonObject join, NameScope? outer)
    {
        var kind = Enum.TryParse<JoinKind>(join.Text("join_type"), ignoreCase: true, out var known) ? known
            : builder.Unsupported($"{join.Text("join_type")} JOIN", JoinKind.Inner);
        var (left, leftScope) = Bind(join.Object("left")!, outer);
        if (builder.Gaps.HasPlaceholders) return (left, leftScope);
        var (right, rightScope) = Bind(join.Object("right")!, leftScope);
        if (builder.Gaps.HasPlaceholders) return (left, leftScope);
        var leftColumns = left.Columns.ToHashSet();
        var method = join.Text("ref_type") switch
        {
            "ASOF" => JoinMethod.Asof,
            "POSITIONAL" => JoinMethod.Positional,
            _ => JoinMethod.Regular,
        };
        var isInner = kind == JoinKind.Inner && method == JoinMethod.Regular;
        if ((isInner && right is InnerJoinNode ? right.Inputs : [right]).Any(input => input.OuterColumns().Overlaps(leftColumns)))
            method = method == JoinMethod.Regular ? JoinMethod.Lateral : builder.Unsupported("this lateral join", method);

        var names = join.Text("ref_type") != "NATURAL" ? join.Texts("using_columns")
            : [.. leftScope.Visible.Select(column => column.Name).Where(name => rightScope.Find(name) is not null)];
        var pairs = names.Select(name => (Left: leftScope.Find(name)!, Right: rightScope.Find(name)!)).ToList();
        var conditions = pairs.Select((pair, i) => method == JoinMethod.Asof && i == pairs.Count - 1
            ? Compiler.FromText($"({pair.Left.Column} >= {pair.Right.Column})")
            : SqlExpr.Compare(SqlExpr.Equal, SqlExpr.Of(pair.Left.Column), SqlExpr.Of(pair.Right.Column)) with { IsFromUsing = true })
            .ToList();
        List<NamedColumn> all = [.. leftScope.Qualified, .. rightScope.Qualified];
        var expressions = new ExpressionBinder(builder, Scope(all, [.. leftScope.Visible, .. rightScope.Visible], outer));
        var on = join.Object("condition") is { } condition ? expressions.Resolve(condition) : null;
        if (on is not null && !isInner) conditions.AddRange(LowerOn(expressions, on, ref left, ref right).Conjuncts());

        PlanNode plan = (kind, method) switch
        {
            (JoinKind.Inner, JoinMethod.Regular) => InnerJoinNode.Of([left, right], conditions),
            (JoinKind.Right, JoinMethod.Regular) => new JoinNode(right, left, JoinKind.Left, method, conditions),
            (_, JoinMethod.Asof) => new JoinNode(left, right, kind, method, conditions) { NullGuards = Guards(conditions, left, right) },
            _ => new JoinNode(left, right, kind, method, conditions),
        };
        if (on is not null && isInner) plan = Filter(plan, expressions, on);
        if (kind is JoinKind.Semi or JoinKind.Anti) return (plan, leftScope);
        var merged = pairs.ToDictionary(
            pair => pair.Left, pair => Merge(kind, pair.Left, pair.Right, ref plan) with { IsUsingColumn = true });
        var visible = leftScope.Visible.Select(column => merged.GetValueOrDefault(column, column))
            .Concat(rightScope.Visible.Except(pairs.Select(pair => pair.Right)));
        return (plan, Scope(all, [.. visible], outer));
    }

    private List<SqlExpr> Guards(List<SqlExpr> conditions, PlanNode left, PlanNode right)
    {
        var across = conditions.Where(c => c.Columns.Intersect(left.Columns).Any() && c.Columns.Intersect(right.Columns).Any());
        var guards = Compiler.Parse(across.Select(condition => condition.Text)).Where(AsofNulls.RejectsNulls)
            .Select(sides => AsofNulls.Condition(Compiler.Print(sides.Object("left")!), Compiler.Print(sides.Object("right")!)));
        return [.. guards.Select(Compiler.FromText)];
    }

    private static PlanNode Filter(PlanNode join, ExpressionBinder expressions, JsonObject on) => expressions.Filter(join, on) switch
    {
        FilterNode { Input: InnerJoinNode inner } filter => InnerJoinNode.Of([inner], filter.Conditions),
        var other => other,
    };

    // A subquery in the condition of an outer join is evaluated on the side whose columns it needs.
    private static SqlExpr LowerOn(ExpressionBinder expressions, JsonObject on, ref PlanNode left, ref PlanNode right) =>
        on.Everything().Where(node => node.IsExpression("SUBQUERY")).SelectMany(expressions.ColumnsOf).Intersect(right.Columns).Any()
            ? expressions.Lower(on, ref right) : expressions.Lower(on, ref left);

    private NamedColumn Merge(JoinKind kind, NamedColumn left, NamedColumn right, ref PlanNode plan)
    {
        if (kind != JoinKind.Full) return kind == JoinKind.Right ? right with { Name = left.Name } : left;
        var either = builder.Define([Compiler.FromText($"COALESCE({left.Column}, {right.Column})")], areRowWise: true)[0];
        plan = new ProjectNode(plan, [.. plan.Columns.Select(Assignment.Keep), either]);
        return new NamedColumn("", left.Name, either.Column);
    }
}
