using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Checks a stream's query and binds it. This is the last step that changes a syntax tree.</summary>
internal sealed class StreamBinder(
    QueryBinder binder, string sql, IReadOnlyList<EventTable> sources, IReadOnlyList<TableSchema> references, CancellationToken ct)
{
    private const int MaxNodes = 1_000;

    private static readonly string[] s_arrivalColumns = [StoredTable.Enqueued, StoredTable.Sequence];

    private readonly ExpressionCompiler _compiler = new(binder, ct);
    private readonly StreamChecks _checks = new(sql, sources);
    private readonly StoredWindows _plainWindows = new(binder, sql) { PartitionsAllCalls = sources[0].Rules.HasEarlierSemantics };
    private readonly List<TimeWindow> _windows = [];

    // Where the text turns JSON into timestamps; null until a first binding has shown that.
    private HashSet<ulong?>? JsonCastPlaces { get; init; }

    private bool MayHaveJson => JsonCasts.MayBeIn(sql, [.. sources.Select(source => source.Schema), .. references]);

    public async Task<BoundStream> BindAsync()
    {
        SqlNesting.EnsureStack();
        var written = await ParseAsync();
        var hasCallsAcrossWindows = WindowedSelect.WithCallsAcrossWindows(written).Count > 0;
        if (!sources[0].Rules.HasEarlierSemantics) CrossWindowRewriter.Rewrite(_compiler, written, sql);
        var tables = DeclareTables(written);
        foreach (var join in written.Everything().Where(IsTemporalJoin).ToList()) WrapFurtherConditions(join);
        var typed = written.Copy();
        foreach (var select in typed.Everything().Where(node => node.Type() == "SELECT_NODE").Reverse().ToList())
            await BindWindowAsync(select);

        // DuckDB checks and types the query as a batch job would run it.
        var plain = written.Copy();
        if (_windows.Count > 0) await _plainWindows.ReplaceAsync(plain, ct);
        var (printed, result) = await PrintedPositions.BindAsync(binder, plain, sql, ct);
        if (MayHaveJson && await JsonCasts.FindAsync(binder, printed, ct) is { Count: > 0 } casts)
        {
            if (JsonCastPlaces is not null) throw JsonCasts.CannotRewrite();
            var places = await PrintedPositions.ToWrittenAsync(binder.Parser, plain, printed, casts, ct);
            return await new StreamBinder(binder, sql, sources, references, ct) { JsonCastPlaces = places }.BindAsync();
        }

        var functions = new FunctionRewriter(binder, tables, TimeProvider.System);
        if ((await functions.RewriteAsync(typed, ct) ?? await functions.RewriteAsync(plain, ct)) is { } reason)
            throw StreamChecks.CannotRun(reason);

        var types = result.Select(column => column.Type.Replace("\"NULL\"", "INTEGER", StringComparison.Ordinal)).ToList();
        var opaque = new Lazy<OpaqueNode>(() => BuildOpaque(plain, tables, types));
        var query = Bind(typed, _windows.Count > 0 ? new(() => Bind(plain, null)) : null);
        _checks.CheckSourcesAreRead(query);
        return query;

        BoundStream Bind(JsonObject tree, Lazy<BoundStream>? withPlainWindows) =>
            new(_compiler, sources, Build(tree, tables, types, opaque), withPlainWindows)
            {
                Sql = sql,
                Written = written,
                HasCallsAcrossWindows = hasCallsAcrossWindows,
                Result = result,
                Opaque = opaque,
            };
    }

    private static IEnumerable<JsonObject> Reads(JsonObject query, string table) =>
        query.Everything().Where(node => node.Type() == "BASE_TABLE" && SqlNames.Same(node.Text("table_name"), table));

    private static string AliasOf(JsonObject table) => table.Text("alias") is { Length: > 0 } alias ? alias : table.Text("table_name");

    private async Task<JsonObject> ParseAsync()
    {
        var query = await binder.Parser.ParseAsync(sql, ct);
        List<TableSchema> tables = [.. sources.Select(source => source.Visible(withArrival: true))];
        var hub = sources[0].OtherName;
        var hasHubName = !tables.Exists(table => SqlNames.Same(table.Name, hub));
        if (hasHubName) tables.Add(tables[0] with { Name = hub });
        new SqlChecker(sql, [.. tables, .. references]).Check(query);
        foreach (var table in hasHubName ? Reads(query, hub) : [])
        {
            table["alias"] = AliasOf(table);
            table["table_name"] = tables[0].Name;
        }

        _checks.CheckSyntax(query);
        if (MayHaveJson) JsonCasts.Rewrite(new TreeEditor(binder.Parser, sql, query), JsonCastPlaces ?? []);
        foreach (var call in query.Everything().Where(_checks.ReadsClock).ToList()) call.Become(_compiler.Parse([TemporalFilter.Now])[0]);
        // States of earlier layouts hold these literals as decimals.
        if (sources[0].Rules.Layout >= StateLayout.Release16) DoubleLiterals.ToCasts(_compiler, query, [query]);
        return query;
    }

    // The enqueued time and the sequence number are there to be named; a star means a source's own columns. Only where a single source
    // is joined with reference tables does a star include them, and sinks have these columns.
    private List<TableSchema> DeclareTables(JsonObject query)
    {
        var nodes = query.Everything().ToList();
        var isNamed = nodes.Exists(node =>
            node.Texts("column_names") is [.., var name] && s_arrivalColumns.Contains(name, StringComparer.OrdinalIgnoreCase));
        var readers = nodes.FindAll(node => node.Type() == "SELECT_NODE" && Reads(node, sources[0].Schema.Name).Any());
        var isRanked = !readers.Exists(RowWise.Aggregates) && !readers.TrueForAll(RowWise.Is);
        var isSingle = sources is [{ Rules.PrimaryKey.Count: > 0 }]
            || (sources is [{ Rules.HasDeletes: false } only] && Reads(query, only.Schema.Name).Count() == 1 && !isRanked);
        var withArrival = sources.Where(source => (isNamed || isSingle) && (sources.Count == 1 || !source.Rules.Retracts)).ToList();
        foreach (var select in nodes.Where(node => node.Type() == "SELECT_NODE"))
        {
            var aliases = SourcesIn(select.Object("from_table")!).Select(AliasOf).ToList();
            foreach (var star in select.Objects("select_list").Where(item => item.IsExpression("STAR") && !item.Flag("columns")))
            {
                var relation = star.Text("relation_name");
                if (!aliases.Exists(alias => relation == "" || SqlNames.Same(alias, relation))) continue;
                foreach (var name in s_arrivalColumns.Except(star.Texts("exclude_list"), StringComparer.OrdinalIgnoreCase))
                    star["exclude_list"]!.AsArray().Add((JsonNode)name);
            }
        }

        List<TableSchema> tables = [.. sources.Select(source => source.Visible(withArrival.Contains(source)))];
        foreach (var table in tables) binder.AddTable(table.Name, table.Columns);
        return [.. tables, .. references];

        IEnumerable<JsonObject> SourcesIn(JsonObject from) => from.Type() switch
        {
            "BASE_TABLE" when withArrival.Exists(source => SqlNames.Same(source.Schema.Name, from.Text("table_name"))) => [from],
            "JOIN" when !isSingle => SourcesIn(from.Object("left")!).Concat(SourcesIn(from.Object("right")!)),
            _ => [],
        };
    }

    private EventTable? SourceOf(JsonObject? table) =>
        sources.FirstOrDefault(source => SqlNames.Same(source.Schema.Name, table?.Text("table_name") ?? ""));

    private bool IsTemporalJoin(JsonObject node) => node.Text("ref_type") == "ASOF" && node.Object("condition") is not null
        && SourceOf(node.Object("right"))?.Rules.HasDeletes == true
        && sources.Any(source => !source.Rules.HasDeletes && Reads(node, source.Schema.Name).Any());

    // DuckDB allows one inequality in an ASOF join, so the others must not look like one: the first over the table's time is that one.
    private void WrapFurtherConditions(JsonObject join)
    {
        var time = SourceOf(join.Object("right"))!.TimeColumn;
        var conditions = ExpressionBinder.Conjuncts(join.Object("condition")!)
            .Where(condition => condition.Type() is not (SqlExpr.Equal or SqlExpr.NotDistinct)).ToList();
        var order = conditions.Find(condition => condition.Below().All(side => side.IsExpression("COLUMN_REF"))
            && condition.Below().Any(side => SqlNames.Same(side.Texts("column_names")[^1], time)));
        var wrapper = _compiler.Parse(["coalesce(c, false)"])[0];
        foreach (var condition in conditions.Where(own => order is not null && own != order))
            condition.Become(wrapper.Replace(own => own.IsExpression("COLUMN_REF") ? condition.Copy() : null));
    }

    // The SELECT then groups by two columns, which a TimeWindowNode adds to its rows.
    private async Task BindWindowAsync(JsonObject select)
    {
        var source = SourceOf(select.Object("from_table"));
        var events = sources.Any(own => own.Rules.HasDeletes) ? null : source?.Schema;
        var found = await new WindowReader(binder, sql, events, (source ?? sources[0]).TimeColumn).FindAsync(select, ct);
        if (source is not null) _checks.CheckWindowNames(select, source, hasWindow: found is not null);
        if (found is not var (call, node, index)) return;

        var time = node.Objects("children").First();
        var window = new TimeWindow(call with { TimeColumn = time.Texts("column_names") is [.., var name] ? name : "" }, _compiler);
        select[TimeWindow.Clause] = new JsonObject { ["number"] = _windows.Count, ["time"] = time.Copy() };
        _windows.Add(window);
        StoredWindows.Group(select, node, index, TreeBuilder.Column(window.Start.Name), TreeBuilder.Column(window.End.Name));
        await _plainWindows.NameWindowAsync(select, TreeBuilder.Column(window.Start.Name), TreeBuilder.Column(window.End.Name), ct);
    }

    // Each reference to a CTE gets its own copy. SQL that the logical plan does not model becomes one opaque operator over the tables.
    private PlanNode Build(JsonObject query, List<TableSchema> tables, List<string> types, Lazy<OpaqueNode> opaque)
    {
        var gaps = new PlanGaps(isForStream: true);
        _compiler.Gaps = gaps;
        var nodes = 0;
        var root = Inline(PlanBuilder.Build(_compiler, tables, query, _windows).Plan);
        if (gaps.WhyNoPlan is { } reason) return opaque.Value with { WhyNotSplit = reason };
        return root.Columns.Select(column => column.Type).SequenceEqual(types) || !sources.Any(source => source.Rules.HasDeletes)
            ? root : root with { WhyNotSplit = "its stages would return other types" };

        PlanNode Inline(PlanNode node)
        {
            if (++nodes > MaxNodes) return gaps.Placeholder(node, PlanGaps.TooComplex);
            return node is SharedNode shared ? Inline(shared.Plan.Root).Rename(shared.Columns) : node.MapInputs(Inline) with { };
        }
    }

    private OpaqueNode BuildOpaque(JsonObject query, List<TableSchema> tables, List<string> types)
    {
        var read = tables.FindAll(table => Reads(query, table.Name).Any());
        var names = string.Join(", ", read.Select((table, i) => $"{SqlText.Name(table.Name)} AS (FROM {SplitNames.Input(i)})"));
        var scans = read.Select(table => new PlanBuilder(_compiler, tables, []).BindTable(table.Name))
            .Select(scan => (scan.Plan, scan.Names.Value));
        var corrected = AsofNulls.AddTo(query.Copy(), binder.Parser);
        NullsLastExtremes.RewriteIn(corrected, binder.Parser);
        var text = new SqlExpr($"WITH {names} SELECT * FROM ({_compiler.PrintQuery(corrected)})", []);
        var output = types.ConvertAll(type => _compiler.NewColumn("", type));
        return new OpaqueNode(text, output, [.. scans]) { Syntax = query, IsWholeQuery = true };
    }
}
