using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Plans queries that depend on the order of events: <c>lag(x) OVER (PARTITION BY device ORDER BY time)</c>, and ASOF joins. Each event waits until the
/// horizon has passed it, since one before it may still come.
/// </summary>
internal sealed class EventOrder(QueryBinder binder, StreamChecks checks, EventRelation events)
{
    private readonly string _time = events.Events.TimeColumn;

    private EventRelation Events => events;

    private string IsDue => HistoryPlan.IsDue(events.Column(_time), events.Column(HistoryPlan.Batch));

    /// <summary>Plans a query with functions over the events before.</summary>
    public async Task<HistoryPlan> PlanAsync(JsonObject query, CancellationToken cancellationToken)
    {
        var calls = RowWise.OwnExpressions(query).Where(e => e.IsExpression("WINDOW")).ToList();
        IReadOnlyList<string>? groups = null;
        var needs = new List<LookBack>();
        foreach (var call in calls)
        {
            var own = await binder.Parser.PrintExpressionsAsync([.. call.Objects("partitions")], cancellationToken);
            if (!(groups ??= own).SequenceEqual(own, StringComparer.OrdinalIgnoreCase))
                throw checks.Fault("All OVER (…) clauses in a streaming query must have the same PARTITION BY; "
                    + $"found {Text(groups)} and {Text(own)}", call);
            CheckOrder(call);
            needs.Add(await LookBack.OfAsync(call, query, binder, checks, cancellationToken));
        }

        var kept = await KeptEvents.SqlAsync(binder.Parser, events, query, groups!, needs, cancellationToken);
        var columns = calls[0].Objects("partitions").Select(p => events.Find(p, [events])?.Name).ToList();
        var isDue = TreeBuilder.Column(events.Alias, HistoryPlanner.Due);
        query["qualify"] = query.Object("qualify") is { } condition ? TreeBuilder.All([isDue, condition]) : isDue;
        var text = await HistoryPlanner.PrintAsync(binder, query, [events], cancellationToken);
        // Only groups with a new event matter.
        var isWanted = $"{events.Column(_time)} <= {HistoryPlan.Time(2)}";
        if (columns.Count > 0 && !columns.Contains(null))
        {
            var due = new EventOrder(binder, checks, events with { Node = new JsonObject { ["alias"] = SplitNames.Prefix + "new" } });
            isWanted += $" AND EXISTS (SELECT 1 FROM {HistoryPlan.TableName(events.Table)} AS {SqlText.Name(due.Events.Alias)} WHERE {due.IsDue} "
                + $"AND {string.Join(" AND ", columns.Select(c => $"{due.Events.Column(c!)} IS NOT DISTINCT FROM {events.Column(c!)}"))})";
        }

        return new HistoryPlan(
            [new RememberedEvents(events.Events, [.. columns.OfType<string>()], 0, needs.Max(n => n.Length), kept)], [], [HistoryPlanner.Select(text, [events], [isWanted], IsDue)], Waits: true);
    }

    /// <summary>Plans an ASOF join: each event with the last one before it.</summary>
    public async Task<HistoryPlan> PlanAsync(JsonObject query, JsonObject join, IReadOnlyList<EventRelation> relations, CancellationToken cancellationToken)
    {
        var conditions = HistoryPlanner.All(join.Object("condition")).ToList();
        if (join.Text("join_type") is not ("INNER" or "LEFT") || join.Object("left") != relations[0].Node || join.Object("right") != relations[1].Node || !conditions.Exists(c => IsAfter(c, relations)))
        {
            var other = relations[1];
            throw checks.Fault("A stream ASOF join must match the latest preceding event: "
                + $"FROM {events.Alias} ASOF LEFT JOIN {other.Alias} ON {events.Alias}.id = {other.Alias}.id AND {events.Alias}.{_time} >= "
                + $"{other.Alias}.{other.Events.TimeColumn}", join);
        }

        var equal = HistoryPlanner.EqualColumns(conditions, join, relations).Distinct().ToList();
        var kept = await LastOfEachKeyAsync(conditions, join, relations, cancellationToken);
        var (first, second) = HistoryPlanner.Keys(relations, equal);
        var text = await HistoryPlanner.PrintAsync(binder, query, relations, cancellationToken);
        var sql = HistoryPlanner.Select(text, relations, [IsDue, $"{relations[1].Column(relations[1].Events.TimeColumn)} <= {HistoryPlan.Time(2)}"]);
        var last = new RememberedEvents(relations[1].Events, second, 0, 0, kept);
        IReadOnlyList<RememberedEvents> remembered = relations[0].Table == relations[1].Table ? [last]
            : relations[0].Table == 0 ? [new RememberedEvents(events.Events, first, 0, 0), last] : [last, new RememberedEvents(events.Events, first, 0, 0)];
        return new HistoryPlan(remembered, [], [sql], Waits: true);
    }

    /// <summary>What an ASOF join may still take: of each key, the last event that meets the join's conditions on it.</summary>
    private async Task<string?> LastOfEachKeyAsync(List<JsonObject> conditions, JsonObject join, IReadOnlyList<EventRelation> relations, CancellationToken cancellationToken)
    {
        var others = conditions.Where(c => !IsAfter(c, relations) && !HistoryPlanner.EqualColumns([c], [], relations).Any()).ToList();
        if (others.Find(c => !relations.Any(r => IsAbout(c, r))) is { } mixed)
            throw checks.Fault("A stream ASOF join can compare only the event times and plain columns of the same type. Other conditions must refer to one side; move those on both sides to WHERE", mixed);
        var among = await binder.Parser.ParseAsync("SELECT 1", cancellationToken);
        among["from_table"] = relations[1].Node.Copy();
        among["where_clause"] = others.FindAll(c => IsAbout(c, relations[1])) is { Count: > 0 } own ? TreeBuilder.All(own) : null;
        var keys = HistoryPlanner.EqualColumns(conditions, join, relations).Select(e => relations[1].Column(e.Second)).Distinct();
        return await KeptEvents.SqlAsync(binder.Parser, relations[1], among, [.. keys], [new LookBack(Rows: 1)], cancellationToken);

        bool IsAbout(JsonObject condition, EventRelation relation) => condition.Everything().Where(n => n.IsExpression("COLUMN_REF")).All(c => relation.Find(c, relations) is not null);
    }

    // Events of the same time are in the order of their partition.
    private void CheckOrder(JsonObject call)
    {
        if (call.Objects("orders").ToList() is not [var order] || order.Type() == "DESCENDING" || events.Find(order.Object("expression")!, [events])?.Name != _time)
            throw checks.Fault($"OVER must be ordered by event time: use OVER (PARTITION BY … ORDER BY {_time}). For the latest value per key, use arg_max(x, {_time}) with GROUP BY", call);
        if (call.Text("start").Contains("_RANGE", StringComparison.Ordinal)) return;
        var second = order.Copy();
        second["expression"] = TreeBuilder.Column(events.Alias, "sequence_number");
        ((JsonArray)call["orders"]!).Add(second);
    }

    private static bool IsAfter(JsonObject condition, IReadOnlyList<EventRelation> relations)
    {
        var (left, right) = condition.Type() switch
        {
            "COMPARE_GREATERTHAN" or "COMPARE_GREATERTHANOREQUALTO" => (condition.Object("left")!, condition.Object("right")!),
            "COMPARE_LESSTHAN" or "COMPARE_LESSTHANOREQUALTO" => (condition.Object("right")!, condition.Object("left")!),
            _ => (condition, condition),
        };
        return relations[0].Find(left, relations)?.Name == relations[0].Events.TimeColumn && relations[1].Find(right, relations)?.Name == relations[1].Events.TimeColumn;
    }

    private static string Text(IReadOnlyList<string> groups) => groups.Count == 0 ? "none" : string.Join(", ", groups);
}
