namespace Pipeline.Sql;

/// <summary>A spec's call of a process function.</summary>
/// <param name="Function">Its name.</param>
/// <param name="Key">The columns of the source by which events are keyed.</param>
internal sealed record ProcessCall(string Function, IReadOnlyList<string> Key);

/// <summary>Buffers events until the watermark has reached them, and gives the query's rows of them to a process function.</summary>
/// <param name="Result">The columns of the function's rows; until it is bound, those of the query.</param>
/// <param name="History">The query over the events that arrive, and over those that are due.</param>
/// <param name="Input">The columns of the query.</param>
/// <param name="Key">The key's positions among them.</param>
/// <param name="Time">That of the event time.</param>
internal sealed record ProcessPlan(
    IReadOnlyList<ColumnSchema> Result, HistoryPlan History, IReadOnlyList<ColumnSchema> Input, IReadOnlyList<int> Key, int Time)
    : BufferedPlan(Result, History);

/// <summary>Plans the query that feeds a process function.</summary>
internal static class ProcessRule
{
    public static async Task<ProcessPlan> PlanAsync(BoundStream query, ProcessCall call)
    {
        var readsOneSource = query.Sources.Count == 1 && query.Scans(query.Root).Count() == 1;
        if (!readsOneSource || !query.CanSplit || await RowKinds.DeriveAsync(query) is not AppendedRows)
            throw StreamChecks.CannotRun("a process function takes one source, which the query may filter, project and join with tables");

        var events = new BufferedScan(query, query.Root);
        var history = new HistoryPlan(
            [new RememberedEvents(events.Events, call.Key, Reach: 0, Keep: 0)],
            [(0, Sql($"{events.Batch} = {HistoryPlan.Parameter(1)}"))], [Sql(events.IsDue)], Waits: true);
        return new ProcessPlan(query.Result, history, query.Result, [.. call.Key.Select(PositionOf)], PositionOf(events.Events.TimeColumn))
        {
            Description = [$"calls the process function {call.Function} for each {string.Join(", ", call.Key)}, in event time"],
        };

        string Sql(string condition) => SqlNode.Statement(StreamShape.Prune(events.Where(condition).Select(query.Root.Columns)));

        int PositionOf(string name) => events.Scan.Read.FirstOrDefault(column => SqlNames.Same(column.Title, name)) is { } read
            && query.Root.PositionsOf(StreamShape.CopiesOf(read, query.Root)) is [var position, ..] ? position
            : throw StreamChecks.CannotRun($"a process function needs its key and the event time. Select the source's column '{name}'");
    }
}
