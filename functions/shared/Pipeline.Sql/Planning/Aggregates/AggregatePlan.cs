using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>How all aggregates of one SELECT are computed together.</summary>
internal sealed class AggregatePlan
{
    private readonly ExpressionCompiler _compiler;
    private readonly IReadOnlyList<AggregateCall> _calls;
    private readonly IReadOnlyList<AggregateState?> _states;
    private readonly FinerGrouping _finer;

    /// <param name="compiler">That of the plan.</param>
    /// <param name="calls">The bound calls.</param>
    /// <param name="types">Their types.</param>
    /// <param name="allowsFinerGroups">Whether partials may be grouped by more than the groups.</param>
    /// <param name="adjust">Changes the two-phase form of a call.</param>
    /// <param name="sketch">Gives the bounded state of an approximate aggregate; null for a call that keeps its values.</param>
    public AggregatePlan(
        ExpressionCompiler compiler, IReadOnlyList<AggregateCall> calls, IReadOnlyList<string> types, bool allowsFinerGroups,
        Func<AggregateCall, AggregateState, AggregateState>? adjust = null, Func<AggregateCall, AggregateState?>? sketch = null)
    {
        var allTypes = new Queue<string>(compiler.Types([.. calls.SelectMany(call => call.Arguments).Select(compiler.Compile)]));
        var argumentTypes = calls.Select(call => call.Arguments.Select(_ => allTypes.Dequeue()).ToList()).ToList();
        (_compiler, Types) = (compiler, types);
        var exact = calls.Zip(argumentTypes).Where(call => allowsFinerGroups && sketch?.Invoke(call.First) is null).ToList();
        _finer = FinerGrouping.Of(exact.ConvertAll(call => call.First), exact.ConvertAll(call => call.Second));
        _calls = _finer.NeedsCounts ? [.. calls, new AggregateCall(compiler.Parse(["count(*)"])[0])] : calls;
        _states = [.. _calls.Select((call, i) =>
            _finer.Covers(call) ? null : sketch?.Invoke(call) ?? AggregateStates.For(call, argumentTypes.ElementAtOrDefault(i) ?? []))];
        if (adjust is not null) _states = [.. _states.Zip(_calls, (state, call) => state is null ? null : adjust(call, state))];
        var templates = _states.SelectMany((state, i) => (state?.Partials ?? []).Select(sql => (Sql: sql, Call: _calls[i]))).ToList();
        Partials = [.. compiler.Parse(templates.Select(t => t.Sql)).Zip(templates, (tree, t) => FillIn(tree, t.Call, withFilter: true))];
        WholeCalls = [.. _calls.Index().Where(call => _finer.Covers(call.Item)).Select(call => (call.Index, _finer.OverKeys(call.Item)))];
    }

    /// <summary>The types of the calls.</summary>
    public IReadOnlyList<string> Types { get; }

    /// <summary>What partials are grouped by beside the groups.</summary>
    public IReadOnlyList<JsonObject> Keys => _finer.Keys;

    /// <summary>Whether the last state says how often the values of the <see cref="Keys"/> came.</summary>
    public bool CountsValues => _finer.NeedsCounts;

    /// <summary>The aggregates over rows that make the states.</summary>
    public IReadOnlyList<JsonObject> Partials { get; }

    /// <summary>Aggregates that the final step computes from the keys, by the index of their call.</summary>
    public IReadOnlyList<(int Call, JsonObject Expression)> WholeCalls { get; }

    /// <summary>False if states only collect values, so that merging them saves nothing.</summary>
    public bool MergeShrinks => !_states.Any(s => s?.Kind == CollectingAggregates.AllValues);

    /// <summary>Whether states merge by plain aggregates such as sums, without lists or an order.</summary>
    public bool HasCheapMerge => !CountsValues && _states.All(state => state is null || state.HasCheapMerge);

    /// <summary>For people: how each aggregate travels.</summary>
    public IEnumerable<string> Kinds => _states.Select(s => s?.Kind ?? (_finer.NeedsCounts ? "values and their counts, as extra grouping keys" : "distinct values, as extra grouping keys"));

    /// <summary>The merged states as select items, given the types of the states.</summary>
    public IReadOnlyList<string> Merges(IReadOnlyList<string> types)
    {
        var merges = new List<string>();
        foreach (var state in _states.OfType<AggregateState>())
        {
            var parts = state.Merges.Select((_, i) => SplitNames.State(merges.Count + i)).ToArray();
            foreach (var merge in state.Merges)
            {
                merges.Add($"CAST({Format(merge, parts)} AS {types[merges.Count]}) AS {SplitNames.State(merges.Count)}");
            }
        }

        return merges;
    }

    /// <summary>
    /// What the final step groups: the partials; where counts matter, each value as often as it came, with the states beside only
    /// the first of them (merging skips nulls).
    /// </summary>
    public string Source(string block, IReadOnlyList<string> groups)
    {
        if (!_finer.NeedsCounts)
        {
            return block;
        }

        // In two steps, so that a value that came a billion times does not become a list of a billion.
        const string Chunk = SplitNames.Prefix + "chunk";
        const string Copy = SplitNames.Prefix + "copy";
        var states = Enumerable.Range(0, Partials.Count).Select(SplitNames.State).ToList();
        var count = states[^1];
        var kept = groups.Concat(Keys.Select((_, i) => SplitNames.Distinct(i))).Concat(states.Select(s => $"CASE WHEN {Chunk} = 0 AND {Copy} = 0 THEN {s} END AS {s}")).Append(SplitNames.Order);
        var chunks = $"SELECT *, unnest({SizeGuards.Unguarded($"range(({count} + 1023) // 1024)")}) AS {Chunk} FROM {block}";
        var copies = $"SELECT *, unnest({SizeGuards.Unguarded($"range(least(1024, {count} - {Chunk} * 1024))")}) AS {Copy} FROM ({chunks})";
        return $"(SELECT {string.Join(", ", kept)} FROM ({copies}))";
    }

    /// <summary>For each call the expression over the merged states, of the call's own type; null where the groups hold the value itself.</summary>
    public IReadOnlyList<JsonObject?> Finals()
    {
        var part = 0;
        var templates = new List<string>();
        foreach (var (state, type) in _states.Zip(Types))
        {
            var parts = (state?.Merges ?? []).Select((_, k) => $"{SplitNames.Groups}.{SplitNames.State(part + k)}").ToArray();
            part += parts.Length;
            templates.Add(state is null ? "NULL" : $"CAST({Format(state.Final, parts)} AS {type})");
        }

        return [.. _compiler.Parse(templates).Select((e, i) => _states[i] is null ? null : FillIn(e, _calls[i], withFilter: false))];
    }

    /// <summary>Writes the query for the columns of an aggregation, given the relation that has its states.</summary>
    /// <param name="aggregate">The aggregation.</param>
    /// <param name="stateTypes">The types of the <see cref="Partials"/>.</param>
    /// <param name="sets">What the merge groups by, as positions among the keys of the states.</param>
    /// <param name="groupings">The calls of GROUPING() that the states have as further keys.</param>
    public Func<string, string> MergeSql(
        AggregateNode aggregate, IReadOnlyList<string> stateTypes, IReadOnlyList<IReadOnlyList<int>> sets, List<Assignment> groupings)
    {
        List<string> groups = [.. aggregate.Groups.Concat(groupings).Select((_, i) => SplitNames.Group(i))];
        var merged = groups.Concat(Merges(stateTypes))
            .Concat(WholeCalls.Select(whole => $"{_compiler.Print(whole.Expression)} AS {SplitNames.Whole(whole.Call)}")).ToList();
        var items = aggregate.Groups.Select((group, i) => $"{groups[i]} AS {group.Column}").ToList();
        var finals = new Queue<(int Index, JsonObject? Tree)>(Finals().Index());
        foreach (var call in aggregate.Calls) items.Add($"{ValueOf(call)} AS {call.Column}");

        string ValueOf(Assignment call)
        {
            if (GroupBinder.IsGrouping(call.Value))
                return groupings.Count > 0 ? groups[aggregate.Groups.Count + groupings.IndexOf(call)] : Grouping(call.Value);
            var (index, final) = finals.Dequeue();
            return final is null ? SplitNames.Whole(index) : _compiler.Print(final);
        }

        var grouped = SqlWriter.GroupBy(sets, i => groups[i]);
        return source => $"SELECT {SqlWriter.List(items)} FROM (SELECT {string.Join(", ", merged)}"
            + $" FROM {Source(source, groups)}{grouped}) AS {SplitNames.Groups}";

        string Grouping(SqlExpr call)
        {
            var arguments = _compiler.Parse([call.Text])[0].Objects("children").Select(_compiler.Compile)
                .Select(argument => aggregate.Groups.ToList().FindIndex(group => group.Value == argument)).ToList();
            if (arguments.Contains(-1)) throw new CannotSplitException("an argument of GROUPING() is not a grouping key");
            merged.Add($"GROUPING({string.Join(", ", arguments.Select(i => groups[i]))}) AS {SplitNames.Grouping(merged.Count)}");
            return SplitNames.Grouping(merged.Count - 1);
        }
    }

    private static JsonObject FillIn(JsonObject template, AggregateCall call, bool withFilter)
    {
        var filled = template.Replace(node =>
        {
            if (!node.IsExpression("COLUMN_REF") || node.Texts("column_names") is not [var name])
            {
                return null;
            }

            var argument = Enumerable.Range(0, call.Arguments.Count).FirstOrDefault(i => name == AggregateState.Argument(i), -1);
            var order = Enumerable.Range(0, call.Orders.Count).FirstOrDefault(i => name == AggregateState.OrderKey(i), -1);
            return argument >= 0 ? call.Arguments[argument].Copy().WithAlias(node.Text("alias"))
                : order >= 0 ? call.Orders[order].Object("expression")!.Copy().WithAlias(node.Text("alias"))
                : null;
        });
        if (withFilter && call.Filter is { } filter)
        {
            foreach (var aggregate in filled.Everything().Where(AggregateCall.Is).ToList())
            {
                aggregate["filter"] = filter.DeepClone();
            }
        }

        return filled;
    }

    private static string Format(string template, string[] parts)
    {
        for (var i = 0; i < parts.Length; i++)
        {
            template = template.Replace($"{{{i}}}", parts[i], StringComparison.Ordinal);
        }

        return template;
    }
}
