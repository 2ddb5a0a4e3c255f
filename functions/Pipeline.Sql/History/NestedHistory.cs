using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Plans a query that filters and projects the rows of a join of events, or of functions over the events before.</summary>
/// <param name="binder">Knows the tables.</param>
/// <param name="sql">The query as it was written.</param>
/// <param name="checks">Says faults.</param>
/// <param name="plan">Plans a SELECT that reads events itself.</param>
internal sealed class NestedHistory(QueryBinder binder, string sql, StreamChecks checks, Func<JsonObject, Task<StreamPlan>> plan)
{
    /// <summary>Plans a query, whose tree is changed.</summary>
    /// <exception cref="SqlException">A SELECT around the inner one looks at several rows at a time.</exception>
    public async Task<StreamPlan> PlanAsync(NestedQuery query, CancellationToken cancellationToken)
    {
        if (query.Outer.FirstOrDefault(select => !RowWise.Is(select)) is { } across)
        {
            throw checks.Fault("A SELECT around a stream-stream join or OVER can only filter and project. Group joined rows in the SELECT with the JOIN; "
                + "for anything else, send the rows to a hub and continue in a stream that reads that hub",
                across.Objects("select_list").First());
        }

        PushRowNumbers(query.Outer[0], query.Inner);
        var inner = await plan(query.Inner.Copy());
        binder.AddTable(NestedQuery.Rows, [.. inner.Result.Select((c, i) => c with { Name = SplitNames.Column(i) })]);
        query.Inner.Become(await binder.Parser.ParseAsync($"SELECT {SplitNames.Select(inner.Result)} FROM {NestedQuery.Rows}", cancellationToken));
        var (_, result) = await PrintedPositions.BindAsync(binder, query.Whole, sql, cancellationToken);
        var outer = await binder.Parser.PrintAsync(AsofNulls.AddTo(query.Whole, binder.Parser), cancellationToken);
        var history = inner.History!;
        return inner with
        {
            Result = result,
            References = [.. inner.References.Union(query.References)],
            History = history with { OnArrival = [.. history.OnArrival.Select(a => (a.Table, Around(a.Sql)))], OnTime = [.. history.OnTime.Select(Around)] },
        };

        string Around(string rows) => $"WITH {NestedQuery.Rows}({string.Join(", ", inner.Result.Select((_, i) => SplitNames.Column(i)))}) AS ({rows}) {outer}";
    }

    // Where there is no QUALIFY, as in Flink, the first events of a key are asked for so: SELECT * FROM (SELECT …, row_number() OVER (…) AS n …) WHERE n = 1.
    private static void PushRowNumbers(JsonObject outer, JsonObject inner)
    {
        foreach (var condition in HistoryPlanner.All(outer.Object("where_clause")).Where(c => c.Object("left")?.IsExpression("COLUMN_REF") == true && LookBack.MostNumbered(c, inner) is not null))
        {
            var own = condition.Copy();
            own["left"] = TreeBuilder.Column(own.Object("left")!.Texts("column_names")[^1]);
            inner["qualify"] = TreeBuilder.All([.. HistoryPlanner.All(inner.Object("qualify")), own]);
        }
    }
}
