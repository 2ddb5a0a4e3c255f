using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Binds the expressions of one SELECT: resolves their names, and turns their subqueries into operators.</summary>
internal sealed class ExpressionBinder(PlanBuilder builder, NameScope scope)
{
    private static readonly string[] s_lambdaFunctions = ["transform", "filter", "apply", "reduce"];

    private static readonly Dictionary<string, string> s_comparisons = new()
    {
        [SqlExpr.Equal] = "=",
        ["COMPARE_NOTEQUAL"] = "<>",
        ["COMPARE_LESSTHAN"] = "<",
        ["COMPARE_LESSTHANOREQUALTO"] = "<=",
        ["COMPARE_GREATERTHAN"] = ">",
        ["COMPARE_GREATERTHANOREQUALTO"] = ">=",
    };

    private readonly List<(JsonObject Query, PlanNode Plan)> _subqueries = [];

    private ExpressionCompiler Compiler => builder.Compiler;

    /// <summary>A copy of a tree with columns of the plan in place of names and aliases, and with its subqueries planned.</summary>
    public JsonObject Resolve(JsonObject tree) => Resolve(tree, []).WithAlias("");

    /// <summary>Compiles a resolved tree, and adds the operators for its subqueries to a plan.</summary>
    public SqlExpr Lower(JsonObject tree, ref PlanNode plan)
    {
        if (!tree.Everything().Any(node => node.IsExpression("SUBQUERY"))) return Compiler.Compile(tree);
        var input = plan;
        var lowered = tree.Replace(node =>
        {
            if (!node.IsExpression("SUBQUERY")) return null;
            var apply = Apply(node, input);
            var result = Compiler.NewColumn("subquery", apply.Kind == SubqueryKind.Scalar ? apply.Subquery.Columns[0].Type : "BOOLEAN");
            input = apply with { Result = result };
            return TreeBuilder.Column(result.Name).WithAlias(node.Text("alias"));
        });
        plan = input;
        return Compiler.Compile(lowered);
    }

    /// <summary>Keeps the rows of a plan that meet a resolved condition.</summary>
    public PlanNode Filter(PlanNode plan, JsonObject condition)
    {
        var (conditions, later) = (new List<SqlExpr>(), new List<JsonObject>());
        foreach (var conjunct in Conjuncts(condition))
        {
            // A lookup that concerns one input of a join filters that input.
            if (plan is InnerJoinNode join && OnlyInput(join, conjunct) is var at and >= 0)
                plan = join with { Relations = [.. join.Relations.Select((input, i) => i == at ? Filter(input, conjunct) : input)] };
            else
                later.Add(conjunct);
        }

        foreach (var conjunct in later)
        {
            var isNegated = conjunct.Type() == "OPERATOR_NOT";
            var test = isNegated ? conjunct.Objects("children").First() : conjunct;
            if (test.Text("subquery_type") is "EXISTS" or "ANY") plan = Apply(test, plan) with { IsNegated = isNegated };
            else conditions.Add(Lower(conjunct, ref plan));
        }

        return plan.Where(conditions);
    }

    /// <summary>The columns that a resolved tree references, also from within its subqueries.</summary>
    public IEnumerable<PlanColumn> ColumnsOf(JsonObject tree) => tree.Everything().SelectMany(node =>
        node.IsExpression("SUBQUERY") ? PlanOf(node).OuterColumns()
        : node.Texts("column_names") is [var name, ..] && Compiler.ColumnOf(TreeBuilder.Column(name)) is { } column ? [column] : []);

    public static IEnumerable<JsonObject> Conjuncts(JsonObject condition) =>
        condition.Type() == SqlExpr.And ? condition.Objects("children").SelectMany(Conjuncts) : [condition];

    private int OnlyInput(InnerJoinNode join, JsonObject conjunct)
    {
        var subqueries = conjunct.Everything().Where(node => node.IsExpression("SUBQUERY")).ToList();
        if (subqueries.Count == 0 || subqueries.Exists(node => PlanOf(node).OuterColumns().Count > 0)) return -1;
        var columns = ColumnsOf(conjunct).ToHashSet();
        return columns.Count == 0 ? -1 : join.Relations.ToList().FindIndex(input => columns.IsSubsetOf(input.Columns));
    }

    private PlanNode PlanOf(JsonObject subquery) => _subqueries[subquery["subquery"]!.GetValue<int>()].Plan;

    private ApplyNode Apply(JsonObject node, PlanNode input)
    {
        var plan = PlanOf(node);
        if (node.Text("subquery_type") == "EXISTS") return new ApplyNode(input, plan, SubqueryKind.Exists, null);
        if (node.Object("child") is not { } child) return new ApplyNode(input, plan, SubqueryKind.Scalar, null);
        var operands = new List<SqlExpr>();
        foreach (var operand in plan.Columns.Count > 1 && child.Text("function_name") == "row" ? child.Objects("children") : [child])
            operands.Add(Lower(operand, ref input));
        return new ApplyNode(input, plan, SubqueryKind.Any, null)
        {
            Operands = operands,
            Comparison = s_comparisons.GetValueOrDefault(node.Text("comparison_type")) ?? builder.Unsupported("this comparison", "="),
        };
    }

    private JsonObject Resolve(JsonObject tree, IReadOnlyList<string> parameters) => tree.Replace(node => (node.Text("class") switch
    {
        "COLUMN_REF" => ResolveColumn(node.Texts("column_names"), parameters)
            ?? builder.Unsupported($"the name {string.Join('.', node.Texts("column_names"))}", builder.PlaceholderValue()),
        "POSITIONAL_REFERENCE" => TreeBuilder.Column(scope.Qualified[node["index"]!.GetValue<int>() - 1].Column.Name),
        "SUBQUERY" => ResolveSubquery(node, parameters),
        "FUNCTION" => ResolveCall(node, parameters),
        "STAR" => builder.Unsupported("* in this place", builder.PlaceholderValue()),
        _ => null,
    })?.WithAlias(node.Text("alias")));

    private JsonObject? ResolveColumn(IReadOnlyList<string> names, IReadOnlyList<string> parameters)
    {
        if (parameters.Contains(names[0], StringComparer.OrdinalIgnoreCase) || PlanColumn.Pattern.IsMatch(names[0]))
            return TreeBuilder.Column([.. names]);
        foreach (var level in scope.Levels())
        {
            if (names.Count > 1 && level.Find(names[0], names[1]) is { } qualified)
                return TreeBuilder.Column([qualified.Column.Name, .. names.Skip(2)]);
            if (level.Find(names[0]) is { } column) return TreeBuilder.Column([column.Column.Name, .. names.Skip(1)]);
            if (names.Count > 1) continue;
            if (level.Alias(names[0]) is { } item)
            {
                if (level == scope) return item.Copy();
                var needsOperator = item.Everything().Any(n => SelectBinder.IsUnnest(n) || n.Text("class") is "WINDOW" or "SUBQUERY");
                return needsOperator ? null : MoveAggregates(item, level);
            }

            if (level.ColumnsOf(names[0]) is { Count: > 0 } row)
                return Compiler.Parse([$"struct_pack({string.Join(", ", row.Select(c => $"{SqlText.Name(c.Name)} := {c.Column}"))})"])[0];
        }

        return ResolvePrefixed(names, parameters);
    }

    // DuckDB also takes main.table.column, and alias.name for a select item.
    private JsonObject? ResolvePrefixed(IReadOnlyList<string> names, IReadOnlyList<string> parameters)
    {
        SqlNesting.EnsureStack();
        var resolved = names switch
        {
            [var prefix, var name] when SqlNames.Same(prefix, "alias") => scope.Alias(name)?.Copy(),
            [var prefix, _, ..] when SqlNames.Same(prefix, "main") => ResolveColumn([.. names.Skip(1)], parameters),
            _ => null,
        };
        if (resolved is not null) builder.PreventSplit($"the name {string.Join('.', names)}");
        return resolved;
    }

    // The tree keeps the number of the plan. Equal subqueries get the same one, so that their trees stay equal.
    private JsonObject ResolveSubquery(JsonObject node, IReadOnlyList<string> parameters)
    {
        var query = node["subquery"]!["node"]!.AsObject();
        var number = _subqueries.FindIndex(known => TreeComparer.Same(known.Query, query));
        if (number < 0)
        {
            var plan = builder.Bind(query, scope).Plan;
            number = _subqueries.Count;
            _subqueries.Add((query, plan));
        }

        var resolved = node.Without("subquery", "child");
        resolved["subquery"] = number;
        resolved["child"] = node.Object("child") is { } child ? Resolve(child, parameters) : null;
        return resolved;
    }

    private JsonObject ResolveCall(JsonObject node, IReadOnlyList<string> parameters)
    {
        var name = node.Text("function_name");
        var call = node.Without("children", "filter", "order_bys");
        var arguments = new JsonArray();
        foreach (var argument in node.Objects("children"))
        {
            // The parser writes the JSON arrow, j -> 'a', as a lambda too.
            var isLambda = argument.IsExpression("LAMBDA") && arguments.Count > 0
                && s_lambdaFunctions.Any(part => name.Contains(part, StringComparison.OrdinalIgnoreCase));
            var resolved = isLambda ? ResolveLambda(argument, parameters) : Resolve(argument, parameters);
            var namesField = name == "struct_pack" || (name is "struct_insert" or "struct_update" && arguments.Count > 0);
            if (namesField && argument.Text("alias").Length == 0 && argument.Texts("column_names") is [.., var field])
                resolved["alias"] = field;
            arguments.Add(resolved);
        }

        call["children"] = arguments;
        call["filter"] = node.Object("filter") is { } filter ? Resolve(filter, parameters) : null;
        call["order_bys"] = node.Object("order_bys") is { } order ? Resolve(order, parameters) : null;
        if (scope.Outer is null || !AggregateCall.Is(call)) return call;

        // An aggregate belongs to the innermost query whose columns it reads.
        var columns = ColumnsOf(call).ToHashSet();
        var owner = scope.Levels().FirstOrDefault(level => level.Qualified.Concat(level.Visible).Any(own => columns.Contains(own.Column)));
        return owner is null || owner == scope ? call : MoveAggregates(call, owner);
    }

    // Has an enclosing query compute the aggregates of a resolved tree, and returns a copy that reads their columns.
    private JsonObject MoveAggregates(JsonObject tree, NameScope owner) => tree.Replace(node =>
    {
        if (!AggregateCall.Is(node)) return null;
        builder.PreventSplit(GroupBinder.OuterAggregate);
        if (node.Everything().Any(part => part.IsExpression("SUBQUERY")))
            return builder.Unsupported(GroupBinder.OuterAggregate, builder.PlaceholderValue());
        var call = builder.Define([Compiler.Compile(node)], areRowWise: false)[0];
        owner.AggregatesOfSubqueries.Add(call);
        return TreeBuilder.Column(call.Column.Name).WithAlias(node.Text("alias"));
    });

    private JsonObject ResolveLambda(JsonObject node, IReadOnlyList<string> parameters)
    {
        var lambda = node.Without("expr");
        var own = node.Object("lhs")!.Everything().SelectMany(n => n.Texts("column_names"));
        lambda["expr"] = Resolve(node.Object("expr")!, [.. parameters, .. own]);
        return lambda;
    }
}
