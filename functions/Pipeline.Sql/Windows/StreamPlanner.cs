using System.Runtime.ExceptionServices;
using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Turns the SQL of a stream into a <see cref="StreamPlan"/>. A stream is an unbounded batch: its window becomes two grouping columns,
/// the splitter of batch queries makes partial, merge and final steps of the rest, and the partial step then groups by panes of
/// time where the final one groups by windows.
/// </summary>
internal sealed class StreamPlanner
{
    /// <summary>The columns that every source has.</summary>
    public static readonly string[] EngineColumns = [StoredTable.Enqueued, StoredTable.Sequence];

    private readonly string _sql;
    private readonly IReadOnlyList<EventTable> _events;
    private readonly TableSchema _stream;
    private readonly string _hub;
    private readonly string _timeColumn;
    private readonly IReadOnlyList<TableSchema> _references;
    private readonly QueryBinder _binder;
    private readonly StreamChecks _checks;
    private readonly StreamRules _rules;

    private StreamPlanner(string sql, IReadOnlyList<EventTable> events, IReadOnlyList<TableSchema> references, QueryBinder binder)
    {
        (_sql, _events, _references, _binder) = (sql, events, references, binder);
        (_stream, _hub, _timeColumn) = events[0];
        _checks = new StreamChecks(sql, _stream, _timeColumn);
        _rules = events[0].Rules;
    }

    /// <summary>Checks and plans a query.</summary>
    /// <param name="sql">One SELECT.</param>
    /// <param name="events">The table of events, and others that it may be joined with.</param>
    /// <param name="references">The reference tables.</param>
    /// <param name="cancellationToken">Stops planning.</param>
    /// <exception cref="SqlException">The query is wrong, not allowed, or cannot run over a stream.</exception>
    public static async Task<StreamPlan> PlanAsync(string sql, IReadOnlyList<EventTable> events, IReadOnlyList<TableSchema> references, CancellationToken cancellationToken)
    {
        SqlNesting.EnsureStack();
        using var binder = new QueryBinder([.. events.Select(e => e.Schema), .. references]);
        try
        {
            return await new StreamPlanner(sql, events, references, binder).PlanAsync(cancellationToken);
        }
        catch (SqlException e) when (e.Kind != SqlErrorKind.TooLarge && FlinkSyntax.Translate(sql, references) is var own && own != sql)
        {
            return await PlanAsync(own, events, references, cancellationToken);
        }
        catch (SqlException e) when (OtherDialects.Explain(sql, events[0].TimeColumn, e) is { } explained)
        {
            throw explained;
        }
    }

    private async Task<StreamPlan> PlanAsync(CancellationToken cancellationToken)
    {
        var query = await _binder.Parser.ParseAsync(_sql, cancellationToken);
        var written = _events.Select(e => e.Schema with
        {
            Columns = [.. e.Schema.Columns.Where(c => !e.Rules.HasDeletes || c.Name is not (Retractions.Gone or Retractions.ChangedAt))],
        }).ToList();
        var hasHubName = !_events.Skip(1).Any(e => Same(e.Schema.Name, _hub));
        new SqlChecker(_sql, [.. written, .. hasHubName ? new[] { written[0] with { Name = _hub } } : [], .. _references]).Check(query);
        if (hasHubName) UseOneName(query);
        var whole = query.Copy();
        try
        {
            var plan = _rules.PrimaryKey.Count > 0 || (_events.Count > 1 && _events.Any(e => e.Rules.HasDeletes))
                ? (await StepsAsync(query, cancellationToken))!
                : await OneStepOrMoreAsync(query, cancellationToken);
            plan = plan with { Lineage = new ResultLineage(whole, plan.Result, _events.Select(e => e.TimeColumn), _references) };
            return plan.Windowed is { } windowed ? plan with { Windowed = windowed with { Ttl = _rules.Ttl } } : plan;
        }
        catch (CannotSplitException e)
        {
            throw StreamChecks.CannotRun(e.Message);
        }
    }

    private async Task<StreamPlan> EventsAsync(JsonObject query, CancellationToken cancellationToken)
    {
        if (await NestedAsync(query, cancellationToken) is { } nested) return nested;
        var inlined = query.Copy();
        var whole = CteInliner.Run(inlined).Count == 0 ? inlined : query;
        if (NestedQuery.Find(whole, s => RowWise.Aggregates(s) && s.Everything().Any(_checks.Reads), _references, _checks) is { } totals)
        {
            await RewriteAsync(totals.Whole.Copy(), cancellationToken);
            var inner = await PlanAsync(totals.Inner.Copy(), cancellationToken);
            if (inner.History is not null)
                throw _checks.Fault("Totals of a join must be in the outermost SELECT. Send them to a hub and continue in another stream",
                    query);
            return await Steps(cancellationToken).OverTotalsAsync(totals, inner);
        }

        var written = query.Copy();
        var plan = await PlanAsync(query, cancellationToken);
        if (plan.Windowed is not { Window.Function: WindowCall.Always } windowed) return plan;
        plan = plan with { ResultKey = KeyFlow.ResultKey(written, plan.Result, _ => null) };
        var columns = KeyFlow.GroupColumns(written, plan.Result);
        if (windowed.LooksAcrossGroups || plan.History is not null || columns.Count != windowed.Keys.Count) return plan;
        var results = windowed.Keys.Zip(columns).ToDictionary();
        var partitioning = windowed.Partitioning.Select(k => k with { Results = results[k.State.Name] });
        return plan with { Windowed = windowed.PartitionedBy(partitioning) };
    }

    /// <summary>Prefers a plan of one step, which stores aggregates or recent events and not all rows.</summary>
    private async Task<StreamPlan> OneStepOrMoreAsync(JsonObject query, CancellationToken cancellationToken)
    {
        try
        {
            var plan = await EventsAsync(query.Copy(), cancellationToken);
            if (plan.History is null || _rules.Changelog != ChangelogKind.Declared) return plan;
        }
        catch (Exception e) when (e is SqlException { Kind: not SqlErrorKind.TooLarge } or CannotSplitException
            && _rules.Changelog != ChangelogKind.Implied)
        {
            // Where the query reads events once, the first error is the more exact one.
            var isSimple = !_rules.HasDeletes && _events.Count == 1 && query.Everything().Count(_checks.Reads) <= 1;
            try
            {
                if (await StepsAsync(query, cancellationToken) is { } steps) return steps;
            }
            catch (SqlException) when (isSimple)
            {
                ExceptionDispatchInfo.Throw(e);
            }

            throw;
        }

        return (await StepsAsync(query, cancellationToken))!;
    }

    private MultiStepPlanner Steps(CancellationToken cancellationToken) =>
        new(_binder, _sql, _checks, _events, _references, cancellationToken);

    private async Task<StreamPlan?> StepsAsync(JsonObject query, CancellationToken cancellationToken)
    {
        await RewriteAsync(query.Copy(), cancellationToken);
        return await Steps(cancellationToken).PlanAsync(query, async plain =>
        {
            try
            {
                return await EventsAsync(plain, cancellationToken) is { Incremental: not null } totals ? totals : null;
            }
            catch (Exception e) when (e is SqlException or CannotSplitException)
            {
                return null;
            }
        });
    }

    /// <summary>Plans a query over the rows of a subquery with a state; null for other queries.</summary>
    private async Task<StreamPlan?> NestedAsync(JsonObject query, CancellationToken cancellationToken)
    {
        var history = new HistoryPlanner(_binder, _checks, _events);
        if (NestedQuery.Find(query, select => NestedWindows.HasWindow(select) || history.Find(select) is not null, _references, _checks) is not { } nested)
        {
            return null;
        }

        await RewriteAsync(nested.Whole.Copy(), cancellationToken);
        return NestedWindows.HasWindow(nested.Inner)
            ? await new NestedWindows(_binder, _sql, _checks, select => PlanAsync(select, cancellationToken)).PlanAsync(nested, cancellationToken)
            : await new NestedHistory(_binder, _sql, _checks, select => PlanAsync(select, cancellationToken)).PlanAsync(nested, cancellationToken);
    }

    private async Task RewriteAsync(JsonObject query, CancellationToken cancellationToken)
    {
        if (await new FunctionRewriter(_binder, [.. _events.Select(e => e.Schema), .. _references], TimeProvider.System)
            .RewriteAsync(query, cancellationToken) is { } reason)
        {
            throw StreamChecks.CannotRun(reason);
        }
    }

    /// <summary>Plans a SELECT that reads events itself.</summary>
    private async Task<StreamPlan> PlanAsync(JsonObject query, CancellationToken cancellationToken)
    {
        var history = new HistoryPlanner(_binder, _checks, _events);
        if (history.FindGrouped(query) is { } joined)
        {
            return await GroupedAsync(query, history, joined, cancellationToken);
        }

        var related = history.Find(query);
        if (_events.Skip(1).FirstOrDefault(e => related?.Any(r => r.Events == e) != true) is { } unused)
        {
            throw _checks.Fault($"The stream joins '{unused.Schema.Name}', but its query does not. Write FROM {_stream.Name} JOIN {unused.Schema.Name} ON …, or omit 'join'", query);
        }

        _checks.CheckShape(query, related?.Count ?? 1);
        if (related is null) HideEngineColumns(query, [_stream.Name], inJoins: false);
        else HistoryPlanner.Hide(query, related, EngineColumns);

        var window = await new WindowReader(_binder, _sql, _stream, _timeColumn).FindAsync(query, cancellationToken) ?? (related is null && RowWise.Aggregates(query) ? Totals(query) : null);
        var looksAcross = false;
        (JsonObject Start, JsonObject End) markers = default;
        if (window is { } found)
        {
            markers = await MarkersAsync(found.Node.Objects("children").First(), cancellationToken);
            looksAcross = PutMarkers(query, found.Node, found.Index, markers);
            _checks.CheckWindowed(query);
        }
        else
        {
            _checks.CheckRowWise(query, related is not null);
        }

        var result = await BindAsync(query, window?.Call, cancellationToken);
        var normal = query.Copy();
        await RewriteAsync(normal, cancellationToken);
        QueryPlanner.NameColumns(normal, result);
        if (_rules.Changelog != ChangelogKind.None)
            await Retractions.FollowAsync(normal, _events[0], window?.Call, _binder, _checks, cancellationToken);
        if (related is not null)
        {
            var references = _references.Where(r => normal.Everything().Any(n => n.Type() == "BASE_TABLE" && Same(n.Text("table_name"), r.Name))).Select(r => r.Name).ToList();
            return new StreamPlan(result, "", references, null, []) { History = await history.PlanAsync(normal, cancellationToken) };
        }

        if (window is not null)
            return await WindowedAsync(window.Value.Call, query, normal, markers, result, looksAcross, cancellationToken);
        var (split, block) = Split(new ExpressionCompiler(_binder, cancellationToken), normal);
        return split.PartialsAreResult ? new StreamPlan(result, block.PartialSql, block.Inputs, null, block.Description)
            : throw StreamChecks.CannotRun("it combines several events but has no window");
    }

    private async Task<IReadOnlyList<ColumnSchema>> BindAsync(JsonObject query, WindowCall? window, CancellationToken cancellationToken)
    {
        try
        {
            return (await PrintedPositions.BindAsync(_binder, query, _sql, cancellationToken)).Item2;
        }
        catch (SqlException e) when (window?.Function == WindowCall.Always && _rules.Ttl is not null
            && e.Message.Contains($"\"{_timeColumn}\" not found", StringComparison.Ordinal))
        {
            throw new CannotSplitException($"state.ttl needs the column {_timeColumn} in FROM. Select it in the subquery");
        }
    }

    /// <summary>Plans a query as a batch job over the events, which must have one stage and a final task.</summary>
    private (SplitQuery Split, ScanBlock Block) Split(ExpressionCompiler compiler, JsonObject query)
    {
        // HAVING must not filter events: a change of the query keeps the state, and windows are not known before grouping.
        var split = new LogicalPlan(compiler, [_stream, .. _references], query, pushesHaving: false)
            .Split(TableSizes.Unmeasured(_stream.Name), null);
        return split is { Blocks: [var block], Derived: [] } && !split.FinalInputs.Contains(_stream.Name) ? (split, block)
            : throw new CannotSplitException("it would need more than one stage");
    }

    /// <summary>Groups a query without a window by one that holds all events.</summary>
    private (WindowCall Call, JsonObject Node, int Index) Totals(JsonObject query)
    {
        if (query.Text("aggregate_handling") == "FORCE_AGGREGATES")
        {
            throw _checks.Fault("Running totals need explicit grouping keys. List the columns instead of GROUP BY ALL", query);
        }

        if (RowWise.OwnExpressions(query).FirstOrDefault(n => n.IsExpression("COLUMN_REF") && StreamChecks.IsWindowName(n)) is { } name)
        {
            throw _checks.Fault($"{name.Texts("column_names")[0]} needs a window. Add one to GROUP BY: {string.Join(", ", WindowCall.Functions.Keys.Select(f => WindowCall.Example(f, _timeColumn)))}", name);
        }

        var time = _rules.Ttl is null ? TreeBuilder.Null() : TreeBuilder.Column(_timeColumn);
        var node = new JsonObject { ["class"] = "FUNCTION", ["query_location"] = ulong.MaxValue, ["children"] = new JsonArray(time) };
        var groups = query["group_expressions"]!.AsArray();
        groups.Add(node);
        var sets = query["group_sets"]!.AsArray();
        if (sets.Count == 0) sets.Add(new JsonArray());
        foreach (var set in sets) set!.AsArray().Add(groups.Count - 1);
        return (new WindowCall(WindowCall.Always, _timeColumn, 0, 0, 0), node, groups.Count - 1);
    }

    /// <summary>Plans a query that groups joined events: its join, and then the groups over the rows of that.</summary>
    private async Task<StreamPlan> GroupedAsync(JsonObject query, HistoryPlanner history, IReadOnlyList<EventRelation> relations, CancellationToken cancellationToken)
    {
        _checks.CheckShape(query, relations.Count);
        var parts = await GroupedJoin.SplitAsync(query, relations, [.. _events.Select(e => e.Schema), .. _references], _checks, _binder.Parser, cancellationToken);
        var (_, pairs) = await PrintedPositions.BindAsync(_binder, parts.Join, _sql, cancellationToken);
        var plan = await history.PlanAsync(parts.Join.Copy(), cancellationToken);
        if (plan.Waits || plan.OnTime.Count > 0)
        {
            throw _checks.Fault("Only an inner JOIN can be grouped in the same query. "
                + "Send the rows of other joins to a hub and group them in a stream that reads it", query);
        }

        var rows = new EventTable(new TableSchema(_stream.Name, pairs), _hub, parts.TimeColumn)
        {
            Rules = _rules with { Ttl = null },
        };
        try
        {
            var groups = await PlanAsync(await _binder.Parser.PrintAsync(parts.Groups, cancellationToken), [rows], [], cancellationToken);
            var references = _references.Where(r => query.Object("from_table")!.Everything().Any(n => n.Type() == "BASE_TABLE" && Same(n.Text("table_name"), r.Name))).Select(r => r.Name);
            // Groups are whole in one place if they are told apart by what brings the events together.
            var areApart = groups.Windowed is { LooksAcrossGroups: false, ShuffleKeys: null }
                && plan.Tables[0].Keys.All(k => parts.Keys.Contains(k, StringComparer.OrdinalIgnoreCase));
            return groups with
            {
                References = [.. references],
                History = plan with
                {
                    Grouped = rows,
                    Delay = plan.Tables.Max(t => t.Reach),
                    Tables = [.. plan.Tables.Select(t => t with { Reach = 0, Keys = areApart ? t.Keys : [] })],
                },
            };
        }
        catch (SqlException e)
        {
            // Its places are those of another text.
            throw new SqlException(e.Kind, e.Reason, null, e);
        }
    }

    private async Task<StreamPlan> WindowedAsync(
        WindowCall call, JsonObject query, JsonObject select, (JsonObject Start, JsonObject End) markers,
        IReadOnlyList<ColumnSchema> result, bool looksAcross, CancellationToken cancellationToken)
    {
        if (select.Objects("select_list").SelectMany(RowWise.WithoutSubqueries).Any(node => node.IsExpression("STAR")))
            throw new CannotSplitException("its select list combines * with aggregates");
        var looksAcrossGroups = looksAcross || select.Objects("modifiers").Any(m => m.Type() is "LIMIT_MODIFIER" or "DISTINCT_MODIFIER");
        PerWindowRows.OrderByPositions(select);
        var (before, after) = PerWindowRows.Around(select, markers.Start, markers.End, result.Count);
        var compiler = new ExpressionCompiler(_binder, cancellationToken);
        var (split, block) = Split(compiler, select);
        if (block.Kind != ScanBlockKind.Aggregate)
        {
            throw new CannotSplitException("only its outermost SELECT can have GROUP BY");
        }

        var partial = await PanePartial.MakeAsync(compiler, _binder, call, block, _rules, cancellationToken);
        var grouping = new GroupingColumns(_stream, _references);
        var texts = query.Objects("group_expressions").Select(g => compiler.Print(grouping.Target(query, g)));
        var groups = grouping.Names(query, [.. texts]);
        var finalSql = before + split.FinalSql + after;
        var keys = partial.GroupColumns.Where(g => g != partial.StartColumn).ToList();
        var shuffleKeys = _rules.Layout == StateLayout.Release10 ? null : KeysOfAllSets(query, keys.Count);
        looksAcrossGroups |= shuffleKeys is [];
        return new StreamPlan(
            result,
            partial.Sql,
            [.. split.FinalInputs.Concat(block.Inputs).Where(i => _references.Any(r => r.Name == i)).Distinct()],
            new WindowedPlan(
                call, [.. groups], partial.StartColumn, keys, partial.FinerColumns, partial.StateColumns, partial.Merges,
                block.MergeSql.Contains(SplitNames.Order, StringComparison.Ordinal) || finalSql.Contains(SplitNames.Order, StringComparison.Ordinal),
                looksAcrossGroups, block.Name, block.Columns, partial.EndColumn, finalSql)
            {
                EmptyStateSql = partial.EmptySql,
                ShuffleKeys = shuffleKeys?.ConvertAll(i => new PartitionColumn(
                    groups.ElementAt(i), partial.StateColumns.First(c => c.Name == keys[i]), [])),
            },
            [.. block.Description.Where(d =>
                !d.StartsWith("groups by ", StringComparison.Ordinal) && !d.Contains(Retractions.Gone, StringComparison.Ordinal))]);
    }

    /// <summary>The keys that every grouping set has, so that its subtotals are whole in one partition; null with only one set.</summary>
    private static List<int>? KeysOfAllSets(JsonObject query, int keys)
    {
        var sets = query["group_sets"]!.AsArray().Select(set => set!.AsArray().Select(i => i!.GetValue<int>()).ToList()).ToList();
        var groups = query.Objects("group_expressions").Index().Where(g => !WindowMarkers.In(g.Item)).Select(g => g.Index).ToList();
        return sets.Count <= 1 ? null
            : groups.Count != keys ? []
            : [.. Enumerable.Range(0, keys).Where(key => sets.TrueForAll(set => set.Contains(groups[key])))];
    }

    /// <summary>The hub's name and the common one mean the same table.</summary>
    private void UseOneName(JsonObject query)
    {
        foreach (var table in query.Everything().Where(n => n.Type() == "BASE_TABLE" && Same(n.Text("table_name"), _hub) && !Same(_hub, _stream.Name)))
        {
            if (table.Text("alias").Length == 0)
            {
                table["alias"] = table.Text("table_name");
            }

            table["table_name"] = _stream.Name;
        }
    }

    /// <summary>The enqueued time and the sequence number are there to be named; a star means the stream's own columns.</summary>
    public static void HideEngineColumns(JsonObject query, IReadOnlyList<string> sources, bool inJoins)
    {
        foreach (var select in query.Everything().Where(n => n.Type() == "SELECT_NODE"))
        {
            var names = Tables(select.Object("from_table"))
                .Select(t => t.Text("alias") is { Length: > 0 } alias ? alias : t.Text("table_name"));
            foreach (var star in select.Objects("select_list").Where(i => i.IsExpression("STAR") && !i.Flag("columns")))
            {
                var relation = star.Text("relation_name");
                if (!names.Any(name => relation.Length == 0 || Same(name, relation)) || star["exclude_list"] is not JsonArray excluded)
                    continue;
                foreach (var name in EngineColumns.Except(star.Texts("exclude_list"), StringComparer.OrdinalIgnoreCase)) excluded.Add(name);
            }
        }

        IEnumerable<JsonObject> Tables(JsonObject? from) => from?.Type() switch
        {
            "BASE_TABLE" when sources.Contains(from.Text("table_name"), StringComparer.OrdinalIgnoreCase) => [from],
            "JOIN" when inJoins => Tables(from.Object("left")).Concat(Tables(from.Object("right"))),
            _ => [],
        };
    }

    private async Task<(JsonObject Start, JsonObject End)> MarkersAsync(JsonObject time, CancellationToken cancellationToken)
    {
        var start = (await _binder.Parser.ParseAsync(WindowMarkers.Template(WindowMarkers.Start), cancellationToken)).Objects("select_list").First();
        var end = (await _binder.Parser.ParseAsync(WindowMarkers.Template(WindowMarkers.End), cancellationToken)).Objects("select_list").First();
        return (WindowMarkers.Make(start, time), WindowMarkers.Make(end, time));
    }

    /// <summary>Makes the window two grouping expressions, and gives its names their meaning; true if the query has window functions.</summary>
    private static bool PutMarkers(JsonObject query, JsonObject window, int index, (JsonObject Start, JsonObject End) markers)
    {
        window.Become(Located(markers.Start, window));
        var groups = query["group_expressions"]!.AsArray();
        groups.Add(markers.End.Copy());
        foreach (var set in query["group_sets"]!.AsArray().Select(s => s!.AsArray()).Where(s => s.Any(i => i!.GetValue<int>() == index)))
        {
            set.Add(groups.Count - 1);
        }

        foreach (var property in new[] { "select_list", "having", "qualify", "modifiers" })
        {
            foreach (var node in Tree.ObjectsIn(query[property]).SelectMany(RowWise.WithoutSubqueries).Where(n => n.IsExpression("COLUMN_REF") && StreamChecks.IsWindowName(n)).ToList())
            {
                var name = node.Texts("column_names")[0];
                var isItem = node.Parent == query["select_list"];
                var alias = node.Text("alias") is { Length: > 0 } own ? own : isItem ? name.ToLowerInvariant() : "";
                node.Become(Located(StreamChecks.Marker(name) == WindowMarkers.Start ? markers.Start : markers.End, node).WithAlias(alias));
            }
        }

        return PerWindowRows.Partition(query, markers.Start, markers.End) || query["qualify"] is JsonObject;

        static JsonObject Located(JsonObject marker, JsonObject place)
        {
            var copy = marker.Copy();
            copy["query_location"] = place["query_location"]?.DeepClone();
            return copy;
        }
    }

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}
