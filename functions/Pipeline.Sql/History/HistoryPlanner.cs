using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Plans queries that look at other events: joins of tables of events with each other, and functions over the events before.</summary>
/// <param name="binder">Knows the tables.</param>
/// <param name="checks">Says faults.</param>
/// <param name="tables">The tables of events.</param>
internal sealed class HistoryPlanner(QueryBinder binder, StreamChecks checks, IReadOnlyList<EventTable> tables)
{
    /// <summary>The column that tells events whose rows are wanted from those that are there to be looked at.</summary>
    public const string Due = SplitNames.Prefix + "due";

    /// <summary>The events that a query reads, where it looks at more than one event at a time without grouping them; null for other queries.</summary>
    public IReadOnlyList<EventRelation>? Find(JsonObject query)
    {
        if (query.Type() != "SELECT_NODE" || RowWise.Aggregates(query) || query.Object("from_table") is not { } from) return null;
        var relations = Relations(from).ToList();
        return relations.Count > 1 || (relations.Count == 1 && RowWise.OwnExpressions(query).Any(e => e.IsExpression("WINDOW"))) ? relations : null;
    }

    /// <summary>The events that a query joins and then groups; null for other queries.</summary>
    public IReadOnlyList<EventRelation>? FindGrouped(JsonObject query) =>
        query.Type() == "SELECT_NODE" && RowWise.Aggregates(query) && query.Object("from_table") is { } from && Relations(from).ToList() is { Count: > 1 } relations ? relations : null;

    /// <summary>Plans a query that binds.</summary>
    /// <param name="query">Its tree, which is changed.</param>
    /// <param name="cancellationToken">Stops planning.</param>
    /// <exception cref="SqlException">It would have to remember all events.</exception>
    public async Task<HistoryPlan> PlanAsync(JsonObject query, CancellationToken cancellationToken)
    {
        var relations = Find(query)!;
        foreach (var relation in relations) relation.Node["alias"] = relation.Alias;
        var from = query.Object("from_table")!;
        if (relations.Count == 1)
        {
            CheckReferences(from, null);
            return await new EventOrder(binder, checks, relations[0]).PlanAsync(query, cancellationToken);
        }

        if (relations.Count > 2)
            throw checks.Fault("A streaming query can join only two event tables. Send the first join to a hub, and join that with the third in another stream", relations[2].Node);
        if (RowWise.OwnExpressions(query).FirstOrDefault(e => e.IsExpression("WINDOW")) is { } over)
            throw checks.Fault("A stream-stream join cannot use OVER. Send its rows to a hub, and use OVER in a stream that reads that hub", over);
        var join = from.Everything().Last(n => n.Type() == "JOIN" && relations.All(r => n.Everything().Contains(r.Node)));
        CheckReferences(from, join);
        if (join.Text("ref_type") == "NATURAL")
            throw checks.Fault("NATURAL JOIN is not supported, as columns may be added later. Use JOIN … ON a.id = b.id", join);
        return join.Text("ref_type") == "ASOF"
            ? await new EventOrder(binder, checks, relations[0]).PlanAsync(query, join, relations, cancellationToken)
            : await JoinAsync(query, join, relations, cancellationToken);
    }

    /// <summary>The conditions that must all be true.</summary>
    public static IEnumerable<JsonObject> All(JsonObject? condition) =>
        condition is null ? [] : condition.Type() == "CONJUNCTION_AND" ? condition.Objects("children").SelectMany(All) : [condition];

    /// <summary>The columns that are equal in both events of a pair.</summary>
    public static IEnumerable<(string First, string Second)> EqualColumns(IEnumerable<JsonObject> conditions, JsonObject join, IReadOnlyList<EventRelation> relations)
    {
        foreach (var name in join.Texts("using_columns")) yield return (name, name);
        foreach (var condition in conditions.Where(c => c.Type() == "COMPARE_EQUAL"))
        {
            var (left, right) = (condition.Object("left")!, condition.Object("right")!);
            foreach (var (one, other) in ((JsonObject, JsonObject)[])[(left, right), (right, left)])
            {
                // Values of different types are not alike in bytes, by which events are brought together.
                if (relations[0].Find(one, relations) is { } first && relations[1].Find(other, relations) is { } second && first.Type == second.Type) yield return (first.Name, second.Name);
            }
        }
    }

    /// <summary>By which columns events can be brought to one place. Events that are joined with others of their own table can be in one place only.</summary>
    public static (IReadOnlyList<string> First, IReadOnlyList<string> Second) Keys(IReadOnlyList<EventRelation> relations, IEnumerable<(string First, string Second)> equal)
    {
        var keys = equal.Distinct().Where(e => relations[0].Table != relations[1].Table || string.Equals(e.First, e.Second, StringComparison.OrdinalIgnoreCase)).ToList();
        return (keys.ConvertAll(k => k.First), keys.ConvertAll(k => k.Second));
    }

    /// <summary>A query over remembered events: for each place where it reads events, a condition that says which.</summary>
    public static string Select(string query, IReadOnlyList<EventRelation> relations, IReadOnlyList<string> conditions, string isDue = "true")
    {
        var reads = relations.Select((r, i) =>
            $"{Name(i)} AS NOT MATERIALIZED (SELECT *, {isDue} AS {Due} FROM {HistoryPlan.TableName(r.Table)} AS {SqlText.Name(r.Alias)} WHERE {conditions[i]})");
        return $"WITH {string.Join(", ", reads)} SELECT * FROM ({query})";
    }

    /// <summary>The text of a query that reads events by the names that <see cref="Select"/> gives them.</summary>
    public static async Task<string> PrintAsync(QueryBinder binder, JsonObject query, IReadOnlyList<EventRelation> relations, CancellationToken cancellationToken)
    {
        foreach (var (index, relation) in relations.Index()) relation.Node["table_name"] = Name(index);
        Hide(query, relations, [HistoryPlan.Batch, Due]);
        return await binder.Parser.PrintAsync(AsofNulls.AddTo(query, binder.Parser), cancellationToken);
    }

    /// <summary>Leaves columns out of what a star stands for.</summary>
    public static void Hide(JsonObject query, IReadOnlyList<EventRelation> relations, IEnumerable<string> columns)
    {
        var stars = query.Objects("select_list").Where(i => i.IsExpression("STAR") && !i.Flag("columns"));
        foreach (var excluded in stars.Where(s => s.Text("relation_name") is var name && (name.Length == 0 || relations.Any(r => r.Alias == name))).Select(s => s["exclude_list"]).OfType<JsonArray>())
        {
            foreach (var column in columns) excluded.Add(column);
        }
    }

    private static string Name(int relation) => $"{SplitNames.Prefix}read{SqlText.Number(relation)}";

    // Not those within subqueries.
    private IEnumerable<EventRelation> Relations(JsonObject from) => from.Type() switch
    {
        "JOIN" => Relations(from.Object("left")!).Concat(Relations(from.Object("right")!)),
        "BASE_TABLE" => tables.Index().Where(t => string.Equals(from.Text("table_name"), t.Item.Schema.Name, StringComparison.OrdinalIgnoreCase)).Select(t => new EventRelation(from, t.Index, t.Item)),
        _ => [],
    };

    // Rows of a reference table that match no event would come again and again.
    private void CheckReferences(JsonObject from, JsonObject? join)
    {
        foreach (var other in from.Everything().Where(n => n.Type() == "JOIN" && n != join && n.Text("join_type") is not "INNER"))
        {
            if (other.Text("join_type") is not ("LEFT" or "SEMI" or "ANTI") || Relations(other.Object("right")!).Any())
                throw checks.Fault("Reference tables must be joined here with JOIN or LEFT JOIN, with the events on the left", other);
        }
    }

    private async Task<HistoryPlan> JoinAsync(JsonObject query, JsonObject join, IReadOnlyList<EventRelation> relations, CancellationToken cancellationToken)
    {
        var kind = join.Text("join_type");
        bool[] isOuter = [kind is "LEFT" or "OUTER" or "FULL", kind is "RIGHT" or "OUTER" or "FULL"];
        if (kind != "INNER" && !isOuter.Contains(true))
            throw checks.Fault("A stream-stream join must be a JOIN, LEFT, RIGHT, FULL or ASOF JOIN. "
                + "For events without a match, use LEFT JOIN … WHERE b.id IS NULL", join);
        if (isOuter.Contains(true) && (join.Texts("using_columns").Count > 0 || join.Object("left") != relations[0].Node || join.Object("right") != relations[1].Node))
            throw checks.Fault("A stream-stream outer join must name both tables and its condition: "
                + "FROM a LEFT JOIN b ON a.id = b.id AND …. Join reference tables after it", join);

        var conditions = All(join.Object("condition")).Concat(kind == "INNER" ? All(query.Object("where_clause")) : []).ToList();
        var distance = new TimeDistance(binder, relations);
        foreach (var condition in conditions) await distance.AddAsync(condition, cancellationToken);
        if (distance.Range is not var (least, most))
        {
            var (a, b) = ($"{relations[0].Alias}.{relations[0].Events.TimeColumn}", $"{relations[1].Alias}.{relations[1].Events.TimeColumn}");
            throw checks.Fault($"A stream-stream join needs a lower and an upper time bound to limit its state: … AND {b} BETWEEN {a} AND {a} + INTERVAL '5 minutes'", join);
        }

        // How long after an event others may come that belong to it.
        long[] reach = [Math.Max(0, most), Math.Max(0, -least)];
        long[] keep = [Math.Max(0, reach[1] + most), Math.Max(0, reach[0] - least)];
        var on = kind == "INNER" ? "" : (await binder.Parser.PrintExpressionsAsync([join.Object("condition")!], cancellationToken))[0];
        var whole = await PrintAsync(binder, query, relations, cancellationToken);
        join["join_type"] = "INNER";
        var pairs = await binder.Parser.PrintAsync(query, cancellationToken);

        // One that has been given out without another one stays so.
        var isOpen = relations.Select(r => $"{r.Column(HistoryPlan.Batch)} > {HistoryPlan.Parameter(3)}").ToList();
        var known = relations.Select((r, i) => isOuter[i] ? $"{isOpen[i]} AND {r.Column(r.Events.TimeColumn)} >= {HistoryPlan.Time(2)} - to_microseconds({SqlText.Number(reach[i])})" : "true").ToList();
        var isNew = relations.Select(r => $"{r.Column(HistoryPlan.Batch)} = {HistoryPlan.Parameter(1)}").ToList();
        var isSelf = relations[0].Table == relations[1].Table;
        var arrivals = new List<(int, string)>
        {
            (relations[0].Table, Select(pairs, relations, [isNew[0], known[1]])),
            (relations[1].Table, Select(pairs, relations, [isSelf ? $"{known[0]} AND {relations[0].Column(HistoryPlan.Batch)} < {HistoryPlan.Parameter(1)}" : known[0], isNew[1]])),
        };
        var alone = relations.Index().Where(r => isOuter[r.Index]).Select(r =>
        {
            var (own, other, after) = (r.Item, relations[1 - r.Index], $"to_microseconds({SqlText.Number(reach[r.Index])})");
            var time = own.Column(own.Events.TimeColumn);
            var isAlone = $"{isOpen[r.Index]} AND {time} >= {HistoryPlan.Time(1)} - {after} AND {time} < {HistoryPlan.Time(2)} - {after} AND NOT EXISTS (SELECT 1 FROM {HistoryPlan.TableName(other.Table)} AS {SqlText.Name(other.Alias)} WHERE {on})";
            return Select(whole, relations, r.Index == 0 ? [isAlone, "false"] : ["false", isAlone]);
        }).ToList();

        var (first, second) = Keys(relations, EqualColumns(conditions, join, relations));
        List<RememberedEvents> remembered = [.. tables.Select((t, i) => new RememberedEvents(
            t, relations[0].Table == i ? first : second,
            relations.Index().Where(r => r.Item.Table == i).Max(r => reach[r.Index]), relations.Index().Where(r => r.Item.Table == i).Max(r => keep[r.Index])))];
        return new HistoryPlan(remembered, arrivals, alone, Waits: false);
    }
}
