using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Binds one SELECT, in the order of evaluation: FROM, WHERE, GROUP BY, HAVING, windows, QUALIFY, unnest, the select list.
/// </summary>
internal sealed class SelectBinder
{
    private readonly ExpressionCompiler _compiler;
    private readonly JsonObject _select;
    private readonly NameScope _scope;
    private readonly ExpressionBinder _expressions;
    private readonly StarExpander _stars;
    private readonly List<Item> _items;
    private readonly ILookup<string, Item> _named;
    private readonly PlanBuilder _builder;
    private PlanNode _plan;

    public SelectBinder(PlanBuilder builder, JsonObject select, NameScope? outer)
    {
        (_compiler, _select) = (builder.Compiler, select);
        (_plan, _scope) = new FromBinder(builder).Bind(select.Object("from_table")!, outer);
        _plan = SampleBinder.Bind(_compiler, _plan, select.Object("sample"));
        _expressions = new ExpressionBinder(builder, _scope);
        _builder = builder;
        _stars = new StarExpander(builder, _scope);
        _items = [.. select.Objects("select_list").SelectMany(_stars.Expand).Select(item => new Item(item.Tree, item.Name))];
        _named = _items.Where(item => item.Name is not null).ToLookup(item => item.Name!, StringComparer.OrdinalIgnoreCase);
        _scope.Alias = name => ItemNamed(name) is { } item ? Resolve(item) : null;
    }

    public static bool IsUnnest(JsonObject node) => node.IsExpression("FUNCTION") && node.Text("function_name") is "unnest" or "unlist";

    public BoundQuery Bind()
    {
        if (_builder.Gaps.HasPlaceholders) return _builder.PlaceholderQuery();
        var values = _items.ConvertAll(Resolve);
        var keys = new Queue<List<int>>();
        var modifiers = new ModifierBinder(_compiler, _select, _items.Count, key =>
        {
            var positions = PositionsOf(key, values);
            keys.Enqueue(positions);
            return positions;
        });
        if (_select.Object("where_clause") is { } where)
        {
            foreach (var (condition, _) in _stars.Expand(where)) _plan = _expressions.Filter(_plan, _expressions.Resolve(condition));
        }

        if (_select.Object(TimeWindow.Clause) is { } window)
        {
            var time = _expressions.Lower(_expressions.Resolve(window.Object("time")!), ref _plan);
            _plan = new TimeWindowNode(_plan, _builder.Windows[window["number"]!.GetValue<int>()], time);
        }

        var qualify = _select.Object("qualify") is { } written ? _expressions.Resolve(written) : null;
        if (Aggregates(values, qualify)) qualify = BindGroups(values, qualify);
        qualify = BindWindows(values, qualify);
        if (qualify is not null) _plan = _expressions.Filter(_plan, qualify);
        var fields = BindUnnests(values);
        if (_builder.Gaps.HasPlaceholders) return _builder.PlaceholderQuery();
        if (fields is null)
            return new BoundQuery(modifiers.Apply(Project(values)), new Lazy<IReadOnlyList<string>>(() => _items.ConvertAll(NameOf)));

        // The fields of a struct move the later columns to the right. A key that is written as a number counts them already.
        if (_select.Objects("modifiers").Any()) _builder.PreventSplit("ORDER BY, LIMIT or DISTINCT beside unnest of a struct");
        var names = fields.Take(_items.Count).SelectMany(own => own).ToList();
        modifiers = new ModifierBinder(_compiler, _select, names.Count,
            _ => keys.Dequeue().ConvertAll(position => fields.Take(position).Sum(own => own.Count)));
        return new BoundQuery(modifiers.Apply(Project(values)), names);
    }

    // The resolved trees no longer have the aggregates that belong to an enclosing query.
    private bool Aggregates(List<JsonObject> values, JsonObject? qualify) => RowWise.Groups(_select)
        || _scope.AggregatesOfSubqueries.Count > 0 || ExpressionList.Outermost([.. values, qualify], AggregateCall.Is).Count > 0;

    private string NameOf(Item item) => item.Name ?? _compiler.Print(item.Tree);

    // An item cannot name itself. Of several aliases, DuckDB takes the last.
    private Item? ItemNamed(string name)
    {
        var items = _named[name].Where(item => !item.IsResolving).ToList();
        if (items.TrueForAll(item => TreeComparer.Same(Resolve(item), Resolve(items[0])))) return items.FirstOrDefault();
        _builder.PreventSplit("a name for several result columns");
        return items.FindLast(item => item.Tree.Text("alias").Length > 0);
    }

    private JsonObject Resolve(Item item)
    {
        item.IsResolving = true;
        item.Resolved ??= _expressions.Resolve(item.Tree);
        item.IsResolving = false;
        return item.Resolved;
    }

    private List<int> PositionsOf(JsonObject key, List<JsonObject> values)
    {
        if (RowWise.WithoutSubqueries(key).Any(node => node.IsExpression("STAR"))) _builder.PreventSplit("* in this place");
        return [.. _stars.Expand(key).Select(column => PositionOf(column.Tree, values))];
    }

    // In ORDER BY, a name by itself is a result column first. Any other key becomes a hidden one.
    private int PositionOf(JsonObject key, List<JsonObject> values)
    {
        if (key.Texts("column_names") is [var name] && ItemNamed(name) is { } item) return _items.IndexOf(item);
        var resolved = _expressions.Resolve(key);
        if (values.FindIndex(value => TreeComparer.SameExpression(value, resolved)) is var known and >= 0) return known;
        values.Add(resolved);
        return values.Count - 1;
    }

    private JsonObject? BindGroups(List<JsonObject> values, JsonObject? qualify)
    {
        var having = _select.Object("having") is { } written ? _expressions.Resolve(written) : null;
        var groups = new GroupBinder(_builder, _expressions, _plan, AliasOf);
        if (_select.Text("aggregate_handling") == "FORCE_AGGREGATES")
        {
            groups.GroupByAll(values.Take(_items.Count), having);
        }
        else
        {
            var keys = _select.Objects("group_expressions").Select(key =>
                key.WholeNumber() is { } position ? values[(int)position - 1] : _expressions.Resolve(key));
            var sets = (_select["group_sets"] as JsonArray ?? []).Select(set => set!.AsArray().GetValues<int>().ToList());
            groups.GroupBy(keys, [.. sets]);
        }

        // Streams store states by position, so calls keep this order: select list, HAVING, QUALIFY, sort keys.
        var selected = _items.Count(item => item.Name?.StartsWith(SplitNames.KeyPrefix, StringComparison.Ordinal) != true);
        var upToHaving = groups.AddCalls([.. values.Take(selected), having]);
        groups.AddCalls([qualify, .. values.Skip(selected)]);
        _plan = groups.Build(_scope.AggregatesOfSubqueries) with { CallsUpToHaving = upToHaving };
        for (var i = 0; i < values.Count; i++) values[i] = groups.Rewrite(values[i]);
        if (having is not null) _plan = _expressions.Filter(_plan, groups.Rewrite(having));
        return qualify is null ? null : groups.Rewrite(qualify);
    }

    private JsonObject? AliasOf(PlanColumn column) =>
        _scope.Visible.FirstOrDefault(named => named.Column == column) is { } own ? _scope.Alias(own.Name) : null;

    private JsonObject? BindWindows(List<JsonObject> values, JsonObject? qualify)
    {
        var calls = ExpressionList.Outermost([.. values, qualify], node => node.IsExpression("WINDOW"));
        if (calls.Count == 0) return qualify;
        var compiled = calls.Select(call => _expressions.Lower(call, ref _plan)).ToList();
        List<Assignment> windows = [.. _builder.Define(compiled, areRowWise: false).Zip(calls, (window, call) => window with
        {
            PartitionBy = [.. call.Objects("partitions")
                .Where(key => !key.Everything().Any(n => n.Text("class") is "SUBQUERY" or "COLLATE"))
                .Select(_compiler.Compile).Where(key => key.Columns.Count > 0)],
        })];
        _plan = new WindowNode(_plan, windows);
        for (var i = 0; i < values.Count; i++) values[i] = calls.Replace(values[i], at => windows[at].Column.Name);
        return qualify is null ? null : calls.Replace(qualify, at => windows[at].Column.Name);
    }

    // Gives the names of each value's columns if an item unnests a struct, and so stands for several.
    private List<List<string>>? BindUnnests(List<JsonObject> values)
    {
        var calls = ExpressionList.Outermost(values, IsUnnest);
        if (calls.Count == 0) return null;
        var compiled = calls.Select(call => _expressions.Lower(call, ref _plan)).ToList();
        var added = compiled.ConvertAll(ColumnsOfUnnest);
        _plan = new UnnestNode(_plan, compiled, [.. added.SelectMany(columns => columns)]);
        var items = values.Select((value, i) => calls.IndexOf(value) is var at and >= 0 && added[at][0].Title.Length > 0
            ? added[at].Select(field => new Item(TreeBuilder.Column(field.Name), field.Title)).ToList()
            : [new Item(calls.Replace(value, call => added[call][0].Name), i < _items.Count ? NameOf(_items[i]) : "")]).ToList();
        values.Clear();
        values.AddRange(items.SelectMany(own => own).Select(item => item.Tree));
        return added.Exists(columns => columns[0].Title.Length > 0) ? items.ConvertAll(own => own.ConvertAll(NameOf)) : null;
    }

    private IReadOnlyList<PlanColumn> ColumnsOfUnnest(SqlExpr call) =>
        _compiler.TryDescribe(SqlExpr.Over($"SELECT {call} AS {SplitNames.None}", call)) is { } columns
            ? [.. columns.Select(column => _compiler.NewColumn(column.Name == SplitNames.None ? "" : column.Name, column.Type))]
            : _builder.Gaps.Placeholder(_builder.PlaceholderQuery().Plan.Columns, ExpressionCompiler.Untyped);

    private ProjectNode Project(List<JsonObject> values)
    {
        var compiled = values.ConvertAll(value => _expressions.Lower(value, ref _plan));
        // A column passes through once; a second use needs a column of its own.
        var available = _plan.Columns.ToHashSet();
        var kept = compiled.ConvertAll(value => value.AsColumn is { } column && available.Remove(column) ? Assignment.Keep(column) : null);
        var computed = new Queue<Assignment>(_builder.Define([.. compiled.Where((_, i) => kept[i] is null)], areRowWise: true));
        return new ProjectNode(_plan, kept.ConvertAll(item => item ?? computed.Dequeue()));
    }

    private sealed class Item(JsonObject tree, string? name)
    {
        public JsonObject Tree => tree;

        /// <summary>Null for an expression without an alias, which is named after its SQL.</summary>
        public string? Name { get; } = name
            ?? (tree.Text("alias") is { Length: > 0 } alias ? alias : tree.Texts("column_names") is [.., var last] ? last : null);

        public JsonObject? Resolved { get; set; }

        public bool IsResolving { get; set; }
    }
}
