using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Turns the SQL of a job into a plan: checks it, finds out what it reads, and splits it over the partitions of its large table.</summary>
public sealed class QueryPlanner
{
    private readonly TimeProvider _time;

    /// <summary>Makes a planner.</summary>
    /// <param name="time">The clock; its time of planning is <c>now()</c> for the whole job.</param>
    public QueryPlanner(TimeProvider? time = null) => _time = time ?? TimeProvider.System;

    /// <summary>Checks that a query is one SELECT in DuckDB's dialect, without the tables that it names.</summary>
    /// <exception cref="SqlException">It is not.</exception>
    public static async Task ParseAsync(string sql, CancellationToken cancellationToken)
    {
        using var binder = new QueryBinder([]);
        await binder.Parser.ParseAsync(sql, cancellationToken);
    }

    /// <summary>The tables that a query reads, by the names that it gives them, each once.</summary>
    /// <exception cref="SqlException">It is not one SELECT in DuckDB's dialect, or does what is not allowed.</exception>
    public static async Task<IReadOnlyList<string>> TablesAsync(string sql, IReadOnlyList<KeyValuePair<string, string>> parameters, CancellationToken cancellationToken)
    {
        using var binder = new QueryBinder([]);
        var names = new List<string>();
        new SqlChecker(sql, []) { Unknown = names.Add }.Check(await binder.Parser.ParseAsync(sql, parameters, cancellationToken));
        return [.. names.Distinct(StringComparer.OrdinalIgnoreCase)];
    }

    /// <summary>Puts values in place of the parameters of a query. They get there as constants of its syntax tree, so that no text can become SQL.</summary>
    /// <param name="sql">The query, in which parameters are named: <c>$day</c>.</param>
    /// <param name="values">Their values, as <see cref="SqlParameters"/> writes them.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="SqlException">It is not one SELECT, a parameter has no value, or a value no parameter.</exception>
    public static async Task<string> FillAsync(string sql, IReadOnlyList<KeyValuePair<string, string>> values, CancellationToken cancellationToken)
    {
        using var binder = new QueryBinder([]);
        return await binder.Parser.PrintAsync(await binder.Parser.ParseAsync(sql, values, cancellationToken), cancellationToken);
    }

    /// <summary>Checks and plans a query.</summary>
    /// <param name="sql">One SELECT in DuckDB's dialect.</param>
    /// <param name="tables">The tables that it may name.</param>
    /// <param name="largeTable">The table whose partitions the work is spread over; null plans one task.</param>
    /// <param name="cancellationToken">Stops planning.</param>
    /// <param name="measure">Tells how much is read of tables, so that large ones can be dealt out by their keys; without that, tasks share out one table only.</param>
    /// <exception cref="SqlException">The query is wrong or not allowed.</exception>
    public async Task<QueryPlan> PlanAsync(
        string sql, IReadOnlyList<TableSchema> tables, string? largeTable, CancellationToken cancellationToken, Func<IReadOnlyList<TableRead>, Task<TableSizes>>? measure = null)
    {
        var large = largeTable is null ? null
            : tables.FirstOrDefault(t => string.Equals(t.Name, largeTable, StringComparison.OrdinalIgnoreCase))
                ?? throw new ArgumentException($"The driving table {largeTable} is not among the tables.", nameof(largeTable));
        using var binder = new QueryBinder([]);
        var query = await binder.Parser.ParseAsync(sql, cancellationToken);
        new SqlChecker(sql, tables).Check(query);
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

        var result = await binder.BindAsync(sql, cancellationToken);

        var normal = query.Copy();
        var reason = await new FunctionRewriter(binder, tables, _time).RewriteAsync(normal, cancellationToken);
        NameColumns(normal, result);
        var whole = normal.Copy();
        SplitContext? context = null;
        try
        {
            context = new SplitContext(binder, tables, large ?? new TableSchema("", []), CteInliner.Run(normal));
        }
        catch (CannotSplitException e)
        {
            reason = e.Message;
        }

        var reads = new List<TableRead>();
        foreach (var table in tables.Where(t => Reads(query, t)))
        {
            reads.Add(new TableRead(
                table.Name,
                await ColumnUse.NeededAsync(binder, query, sql, result, table, cancellationToken),
                context is null ? null : await FilterExtractor.ExtractAsync(context, normal, table, cancellationToken)));
        }

        var read = reads.Find(r => r.Table == large?.Name);
        reason ??= large is null ? "no table is large enough to be worth splitting" : read is null ? $"the query does not read {large.Name}" : null;
        if (context is null || read is null || reason is not null)
        {
            return new QueryPlan(sql, result, reads, null, reason);
        }

        (QueryPlan? gathered, QueryPlan? joinedLast) = (null, null);
        var sizes = measure is null || !MayShuffle(whole) ? null : await measure(reads);
        // Where the largest table cannot be spread over tasks, the next one may be, unless each of its tasks would read more than one task does now.
        foreach (var spread in sizes is { FitOneTask: false } ? sizes.Large.Prepend(read.Table).Distinct() : [read.Table])
        {
            try
            {
                var steps = whole.Copy();
                context = new SplitContext(binder, tables, tables.First(t => t.Name == spread), CteInliner.Run(steps)) { Sizes = sizes };
                var split = await new QuerySplitter(context, reads.First(r => r.Table == spread).Columns).SplitAsync(steps, result, cancellationToken);
                var plan = new QueryPlan(sql, result, reads, split, null);
                if (spread != read.Table && split.Blocks.Any(b => (b.Shuffled.Count == 0 && b.Inputs.Any(i => sizes!.IsShuffled(i, spread))) || (joinedLast is not null && b.Inputs.Contains(read.Table))))
                {
                    continue;
                }

                if (split.Blocks.Any(b => b.IsGathered))
                {
                    gathered ??= plan;
                }
                else if (sizes is { FitOneTask: false } && split.Blocks[^1].Kind != ScanBlockKind.Aggregate && split.FinalInputs.Any(i => sizes.Of(i).Tasks > 1))
                {
                    // One task would join the rows of a subquery with another large table.
                    joinedLast ??= plan;
                }
                else
                {
                    return plan;
                }
            }
            catch (CannotSplitException e)
            {
                reason ??= e.Message;
            }
        }

        return joinedLast ?? gathered ?? new QueryPlan(sql, result, reads, null, reason);
    }

    // Rows of several tasks meet only where tables are read side by side, where windows look at them, where equal ones count once, or in groups.
    private static bool MayShuffle(JsonObject query) => query.Everything().Count(n => n.Type() == "BASE_TABLE") > 1
        || query.Everything().Any(n => n.IsExpression("WINDOW") || DistinctRows.IsDistinct(n) || (AggregateCall.Is(n) && n.Flag("distinct")) || n["group_expressions"] is JsonArray { Count: > 0 } || n.Text("aggregate_handling") == "FORCE_AGGREGATES");

    private static bool Reads(JsonObject query, TableSchema table) => query.Everything()
        .Any(n => n.Type() == "BASE_TABLE" && string.Equals(n.Text("table_name"), table.Name, StringComparison.OrdinalIgnoreCase));

    /// <summary>A result column without an alias is named after its expression, which splitting changes: so each gets its name as an alias.</summary>
    internal static void NameColumns(JsonObject query, IReadOnlyList<ColumnSchema> result)
    {
        for (var select = query; select is not null; select = select.Type() == "SET_OPERATION_NODE" ? select.Objects("children").FirstOrDefault() : null)
        {
            var items = select.Objects("select_list").ToList();
            if (items.Count == result.Count)
            {
                foreach (var (item, column) in items.Zip(result).Where(p => p.First.Text("alias").Length == 0 && !p.First.IsExpression("STAR") && !p.First.IsExpression("COLUMN_REF")))
                {
                    item["alias"] = column.Name;
                }
            }
        }
    }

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
