using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Plans queries over a table that changes: the stream's own, or running totals in a subquery. The table is the stream's state, and
/// the query runs over it, as over stored rows, whenever the result is emitted.
/// </summary>
/// <param name="binder">Knows the tables. The table of events may be replaced.</param>
/// <param name="sql">The query as it was written.</param>
/// <param name="checks">Reports errors.</param>
internal sealed class ChangingTables(QueryBinder binder, string sql, StreamChecks checks)
{
    /// <summary>Plans a query over the current rows of the stream's table.</summary>
    /// <exception cref="SqlException">The query is not valid.</exception>
    public async Task<StreamPlan> OfRowsAsync(
        JsonObject query, TableState state, IReadOnlyList<TableSchema> references, CancellationToken cancellationToken)
    {
        checks.CheckDeterministic(query);
        binder.AddTable(state.Table.Name, state.Table.Columns);
        if (CteInliner.Run(query) is [var twice, ..])
            throw checks.Fault($"'{twice.OriginalName}' is recursive, or is read more than once. Repeat it as a subquery", twice.Body);
        var (text, result) = await BindAsync(query, cancellationToken);
        var used = references.Select(r => r.Name).Where(name => query.Everything().Any(
            n => n.Type() == "BASE_TABLE" && n.Text("table_name").Equals(name, StringComparison.OrdinalIgnoreCase)));
        var final = Final(query, SqlText.Name(state.Table.Name), $"FROM {CurrentRows.Table}", text, result.Count);
        var plan = state.Plan(result, final, [.. used]);
        var key = state.Key.Select(c => c.Name).ToList();
        var separating = query.Everything().Where(checks.Reads).ToList() is [var table] ? Separating(key, table) : [];
        var resultKey = KeyFlow.ResultKey(query, result, from => state.HasKey && checks.Reads(from) ? key : null);
        return With(plan, separating) with { ResultKey = resultKey };
    }

    /// <summary>Plans a query over the running totals of a subquery.</summary>
    /// <param name="query">The query, whose tree is changed.</param>
    /// <param name="inner">The plan of the subquery.</param>
    /// <param name="expires">Whether its keys have a time to live.</param>
    /// <param name="cancellationToken">Cancels planning.</param>
    /// <exception cref="SqlException">The query is not valid.</exception>
    public async Task<StreamPlan> OfTotalsAsync(NestedQuery query, StreamPlan inner, bool expires, CancellationToken cancellationToken)
    {
        var (totals, names) = (inner.Windowed!, KeyFlow.GroupNames(query.Inner));
        var isApart = !totals.LooksAcrossGroups && names.Count == totals.Keys.Count && query.Inner["group_sets"]!.AsArray().Count <= 1;
        var columns = names.ConvertAll(name =>
            inner.Result.ToList().FindIndex(c => c.Name.Equals(name, StringComparison.OrdinalIgnoreCase)));
        // An expiry, or a reference table, changes rows without an event of their key.
        var isCached = isApart && columns.Count > 0 && !columns.Contains(-1) && !expires && inner.References.Count == 0
            && inner.Result.DistinctBy(c => c.Name, StringComparer.OrdinalIgnoreCase).Count() == inner.Result.Count;
        var separating = isApart ? KeyFlow.Separating(names, query.Outer) : [];
        var whole = query.Whole.Copy();
        var (_, result) = await BindAsync(whole, cancellationToken);

        binder.AddTable(NestedQuery.Rows, [.. inner.Result.Select((c, i) => c with { Name = SplitNames.Column(i) })]);
        query.Inner.Become(
            await binder.Parser.ParseAsync($"SELECT {SplitNames.Select(inner.Result)} FROM {NestedQuery.Rows}", cancellationToken));
        var (text, _) = await BindAsync(query.Whole, cancellationToken);
        var rows = isCached ? $"FROM {CurrentRows.Table}" : totals.FinalSql;
        var plan = inner with
        {
            Result = result,
            References = [.. inner.References.Union(query.References)],
            Windowed = totals with
            {
                FinalSql = Final(query.Whole, NestedQuery.Rows, rows, text, result.Count),
                Current = isCached ? new CurrentRows(totals.FinalSql, columns.ConvertAll(SplitNames.Column)) : null,
            },
            ResultKey = KeyFlow.ResultKey(whole, result, _ => null),
        };
        return With(plan, separating);
    }

    private static StreamPlan With(StreamPlan plan, List<int> separating) =>
        plan with { Windowed = plan.Windowed! with { LooksAcrossGroups = separating.Count == 0, ShuffleKeys = separating } };

    private static string Final(JsonObject query, string table, string rows, string text, int columns)
    {
        var names = string.Join(", ", Enumerable.Range(0, columns).Select(SplitNames.Column));
        var isOrdered = query.Objects("modifiers").Any(m => m.Type() == "ORDER_MODIFIER");
        return $"WITH {table} AS ({rows}) SELECT make_timestamp(0) AS {WindowMarkers.Start}, make_timestamp(0) AS {WindowMarkers.End}, "
            + $"{names} FROM ({text}) AS {SplitNames.Prefix}result({names}){(isOrdered ? "" : $" ORDER BY {names}")}";
    }

    private async Task<(string Sql, IReadOnlyList<ColumnSchema> Result)> BindAsync(JsonObject query, CancellationToken cancellationToken)
    {
        if (StoredWindows.In(query)) await new StoredWindows(binder, sql).ReplaceAsync(query, cancellationToken);
        return await PrintedPositions.BindAsync(binder, query, sql, cancellationToken);
    }

    private List<int> Separating(List<string> key, JsonObject table)
    {
        try
        {
            return KeyFlow.Separating(key, [.. NestedQuery.Around(table, checks)]);
        }
        catch (SqlException)
        {
            // It is read where all its rows are needed at once, as on the right of an outer join.
            return [];
        }
    }
}
