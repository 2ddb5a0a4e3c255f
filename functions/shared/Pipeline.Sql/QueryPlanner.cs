using System.Diagnostics;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Pipeline.Sql;

/// <summary>Turns the SQL of a job into a plan: checks it, finds out what it reads, and splits it into stages.</summary>
public sealed class QueryPlanner
{
    /// <summary>The reason for one task where nothing speaks against several.</summary>
    internal const string TooSmall = "no table is large enough to be worth splitting";

    private readonly TimeProvider _time;

    /// <summary>Makes a planner.</summary>
    /// <param name="time">The clock; its time of planning is <c>now()</c> for the whole job.</param>
    public QueryPlanner(TimeProvider? time = null) => _time = time ?? TimeProvider.System;

    /// <summary>Whether it plans what statements were lowered to, which may be longer than a user's query.</summary>
    internal bool IsForGenerated { get; private init; }

    /// <summary>The planner for such SQL.</summary>
    internal QueryPlanner ForGenerated => new(_time) { IsForGenerated = true, IsStrict = IsStrict, Logger = Logger };

    /// <summary>
    /// The planner for a query that runs in one task and whose files are not pruned. It finds no filters, and binds once.
    /// </summary>
    internal QueryPlanner WithoutPruning => new(_time) { SkipsPruning = true };

    private bool SkipsPruning { get; init; }

    private Shortcuts? Shortcuts { get; init; }

    /// <summary>The planner for a query that one task answers at once if it can.</summary>
    internal QueryPlanner With(Shortcuts shortcuts) => new(_time) { Shortcuts = shortcuts, IsStrict = IsStrict, Logger = Logger };

    private ResultDistribution? Distribution { get; init; }

    /// <summary>The planner for a query whose result is spread over tasks. It needs measured sizes.</summary>
    internal QueryPlanner With(ResultDistribution distribution) =>
        new(_time) { Distribution = distribution, IsStrict = IsStrict, Logger = Logger };

    /// <summary>Whether a bug of the planner fails the query, instead of running it as one task. Tests and their child processes
    /// inherit the variable.</summary>
    internal bool IsStrict { get; init; } = Environment.GetEnvironmentVariable("PIPELINE_STRICT_PLANNER") == "true";

    /// <summary>Receives the planner's bugs, with their stacks.</summary>
    internal ILogger? Logger { get; init; }

    /// <summary>Makes the planner of an app.</summary>
    internal static QueryPlanner Create(IServiceProvider services) =>
        new(services.GetService<TimeProvider>()) { Logger = services.GetService<ILogger<QueryPlanner>>() };

    /// <summary>Checks that a query is one SELECT in DuckDB's dialect, without the tables that it names.</summary>
    /// <exception cref="SqlException">It is not.</exception>
    public static async Task ParseAsync(string sql, CancellationToken cancellationToken)
    {
        using var binder = new QueryBinder([]);
        await binder.Parser.ParseAsync(sql, cancellationToken);
    }

    /// <summary>The tables that a query reads, by the names that it gives them, each once.</summary>
    /// <exception cref="SqlException">It is not one SELECT in DuckDB's dialect, or does what is not allowed.</exception>
    public static async Task<IReadOnlyList<string>> TablesAsync(
        string sql, IReadOnlyList<KeyValuePair<string, string>> parameters, CancellationToken cancellationToken) =>
        [.. (await SpellingsAsync(sql, parameters, cancellationToken)).Distinct(StringComparer.OrdinalIgnoreCase)];

    /// <summary>The same, with each spelling of a name that the query writes in several cases.</summary>
    internal static async Task<IReadOnlyList<string>> SpellingsAsync(
        string sql, IReadOnlyList<KeyValuePair<string, string>> parameters, CancellationToken cancellationToken)
    {
        var statement = SqlTokens.StartsWith(sql, "SHOW", "COPY") ? StatementParser.Classify(sql) : null;
        if (statement is ShowGrants) return [];
        if (statement is ShowCreate show) return [show.Table];
        if (statement is CopyStatement copy) (sql, parameters) = (copy.Query, copy.OfQuery(parameters));
        // A request asks several times. No statement starts like this key.
        var key = $"tables of {sql}";
        if (parameters.Count == 0 && SqlParser.Known(key) is { } known) return known;
        using var binder = new QueryBinder([]);
        var names = new List<string>();
        new SqlChecker(sql, []) { Unknown = names.Add, Found = _ => { } }
            .Check(await binder.Parser.ParseAsync(sql, parameters, cancellationToken));
        return parameters.Count == 0 ? SqlParser.Remember(key, [.. names.Distinct()]) : [.. names.Distinct()];
    }

    /// <summary>Puts values in place of the parameters of a query. They get there as constants of its syntax tree, so that no text can become SQL.</summary>
    /// <param name="sql">The query, in which parameters are named: <c>$day</c>.</param>
    /// <param name="values">Their values, as <see cref="SqlParameters"/> writes them.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="SqlException">It is not one SELECT, a parameter has no value, or a value no parameter.</exception>
    public static Task<string> FillAsync(
        string sql, IReadOnlyList<KeyValuePair<string, string>> values, CancellationToken cancellationToken) =>
        FillAsync(sql, values, isGenerated: false, cancellationToken);

    /// <summary>The same, also for what a statement was lowered to.</summary>
    internal static async Task<string> FillAsync(
        string sql, IReadOnlyList<KeyValuePair<string, string>> values, bool isGenerated, CancellationToken cancellationToken)
    {
        using var binder = new QueryBinder([]);
        binder.Parser.IsForGenerated = isGenerated;
        return await binder.Parser.PrintAsync(await binder.Parser.ParseAsync(sql, values, cancellationToken), cancellationToken);
    }

    /// <summary>Checks and plans a query.</summary>
    /// <param name="sql">One SELECT in DuckDB's dialect.</param>
    /// <param name="tables">The tables that it may name.</param>
    /// <param name="largeTable">The table that tasks split, unless sizes are measured; null plans one task.</param>
    /// <param name="cancellationToken">Stops planning.</param>
    /// <param name="measure">Tells how much is read of tables, so that all large ones are split; without that, nothing is shuffled.</param>
    /// <exception cref="SqlException">The query is wrong or not allowed.</exception>
    public async Task<QueryPlan> PlanAsync(
        string sql, IReadOnlyList<TableSchema> tables, string? largeTable, CancellationToken cancellationToken, Func<IReadOnlyList<TableRead>, Task<TableSizes>>? measure = null)
    {
        var plan = await PlanAsWrittenAsync(sql, tables, largeTable, measure, cancellationToken);
        if (plan.Sql.Contains("asof", StringComparison.OrdinalIgnoreCase))
            plan = await TryRewriteAsync(plan, tables, GuardAsofJoins, cancellationToken) ?? throw AsofNulls.NeedsOn();
        if (NullsLastExtremes.MayBeIn(plan.Sql))
            plan = await TryRewriteAsync(plan, tables, NullsLastExtremes.RewriteIn, cancellationToken) ?? plan;
        if (!GroupedSketches.MayBeIn(plan.Sql)) return plan;
        return await TryRewriteAsync(plan, tables, GroupedSketches.RewriteIn, cancellationToken) ?? plan;

        static bool GuardAsofJoins(JsonObject query, SqlParser parser) => AsofNulls.Concern(AsofNulls.AddTo(query, parser));
    }

    // Changes what a single task runs, if the rewrite returns true. Null if the result then has other types.
    private static async Task<QueryPlan?> TryRewriteAsync(
        QueryPlan plan, IReadOnlyList<TableSchema> tables, Func<JsonObject, SqlParser, bool> rewrite, CancellationToken cancellationToken)
    {
        using var binder = new QueryBinder([.. tables.Where(table => plan.Reads.Any(read => read.Table == table.Name))]);
        var query = await binder.Parser.ParseGeneratedAsync(plan.Sql, cancellationToken);
        if (!rewrite(query, binder.Parser)) return plan;
        var sql = await binder.Parser.PrintAsync(query, cancellationToken);
        var result = await binder.TryDescribeAsync(sql, cancellationToken);
        return result?.Select(column => column.Type).SequenceEqual(plan.Result.Select(column => column.Type)) == true
            ? plan with { Sql = sql } : null;
    }

    private async Task<QueryPlan> PlanAsWrittenAsync(
        string sql, IReadOnlyList<TableSchema> tables, string? largeTable, Func<IReadOnlyList<TableRead>, Task<TableSizes>>? measure,
        CancellationToken cancellationToken)
    {
        var large = largeTable is null ? null
            : tables.FirstOrDefault(t => string.Equals(t.Name, largeTable, StringComparison.OrdinalIgnoreCase))
                ?? throw new ArgumentException($"The driving table {largeTable} is not among the tables.", nameof(largeTable));
        using var binder = new QueryBinder([]);
        binder.Parser.IsForGenerated = IsForGenerated;
        var query = await binder.Parser.ParseAsync(sql, cancellationToken);
        new SqlChecker(sql, tables).Check(query);
        Distribution?.EnsureUnordered(query);
        if (OpenPivots.AreIn(query))
            throw new SqlException(SqlErrorKind.Forbidden, "Here, PIVOT needs a list of values: PIVOT … ON column IN (…).");
        foreach (var table in tables.Where(t => Reads(query, t))) binder.AddTable(table.Name, table.Columns);
        if (StoredWindows.In(query))
        {
            sql = await new StoredWindows(binder, sql).ReplaceAsync(query, cancellationToken);
            query = await binder.Parser.ParseAsync(sql, cancellationToken);
        }

        sql = await EmbeddableAsync(binder.Parser, sql, query, cancellationToken);
        if (query.Object("from_table")?.Type() == "SHOW_REF")
        {
            // DESCRIBE and SUMMARIZE are no SELECT, but may stand in one.
            sql = $"SELECT * FROM (\n{sql}\n)";
            query = await binder.Parser.ParseAsync(sql, cancellationToken);
        }

        if (JsonCasts.MayBeIn(sql, tables.Where(t => Reads(query, t))))
            (sql, query) = await JsonCasts.RewriteAsync(binder, sql, query, cancellationToken);
        var result = await binder.BindAsync(sql, cancellationToken);
        if (Distribution is not null)
        {
            sql = Distribution.Rewrite(sql, result);
            query = await binder.Parser.ParseGeneratedAsync(sql, cancellationToken);
            result = await binder.BindAsync(sql, cancellationToken);
        }

        var reads = new List<TableRead>();
        var read = new List<TableSchema>();
        foreach (var table in tables.Where(t => Reads(query, t)))
        {
            var columns = SkipsPruning && ColumnUse.HasStar(query) ? [.. table.Columns.Select(column => column.Name)]
                : await ColumnUse.NeededAsync(binder, query, sql, result, table, cancellationToken);
            reads.Add(new TableRead(table.Name, columns, IsOnlyDescribed(query, table) ? new ScanFilter("false", null, [], []) : null));
            read.Add(table with { Columns = [.. table.Columns.IntersectBy(columns, column => column.Name)] });
        }

        var functions = new FunctionRewriter(binder, tables, _time);
        var volatility = await functions.RewriteAsync(query, cancellationToken);
        var reason = functions.WhyOneTask;
        if (large is null && Distribution is null) reason ??= TooSmall;
        if (large is not null && measure is null && !Reads(query, large)) reason ??= $"the query does not read {large.Name}";
        var plan = new QueryPlan(sql, result, reads, null, reason) { IsDeterministic = volatility is null && !functions.UsesTime };
        if (SkipsPruning) return plan;
        var hasConditions = query.Everything().Any(node => node["where_clause"] is not null || node["condition"] is not null);
        if (reason is not null && !hasConditions && large is null && Shortcuts is null) return plan;
        try
        {
            var compiler = new ExpressionCompiler(binder, cancellationToken);
            // A PIVOT names columns after the text of its expressions.
            if (!query.Everything().Any(node => node.Type() == "PIVOT"))
                DoubleLiterals.ToCasts(compiler, query, query.Everything().Where(node => node.Type() == "SELECT_NODE"));
            var logical = new LogicalPlan(compiler, read, query);
            var selectsPartitions = volatility is null && logical.SelectsPartitions;
            plan = plan with { Reads = reads.ConvertAll(logical.Narrow), SelectsPartitions = selectsPartitions };
            // Only a job stores its result.
            if (Shortcuts is null) plan = plan with { Reads = [.. plan.Reads.Select(logical.WithPeriod)] };
            if (Shortcuts is not null && functions.WhyOneTask is null && TakeShortcut(plan, logical, Shortcuts) is { } quick) return quick;
            if (reason is not null) return plan;
            var sizes = measure is null ? TableSizes.Unmeasured(large!.Name) : await measure(plan.Reads);
            if (Distribution is null && !reads.Exists(table => sizes.IsSplit(table.Table))) return plan with { Reason = TooSmall };
            var split = logical.Split(sizes with { Distribution = Distribution }, result, isRandom: volatility is not null);
            return plan with { Split = split, Bottlenecks = logical.Bottlenecks };
        }
        catch (CannotSplitException e)
        {
            return plan with { Reason = reason ?? e.Message };
        }
        catch (Exception e) when (IsBug(e))
        {
            var failure = Report(e);
            return plan with { Reason = reason ?? failure };
        }
    }

    /// <summary>Finds how the result of a query follows changes to its tables.</summary>
    /// <exception cref="SqlException">The query is wrong or not allowed.</exception>
    internal async Task<ViewAnalysis> AnalyzeAsync(string sql, IReadOnlyList<TableSchema> tables, CancellationToken cancellationToken)
    {
        sql = (await PlanAsWrittenAsync(sql, tables, null, null, cancellationToken)).Sql;
        using var binder = new QueryBinder([]);
        var query = await binder.Parser.ParseGeneratedAsync(sql, cancellationToken);
        var functions = new FunctionRewriter(binder, tables, _time);
        var reason = await functions.RewriteAsync(query, cancellationToken) ?? (functions.UsesTime ? "it uses the current time" : null);
        if (reason is not null) return new ViewAnalysis(sql, null, reason, IsVolatile: true);
        try
        {
            return new ViewAnalysis(sql, new LogicalPlan(new ExpressionCompiler(binder, cancellationToken), tables, query).Root);
        }
        catch (Exception e) when (e is CannotSplitException || IsBug(e))
        {
            return new ViewAnalysis(sql, null, e is CannotSplitException ? e.Message : Report(e));
        }
    }

    private static QueryPlan? TakeShortcut(QueryPlan plan, LogicalPlan logical, Shortcuts shortcuts)
    {
        if (logical.OverLog(shortcuts.ReadLog) is { } sql) return plan with { Sql = sql, Reads = [], Reason = "the log has its answer" };
        return logical.Limit is { } limit ? plan with { Limit = limit, Reason = "it stops at its LIMIT" } : null;
    }

    private static bool IsBug(Exception e) => e is SqlException or SqlExecutionException or InvalidOperationException or ArgumentException
        or KeyNotFoundException or NullReferenceException;

    // DuckDB has bound the query and can run it as it is, whatever in its dialect the planner did not expect.
    private string Report(Exception bug)
    {
        Logger?.LogWarning(bug, "The planner failed on a query, which runs as one task instead. This is a bug in Pipeline.");
        return IsStrict ? throw new UnreachableException($"The planner failed on a query: {bug}", bug)
            : $"the planner failed on it ({bug.GetType().Name})";
    }

    private static bool Reads(JsonObject query, TableSchema table) => ReferencesTo(query, table).Any();

    // DESCRIBE needs the columns of a table, and none of its rows.
    private static bool IsOnlyDescribed(JsonObject query, TableSchema table) => ReferencesTo(query, table)
        .All(reference => reference.Ancestors().Any(above => above.Type() == "SHOW_REF" && above.Text("show_type") == "DESCRIBE"));

    private static IEnumerable<JsonObject> ReferencesTo(JsonObject query, TableSchema table) => query.Everything()
        .Where(n => n.Type() == "BASE_TABLE" && string.Equals(n.Text("table_name"), table.Name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Steps put the query into parentheses, which a semicolon at its end would break. Only the parser can tell which semicolon that is.</summary>
    private static async Task<string> EmbeddableAsync(SqlParser parser, string sql, JsonObject query, CancellationToken cancellationToken)
    {
        if (!sql.Contains(';', StringComparison.Ordinal)) return sql;
        for (var text = sql; ; text = text[..text.LastIndexOf(';')])
        {
            try
            {
                var embedded = await parser.ParseAsync($"({text}\n)", cancellationToken);
                if (TreeComparer.Same(embedded, query))
                {
                    return text;
                }
            }
            catch (SqlException) when (text.Contains(';', StringComparison.Ordinal))
            {
                // Try again without the last semicolon and what follows it.
            }

            if (!text.Contains(';', StringComparison.Ordinal))
            {
                throw new SqlException(SqlErrorKind.Syntax, "The query cannot be used as a subquery. Remove trailing semicolons and comments.");
            }
        }
    }
}
