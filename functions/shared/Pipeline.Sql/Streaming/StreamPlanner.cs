namespace Pipeline.Sql;

/// <summary>
/// Turns the SQL of a stream into a <see cref="StreamPlan"/>: binds it to the logical plan that batch queries have, derives from the
/// sources upwards what kind of rows each operator emits, and lets the kind at the root choose the rule.
/// </summary>
internal static class StreamPlanner
{
    private const string SeesOneWindow = "An earlier version created this stream, so its OVER sees one window at a time: lag is null, and "
        + "a running sum does not add up. Drop the stream or its view, and create it again.";

    /// <exception cref="SqlException">The query is wrong, not allowed, or cannot run over a stream.</exception>
    public static async Task<StreamPlan> PlanAsync(
        string sql, IReadOnlyList<EventTable> sources, IReadOnlyList<TableSchema> references, CancellationToken cancellationToken)
    {
        using var binder = new QueryBinder(references);
        sql = FlinkSyntax.Translate(sql, references);
        try
        {
            var query = await new StreamBinder(binder, sql, sources, references, cancellationToken).BindAsync();
            var plan = query.Rules.Process is { } call ? await ProcessRule.PlanAsync(query, call) : await ChooseAsync(query);
            plan = plan with { HasCallsAcrossWindows = query.HasCallsAcrossWindows };
            if (query is { HasCallsAcrossWindows: true, Rules.HasEarlierSemantics: true }) plan = plan with { Defect = SeesOneWindow };
            return plan with { Lineage = new ResultLineage(query, plan.Result), TimeAttributes = TimeAttribute.AllOf(query, plan) };
        }
        catch (CannotSplitException e)
        {
            throw StreamChecks.CannotRun(e.Message);
        }
        catch (SqlException e) when (OtherDialects.Explain(sql, sources[0].TimeColumn, e) is { } explained)
        {
            throw explained;
        }
    }

    // From the least state to the most.
    private static async Task<StreamPlan> ChooseAsync(BoundStream query) => await RowKinds.DeriveAsync(query) switch
    {
        AppendedRows when query.CanSplit => Stateless(query),
        AppendedRows when !MaintainedRule.MayStoreSources(query) => throw StreamChecks.CannotRun(query.WhyNotSplit!),
        BufferedRows rows => new BufferedPlan(query.Result, rows.Plan(query.Root)) { Description = rows.Description },
        WindowRows windows => new PaneRule(query, windows.First).Plan(query.Root),
        TotalRows totals when ReferenceEquals(totals.First.Select, query.Root) => new PaneRule(query, totals.First).Plan(query.Root),
        ChangingRows when query.CanSplit && WindowJoin.Match(query) is { } join => join.Plan(),
        var rows when await TotalsOfAsync(query, rows) is { } totals => new MaintainedRule(query.WithPlainWindows).OverTotals(totals.First),
        ChangingRows rows when !MaintainedRule.MayStoreSources(query) => throw rows.Reason,
        _ => await OverSourcesAsync(query.WithPlainWindows),
    };

    private static async Task<StreamPlan> OverSourcesAsync(BoundStream query)
    {
        var plan = new MaintainedRule(query).OverSources();
        if (await TimeoutJoins.FindErrorAsync(query) is not { } error) return plan;
        var isStored = query.Rules.HasEarlierSemantics || query.Rules.Layout <= StateLayout.Release16;
        return isStored ? plan with { Defect = error.Reason } : throw error;
    }

    // A window that cannot close is one more key of running totals.
    private static async Task<TotalRows?> TotalsOfAsync(BoundStream query, StreamRows rows)
    {
        if (!query.Windows.Any()) return rows as TotalRows;
        if (rows is not TotalRows && (query.HasDeletes || !query.HasWindowsOfEventTime)) return null;
        var plain = query.WithPlainWindows;
        return await RowKinds.DeriveAsync(plain) is TotalRows totals && !ReferenceEquals(totals.First.Select, plain.Root) ? totals : null;
    }

    // select id from orders union all select id from refunds: each source's events go through the query while the others are empty.
    private static RowPlan Stateless(BoundStream query)
    {
        var plan = StreamShape.Optimize(query.Root);
        return new RowPlan(query.Result, [.. query.Sources.Select((_, source) => SqlNode.Statement(StreamShape.Replace(plan, node =>
            query.SourceOf(node) is var own and >= 0 && own != source
                ? new SqlNode($"FROM {ExpressionCompiler.NoRows(node.Columns)}", node.Columns)
                : null)))]);
    }
}
