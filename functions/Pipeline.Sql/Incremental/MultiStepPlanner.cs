using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Plans, on the logical plan of batch queries, what takes more than one step over events: changing tables, joins without a time bound,
/// top N, UNION ALL, and steps over aggregates or windows. It chooses the plan with the least state that is right.
/// </summary>
internal sealed class MultiStepPlanner(
    QueryBinder binder, string sql, StreamChecks checks, IReadOnlyList<EventTable> sources, IReadOnlyList<TableSchema> references,
    CancellationToken cancellationToken)
{
    private const int MaxPartitionings = 2_000;

    // The changes of a join take a statement for each subset of its inputs.
    private const int MaxJoined = 6;

    private readonly TableState _state = new(sources);
    private readonly StreamShape _shape = new(new(binder, cancellationToken), [.. sources.Select(source => source.Schema.Name)]);
    private List<TableSchema> _tables = [];

    private bool HasDeletes => sources.Any(source => source.Rules.HasDeletes);

    /// <summary>Plans a query; null for one over plain events that would have to read all of them again and again.</summary>
    /// <param name="query">The query, whose tree is changed.</param>
    /// <param name="planTotals">Plans a query over running totals, where it is one.</param>
    /// <exception cref="SqlException">The query is not valid.</exception>
    public async Task<StreamPlan?> PlanAsync(JsonObject query, Func<JsonObject, Task<StreamPlan?>> planTotals)
    {
        checks.CheckDeterministic(query);
        if (sources.FirstOrDefault(source => !Reads(query, source.Schema).Any()) is { } unused)
        {
            throw checks.Fault(unused == sources[0] ? $"The query does not read the stream. Write FROM {unused.Schema.Name}"
                : $"The stream joins '{unused.Schema.Name}', but its query does not. Read it in the query, or remove it from 'join'",
                    query);
        }

        var calls = query.Everything().Where(WindowReader.IsCall).Select(call => call.Objects("children").FirstOrDefault()).ToList();
        var hasWindows = calls.Count > 0;
        if (!HasDeletes && (!calls.TrueForAll(time => time?.IsExpression("COLUMN_REF") == true)
            || query.Everything().Any(node => node.Type() == "RECURSIVE_CTE_NODE")))
            return null;
        if (hasWindows && !HasDeletes && await WindowsAsync(query.Copy()) is { } windows) return windows;
        // Windows of another time than the events' could never close.
        if (!HasDeletes && !calls.TrueForAll(time => IsEventTime(time!))) return null;
        var written = query.Copy();
        if (hasWindows && sources is [{ Rules.HasDeletes: false }])
        {
            await new StoredWindows(binder, sql).ReplaceAsync(written, cancellationToken);
            if (await planTotals(written) is { } totals) return totals;
        }

        Declare(query);
        if (hasWindows) await new StoredWindows(binder, sql).ReplaceAsync(query, cancellationToken);
        var (text, result) = await PrintedPositions.BindAsync(binder, query, sql, cancellationToken);
        var (root, used) = (TryBuild(query, _tables, result), References(query));
        if (root is not null && new TemporalJoin(_shape, sources) is var temporal && temporal.Find(root) is { } join)
            return new StreamPlan(result, "", used, null, ["joins each event with the row as it was at the event's time"])
            {
                History = temporal.Plan(root, join),
            };
        if (HasDeletes) return Stored(query, root, text, result);
        if (root is null || root.Descendants().Any(node => node is SortNode { Limit: "" } && _shape.Stateful(root) is [])) return null;
        return _shape.Stateful(root) is [] ? Stateless(root, result, used) : IsBounded(root) ? Stored(query, root, text, result) : null;
    }

    /// <summary>Plans a query over the running totals of a subquery.</summary>
    /// <param name="query">The query, whose tree is changed.</param>
    /// <param name="inner">The plan of the subquery.</param>
    /// <exception cref="SqlException">The query is not valid.</exception>
    public async Task<StreamPlan> OverTotalsAsync(NestedQuery query, StreamPlan inner)
    {
        var (totals, names, rules) = (inner.Windowed!, KeyFlow.GroupNames(query.Inner), sources[0].Rules);
        var isApart = !totals.LooksAcrossGroups && names.Count == totals.Keys.Count && query.Inner["group_sets"]!.AsArray().Count <= 1;
        var columns = names.ConvertAll(name => inner.Result.ToList().FindIndex(c => NameScope.Same(c.Name, name ?? "")));
        // An expiry changes rows without an event of their key.
        var isCached = isApart && !columns.Contains(-1) && rules.Ttl is null
            && inner.Result.DistinctBy(c => c.Name, StringComparer.OrdinalIgnoreCase).Count() == inner.Result.Count;
        var former = isApart ? KeyFlow.Separating(names, query.Outer) : [];
        var whole = query.Whole.Copy();
        var (_, result) = await BindAsync(whole);

        var table = new TableSchema(NestedQuery.Rows, [.. inner.Result.Select((c, i) => c with { Name = SplitNames.Column(i) })]);
        binder.AddTable(table.Name, table.Columns);
        query.Inner.Become(
            await binder.Parser.ParseAsync($"SELECT {SplitNames.Select(inner.Result)} FROM {table.Name}", cancellationToken));
        var (text, _) = await BindAsync(query.Whole);
        var shape = new StreamShape(_shape.Compiler, [table.Name]);
        var root = TryBuild(query.Whole, [table, .. references], result);
        var input = new CurrentRows(0, totals.FinalSql, isCached ? [.. columns.Select(SplitNames.Column).Zip(totals.Keys)] : []);
        var (incremental, note) = Maintain(shape, root, query.Whole, text, result, [(table, input, name => name)]);
        var candidates = Enumerable.Range(0, isApart && !columns.Contains(-1) ? columns.Count : 0)
            .Select(i => totals.PartitionColumnOf(i) with
            {
                Results = ResultsOf(shape, root, [SplitNames.Column(columns[i])])!,
            });
        return inner with
        {
            Result = result,
            References = [.. inner.References.Union(query.References)],
            Description = [.. inner.Description, .. note],
            Incremental = incremental,
            Windowed = totals.PartitionedBy(
                rules.Layout <= StateLayout.Release11 ? former.Select(totals.PartitionColumnOf) : candidates.Where(key => key.Results is not null)),
            ResultKey = KeyFlow.ResultKey(whole, result, _ => null),
        };
    }

    private static IEnumerable<JsonObject> Reads(JsonObject query, TableSchema table) =>
        query.Everything().Where(node => node.Type() == "BASE_TABLE" && NameScope.Same(node.Text("table_name"), table.Name));

    // The result's columns that hold a key by which the sources can be partitioned; null if they cannot.
    private static List<int>? ResultsOf(StreamShape shape, PlanNode? root, List<string> columns) =>
        root is not null && shape.KeyColumns(root, node =>
            shape.SourceOf(node) is var source and >= 0 ? [.. node.Columns.Where(c => c.Title == columns[source])] : null) is { } key
            ? [.. root.Columns.Index().Where(column => key.Contains(column.Item)).Select(column => column.Index)]
            : null;

    // A query that the planner does not model runs as it is written, over all rows.
    private static (IncrementalPlan Plan, string[] Note) Maintain(
        StreamShape shape, PlanNode? root, JsonObject query, string text, IReadOnlyList<ColumnSchema> result,
        IReadOnlyList<(TableSchema Table, CurrentRows Rows, Func<string, string> ValueOf)> inputs)
    {
        var rules = new DeltaRules(shape, (scan, weight) =>
        {
            var (_, rows, valueOf) = inputs[shape.SourceOf(scan)];
            return SqlNode.Scan(scan, weight is null ? rows.Table : rows.Changes, valueOf, weight);
        });
        var tables = inputs.Select(input => $"{SqlText.Name(input.Table.Name)} AS (SELECT "
            + $"{SqlWriter.List(input.Table.Columns.Select(c => $"{input.ValueOf(c.Name)} AS {SqlText.Name(c.Name)}"))} "
            + $"FROM {input.Rows.Table})");
        var names = string.Join(", ", result.Select((_, i) => SplitNames.Column(i)));
        var plan = root is not null && StreamShape.Optimize(root) is var optimized && shape.Changes(optimized)
            && !optimized.Descendants().Any(node => node is InnerJoinNode && node.Inputs.Count(shape.Changes) > MaxJoined)
            ? rules.Plan(optimized, [.. inputs.Select(input => input.Rows)])
            : new IncrementalPlan([.. inputs.Select(input => input.Rows)], [], [],
                $"WITH {string.Join(", ", tables)} SELECT * FROM ({text}) AS {SplitNames.Prefix}result({names})", null);
        return (plan with { IsOrdered = query.Objects("modifiers").Any(modifier => modifier.Type() == "ORDER_MODIFIER") },
            plan.ChangesSql is null || rules.Recomputes ? ["reads all rows of a step again when one of them changes"] : []);
    }

    private bool IsEventTime(JsonObject column) =>
        sources.Any(source => NameScope.Same(source.TimeColumn, column.Texts("column_names")[^1]));

    private List<string> References(JsonObject query) => [.. references.Where(table => Reads(query, table).Any()).Select(t => t.Name)];

    private async Task<(string Sql, IReadOnlyList<ColumnSchema> Result)> BindAsync(JsonObject query)
    {
        if (StoredWindows.In(query)) await new StoredWindows(binder, sql).ReplaceAsync(query, cancellationToken);
        return await PrintedPositions.BindAsync(binder, query, sql, cancellationToken);
    }

    // The enqueued time and the sequence number are there to be named; a star means the sources' own columns.
    private void Declare(JsonObject query)
    {
        var withArrival = sources is [{ Rules.PrimaryKey.Count: > 0 }] || query.Everything().Any(node => node.IsExpression("COLUMN_REF")
            && StreamPlanner.EngineColumns.Contains(node.Texts("column_names")[^1], StringComparer.OrdinalIgnoreCase));
        _tables = [.. _state.Tables.Select(table => table.Visible(withArrival)), .. references];
        foreach (var table in _tables.Take(sources.Count)) binder.AddTable(table.Name, table.Columns);
        var exposing = _tables.Take(sources.Count).Where(t => t.Columns[^1].Name == StoredTable.Sequence).Select(t => t.Name).ToList();
        StreamPlanner.HideEngineColumns(query, exposing, inJoins: sources is not [{ Rules.PrimaryKey.Count: > 0 }]);
    }

    // The changes of a volatile expression would not cancel its rows.
    private PlanNode? TryBuild(JsonObject query, IReadOnlyList<TableSchema> tables, IReadOnlyList<ColumnSchema> result)
    {
        try
        {
            var root = _shape.Build(query, tables);
            return root.Columns.Select(c => c.Type).SequenceEqual(result.Select(c => c.Type == "\"NULL\"" ? "INTEGER" : c.Type))
                && !root.Descendants().SelectMany(node => node.Expressions).Any(value => value.IsVolatile) ? root : null;
        }
        catch (CannotSplitException)
        {
            return null;
        }
    }

    private async Task<StreamPlan?> WindowsAsync(JsonObject query)
    {
        var calls = new HashSet<WindowCall>();
        Declare(query);
        await new StoredWindows(binder, sql)
        {
            WindowOf = (call, _) =>
            {
                calls.Add(call with { TimeColumn = "" });
                return WindowJoin.Markers;
            },
        }.ReplaceAsync(query, cancellationToken);
        var (_, result) = await PrintedPositions.BindAsync(binder, query, sql, cancellationToken);
        var plan = calls.DistinctBy(call => (call.Function, call.Size, call.Slide, call.Offset, call.Calendar?.Zone, call.Calendar?.Step))
            .ToList() is [{ Function: "tumble" or "hop" or "cumulate" } only] && TryBuild(query, _tables, result) is { } root
            ? new WindowJoin(_shape, sources, only).TryPlan(root, result, References(query))
            : null;
        foreach (var source in sources) binder.AddTable(source.Schema.Name, source.Schema.Columns);
        return plan;
    }

    // Each source's events go through the query by themselves.
    private StreamPlan Stateless(PlanNode root, IReadOnlyList<ColumnSchema> result, IReadOnlyList<string> used)
    {
        var queries = sources.Select((_, source) => SqlNode.Result(StreamShape.Replace(root, node =>
            _shape.SourceOf(node) is var own and >= 0 && own != source
                ? new SqlNode($"FROM {ExpressionCompiler.Stub(node.Columns)}", node.Columns)
                : null))).ToList();
        return new StreamPlan(result, queries[0], used, null, []) { JoinedSql = queries[1..] };
    }

    // Whether an event affects only the rows that share a key with it, in a query that no plan for events alone can run.
    private bool IsBounded(PlanNode root)
    {
        var plan = StreamShape.Optimize(root);
        var stateful = _shape.Stateful(plan);
        return stateful.TrueForAll(node => node switch
            {
                InnerJoinNode join => join.Relations.Where(_shape.Changes).All(input => HasKey(join, input)),
                JoinNode { Method: JoinMethod.Regular } join => HasKey(join, join.Right),
                SortNode sort => sort is { Keys.Count: > 0, Top: not null },
                _ => node is AggregateNode or WindowNode or DistinctNode or SetNode,
            })
            && (stateful.Count > 1 || _shape.Scans(plan).Count() > 1
                || plan.Descendants().Any(node => TopEvents.Of(node, _shape.Compiler) is not null));

        static bool HasKey(PlanNode join, PlanNode input) => JoinKey.Pairs(join.Expressions.SelectMany(c => c.Conjuncts()),
            [.. input.Columns], [.. join.Inputs.Where(other => !ReferenceEquals(other, input)).SelectMany(other => other.Columns)]).Any();
    }

    private StreamPlan Stored(JsonObject query, PlanNode? root, string text, IReadOnlyList<ColumnSchema> result)
    {
        var (incremental, note) = Maintain(_shape, root, query, text, result,
            [.. _state.Tables.Select((table, i) => (_tables[i], _state.CurrentRowsOf(i), (Func<string, string>)table.ValueOf))]);
        // An event that expires may leave its place to one that was outranked.
        var optimized = root is null || sources[0].Rules.Ttl is not null ? null : StreamShape.Optimize(root);
        foreach (var top in (optimized?.Descendants() ?? []).Select(node => TopEvents.Of(node, _shape.Compiler)).OfType<TopEvents>())
        {
            if (_shape.SourceOf(top.Scan) is var source and >= 0 && _state.Tables[source].Identity == RowIdentity.Arrival
                && _shape.Scans(optimized!).Count(scan => _shape.SourceOf(scan) == source) == 1)
                _state.Needed[source] = top.Sql(_state, source);
        }

        var plan = _state.Plan(result, References(query));
        var single = query.Copy();
        var isSingle = CteInliner.Run(single).Count == 0 && sources.Sum(source => Reads(single, source.Schema).Count()) == 1;
        var key = _state.Tables[0].Key.Select(column => column.Column.Name).ToList();
        var partitioning = sources[0].Rules.Layout <= StateLayout.Release11 && isSingle && HasDeletes
            ? KeyFlow.Separating(key, single, checks).Select(plan.Windowed!.PartitionColumnOf)
            : sources[0].Rules.Layout <= StateLayout.Release11 && HasDeletes ? [] : Partitioning(root);
        return plan with
        {
            Description = [.. plan.Description, .. note],
            Incremental = incremental,
            Windowed = plan.Windowed!.PartitionedBy(partitioning),
            ResultKey = !isSingle && !RowWise.Aggregates(single) ? null : KeyFlow.ResultKey(
                single, result, from => _state.Tables[0].Identity == RowIdentity.PrimaryKey && checks.Reads(from) ? key : null),
        };
    }

    // Tries one column of each source at a time.
    private IEnumerable<PartitionColumn> Partitioning(PlanNode? root)
    {
        IEnumerable<List<(ColumnSchema Column, string State)>> choices =
            _state.Tables[0].Stable.Select(column => new[] { column }.ToList());
        foreach (var table in _state.Tables.Skip(1))
            choices = choices.SelectMany(
                some => table.Stable.Where(c => c.Column.Type == some[0].Column.Type).Select(c => some.Append(c).ToList()));
        foreach (var choice in choices.Take(MaxPartitionings))
        {
            if (ResultsOf(_shape, root, choice.ConvertAll(column => column.Column.Name)) is not { } results) continue;
            var value = choice is [var only] ? only.State : $"coalesce({string.Join(", ", choice.Select(column => column.State))})";
            yield return new PartitionColumn(choice[0].Column.Name, choice[0].Column with { Name = value }, results);
        }
    }
}
