using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>A plan, and the names of its columns. Those of expressions take a call to DuckDB, and are seldom needed.</summary>
internal sealed record BoundQuery(PlanNode Plan, Lazy<IReadOnlyList<string>> Names)
{
    public BoundQuery(PlanNode plan, IReadOnlyList<string> names)
        : this(plan, new Lazy<IReadOnlyList<string>>(names))
    {
    }
}

/// <summary>Builds the logical plan of a query that DuckDB has bound without error.</summary>
internal sealed class PlanBuilder(ExpressionCompiler compiler, IReadOnlyList<TableSchema> tables, IReadOnlyList<Cte> ctes)
{
    public const string LosesCollation = "a value would lose its collation between stages";

    // The rules recurse over the plan, and each subquery in an expression makes it one level deeper.
    private const int MaxDepth = 100;
    private const int MaxSubqueries = 200;
    private const string PlaceholderType = "INTEGER";

    private static readonly string[] s_beforeGrouping = ["from_table", "where_clause", "group_expressions"];

    private readonly Dictionary<string, (SharedPlan Plan, IReadOnlyList<string> Names)> _shared = [];
    private int _depth;

    public ExpressionCompiler Compiler => compiler;

    public PlanGaps Gaps => compiler.Gaps;

    /// <summary>The windows that the SELECTs of a stream refer to.</summary>
    public IReadOnlyList<TimeWindow> Windows { get; private init; } = [];

    /// <summary>The plan of a whole query, and the CTEs that it shares, each after those that it reads.</summary>
    /// <remarks>What the plan does not model is reported to the compiler's <see cref="ExpressionCompiler.Gaps"/>.</remarks>
    public static (PlanNode Plan, IReadOnlyList<SharedPlan> Shared) Build(
        ExpressionCompiler compiler, IReadOnlyList<TableSchema> tables, JsonObject query, IReadOnlyList<TimeWindow>? windows = null)
    {
        var gaps = compiler.Gaps;
        var hasCollation = query.Everything().Any(Ordering.IsNeededLater);
        if (hasCollation) gaps.PreventSplit(LosesCollation);
        if (query.Everything().Any(node => node.Object("sample") is { } sample && (gaps.IsForStream || !SampleBinder.CanSplit(sample))))
            gaps.PreventPlan(SampleBinder.Reason);
        query = query.Copy();
        var ctes = CteInliner.Run(query, IsCheap, gaps);
        if (ctes.Select(cte => cte.Body).Append(query).SelectMany(Tree.Everything).Count(n => n.IsExpression("SUBQUERY")) > MaxSubqueries)
            gaps.PreventPlan(PlanGaps.TooComplex);
        var builder = new PlanBuilder(compiler, tables, ctes) { Windows = windows ?? [] };
        var plan = builder.Bind(query, null).Plan;
        if (hasCollation) plan = plan with { WhyNotSplit = LosesCollation };
        if (plan.OuterColumns().Count > 0) gaps.PreventPlan(PlanGaps.Unsupported("this correlated subquery"));
        return (plan, [.. builder._shared.Values.Select(shared => shared.Plan)]);
    }

    /// <summary>Reports that the query that is being bound has a plan, but must run as one statement.</summary>
    public void PreventSplit(string what) => Gaps.PreventSplit(PlanGaps.Unsupported(what));

    /// <summary>Reports a part that has no plan, and returns what stands for it.</summary>
    public T Unsupported<T>(string what, T placeholder) => Gaps.Placeholder(placeholder, PlanGaps.Unsupported(what));

    /// <summary>What stands for an expression without a plan. Unlike a constant, a column may stand anywhere in SQL.</summary>
    public JsonObject PlaceholderValue() => TreeBuilder.Column(compiler.NewColumn("", PlaceholderType).Name);

    /// <summary>What stands for a query without a plan. It lacks that query's columns, so nothing that reads it is bound.</summary>
    public BoundQuery PlaceholderQuery() => new(OpaqueNode.OneRow with { Output = [compiler.NewColumn("", PlaceholderType)] }, [""]);

    /// <summary>Gives each expression a new column, with a placeholder for its type if DuckDB cannot bind it by itself.</summary>
    public IReadOnlyList<Assignment> Define(IReadOnlyList<SqlExpr> values, bool areRowWise)
    {
        if (compiler.TryTypes(values, ExpressionCompiler.Stub) is { } known) return compiler.Define(values, known, areRowWise);

        // A tuple and a bare NULL keep their types only within one statement.
        Gaps.PreventSplit(ExpressionCompiler.Untyped);
        var types = compiler.TryTypes(values, SampleRow.Sql)
            ?? Gaps.Placeholder(values.Select(_ => PlaceholderType), ExpressionCompiler.Untyped);
        return compiler.Define(values, types, areRowWise);
    }

    public BoundQuery Bind(JsonObject query, NameScope? outer)
    {
        if (++_depth + _shared.Count > MaxDepth) Gaps.PreventPlan(PlanGaps.TooComplex);
        if (Gaps.HasPlaceholders) return PlaceholderQuery();
        var ofEnclosing = Gaps.WhyNotSplit;
        Gaps.WhyNotSplit = null;
        if (HasAggregateBeforeGrouping(query)) PreventSplit(GroupBinder.OuterAggregate);
        var bound = query.Type() switch
        {
            _ when ModifierBinder.LimitOf(query) is { } limit && !AggregateStates.IsConstant(limit) => BindLimit(query, limit, outer),
            "SELECT_NODE" => new SelectBinder(this, query, outer).Bind(),
            "SET_OPERATION_NODE" => BindSetOperation(query, outer),
            var other => Unsupported(other, PlaceholderQuery()),
        };
        _depth--;
        var plan = bound.Plan with { Syntax = query, WhyNotSplit = Gaps.WhyNotSplit };
        Gaps.WhyNotSplit = ofEnclosing;
        return bound with { Plan = plan };
    }

    /// <summary>A scan of a table, or a reference to a CTE.</summary>
    public BoundQuery BindTable(string name)
    {
        if (ctes.FirstOrDefault(cte => cte.Name == name) is not { } cte)
        {
            if (tables.FirstOrDefault(t => SqlNames.Same(t.Name, name)) is not { } table)
                return Unsupported($"the table {name}", PlaceholderQuery());
            // A schema may spell a type otherwise than DuckDB prints it.
            var spelled = table.Columns.Select(column => column.Type).Distinct().ToList();
            var types = spelled.Zip(compiler.Types(spelled.ConvertAll(type => new SqlExpr($"CAST(NULL AS {type})", [])))).ToDictionary();
            List<PlanColumn> columns = [.. table.Columns.Select(c => compiler.NewColumn(c.Name, types[c.Type], [(table.Name, c.Name)]))];
            return new BoundQuery(new ScanNode(table, columns, []), columns.ConvertAll(column => column.Title));
        }

        if (!_shared.TryGetValue(name, out var shared))
        {
            var body = cte.IsRecursive ? BindRecursive(cte) : Bind(cte.Body, null);
            var aliases = cte.Definition.Texts("aliases");
            _shared[name] = shared = (new SharedPlan(body.Plan), [.. aliases, .. body.Names.Value.Skip(aliases.Count)]);
        }

        var read = shared.Plan.Root.Columns.Select((column, i) => (compiler.CopyOf(column), i));
        return new BoundQuery(new SharedNode(shared.Plan, [.. read]), shared.Names);
    }

    /// <summary>Plans a SELECT as it is written.</summary>
    /// <param name="query">The SELECT, which is changed. It reads the inputs as <see cref="SplitNames.Input"/>.</param>
    /// <param name="inputs">The inputs. The tables that it reads by name are added.</param>
    public BoundQuery BindOpaque(JsonObject query, List<BoundQuery> inputs) =>
        TryBindOpaque(query, inputs) ?? Unsupported("this kind of table reference", PlaceholderQuery());

    /// <summary>As <see cref="BindOpaque"/>; null if the SELECT does not bind by itself.</summary>
    public BoundQuery? TryBindOpaque(JsonObject query, List<BoundQuery> inputs)
    {
        var own = query.Everything().SelectMany(n => n.Object("cte_map")?.Objects("map") ?? []).Select(n => n.Text("key"))
            .Concat(inputs.Select((_, i) => SplitNames.Input(i))).ToHashSet();
        foreach (var table in query.Everything().Where(n => n.Type() == "BASE_TABLE" && !own.Contains(n.Text("table_name"))).ToList())
        {
            inputs.Add(BindTable(table.Text("table_name")));
            if (table.Text("alias").Length == 0) table["alias"] = table.Text("table_name");
            table["table_name"] = SplitNames.Input(inputs.Count - 1);
        }

        AsofNulls.AddTo(query, compiler.Parser);
        NullsLastExtremes.RewriteIn(query, compiler.Parser);
        var sql = compiler.FromText(compiler.EnsureSame(query, compiler.PrintQuery(query)));
        var node = new OpaqueNode(sql, [], [.. inputs.Select(input => (input.Plan, NameScope.Unique(input.Names.Value)))]);
        var probe = SqlWriter.WithSources(node, input => ExpressionCompiler.Stub(input.Columns));
        var columns = compiler.TryDescribe($"SELECT q.* FROM {ExpressionCompiler.Stub(sql.Columns)}, ({probe}) AS q");
        if (columns is null) return null;
        List<PlanColumn> output = [.. columns.Select(column => compiler.NewColumn(column.Name, column.Type))];
        return new BoundQuery(node with { Output = output }, [.. columns.Select(column => column.Name)]);
    }

    // DuckDB accepts an aggregate in these places only if it belongs to an enclosing query.
    private static bool HasAggregateBeforeGrouping(JsonObject query)
    {
        var arguments = RowWise.OwnExpressions(query).Where(AggregateCall.Is).SelectMany(Tree.Below);
        return s_beforeGrouping.SelectMany(clause => Tree.ObjectsIn(query[clause])).Concat(arguments).Any(HasAggregate);

        // The USING clause of a PIVOT has aggregates of its own.
        static bool HasAggregate(JsonObject node) => node.Type() == "PIVOT" ? HasAggregate(node.Object("source")!)
            : !node.IsQuery() && (GroupBinder.IsCall(node) || node.Below().Any(HasAggregate));
    }

    // Reading a table again costs less than storing a copy, and lets each reference prune it.
    private static bool IsCheap(JsonObject body) => body.Type() == "SET_OPERATION_NODE"
        ? body.Text("setop_type") == "UNION" && body.Flag("setop_all") && !body.Objects("modifiers").Any()
            && body.Objects("children").All(IsCheap)
        : RowWise.Is(body) && body.Everything().Count(node => node.Type() == "BASE_TABLE") <= 1
            && !body.Everything().Any(FunctionRewriter.DrawsRandomly)
            && (body.Object("from_table")?.Object("subquery")?.Object("node") is not { } inner || IsCheap(inner));

    private BoundQuery BindRecursive(Cte cte)
    {
        var query = compiler.ParseQuery($"SELECT * FROM {cte.Name}");
        query["cte_map"] = new JsonObject
        {
            ["map"] = new JsonArray(new JsonObject { ["key"] = cte.Name, ["value"] = cte.Definition.Copy() }),
        };
        return BindOpaque(query, []);
    }

    private BoundQuery BindLimit(JsonObject query, JsonObject limit, NameScope? outer)
    {
        PreventSplit("a subquery in LIMIT");
        var unlimited = query.Copy();
        unlimited["modifiers"]!.AsArray().RemoveAt(limit.GetElementIndex());
        var rows = Bind(unlimited, outer);
        var select = compiler.ParseQuery($"FROM {SplitNames.Input(0)}");
        select["modifiers"] = new JsonArray(limit.Copy());
        var limited = (OpaqueNode)BindOpaque(select, [rows with { Plan = rows.Plan with { Syntax = null } }]).Plan;
        return rows with { Plan = limited with { Output = rows.Plan.Columns } };
    }

    private BoundQuery BindSetOperation(JsonObject query, NameScope? outer)
    {
        var sides = query.Objects("children").Select(side => Bind(side, outer)).ToList();
        if (Gaps.HasPlaceholders) return PlaceholderQuery();
        var (kind, keepsDuplicates) = (query.Text("setop_type"), query.Flag("setop_all"));
        var names = sides[0].Names;
        var columns = sides.ConvertAll(side => (IReadOnlyList<PlanColumn?>)side.Plan.Columns);
        if (kind == "UNION_BY_NAME")
        {
            names = new([.. sides.SelectMany(side => side.Names.Value).Distinct(StringComparer.OrdinalIgnoreCase)]);
            columns = sides.ConvertAll(side => ByName(side, names.Value));
        }

        if (CommonColumns(columns) is not { } output) return Unsupported("the column types of this set operation", PlaceholderQuery());
        var inputs = sides.Zip(columns, (side, own) => Convert(side.Plan, own, output));
        PlanNode plan = kind is "UNION" or "UNION_BY_NAME" ? new SetNode(SetNode.UnionAll, [.. inputs], output)
            : new SetNode(keepsDuplicates ? $"{kind} ALL" : kind, [.. inputs], output);
        if (plan is SetNode { IsUnion: true } && !keepsDuplicates) plan = new DistinctNode(plan, [], []);
        return new BoundQuery(new ModifierBinder(compiler, query, output.Count, PositionsOf).Apply(plan), names);

        List<int> PositionsOf(JsonObject key) => key.Texts("column_names") is [var name]
            && sides.Select(side => side.Names).Prepend(names).Select(all => IndexOf(all.Value, name)).FirstOrDefault(at => at >= 0, -1)
                is var position and >= 0 ? [position] : Unsupported<List<int>>("this ORDER BY of a set operation", []);
    }

    private static int IndexOf(IReadOnlyList<string> names, string name) => names.ToList().FindIndex(own => SqlNames.Same(own, name));

    private IReadOnlyList<PlanColumn?> ByName(BoundQuery side, IReadOnlyList<string> names)
    {
        var scope = NameScope.Of("", side.Names.Value, side.Plan.Columns, null, Gaps);
        return [.. names.Select(name => scope.Find(name)?.Column)];
    }

    private List<PlanColumn>? CommonColumns(List<IReadOnlyList<PlanColumn?>> sides)
    {
        var selects = sides.Select(side => "SELECT " + string.Join(", ", side.Select((column, i) =>
            $"{(column is { IsUntypedNull: false } ? $"CAST(NULL AS {column.Type})" : "NULL")} AS c{i}"))).Distinct();
        if (compiler.TryDescribe($"SELECT * FROM ({string.Join(" UNION ALL ", selects)})") is not { } types) return null;
        return [.. types.Select((common, i) =>
        {
            var typed = sides.Select(side => side[i]).OfType<PlanColumn>().Where(column => !column.IsUntypedNull).ToList();
            var origins = typed.Exists(column => column.Origins is null) ? null : typed.Find(c => c.Origins!.Count > 0)?.Origins ?? [];
            return compiler.NewColumn(typed.FirstOrDefault()?.Title ?? "NULL", common.Type, origins, typed.Count == 0);
        })];
    }

    private ProjectNode Convert(PlanNode plan, IReadOnlyList<PlanColumn?> columns, List<PlanColumn> output) =>
        new(plan, [.. columns.Zip(output, Convert)]);

    private Assignment Convert(PlanColumn? column, PlanColumn common) => column?.Type == common.Type ? Assignment.Keep(column)
        : new(compiler.CopyOf(common), compiler.FromText($"CAST({(column?.IsUntypedNull == false ? column : "NULL")} AS {common.Type})"));
}
