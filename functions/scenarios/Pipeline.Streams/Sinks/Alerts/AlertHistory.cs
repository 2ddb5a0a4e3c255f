namespace Pipeline.Streams;

/// <summary>What the alerts that fire once must know of a stream's earlier versions, so that each key that has fired ends.</summary>
/// <param name="Conditions">
/// For each alert that continues an earlier one, by its id: the conditions under which the rows that a version begins with have fired.
/// There are several only if a version was replaced before it had sent its first rows.
/// </param>
/// <param name="StoredUpTo">A time, in microseconds since 1970, after which no stored alert of an earlier version is sorted.</param>
internal sealed record AlertHistory(IReadOnlyDictionary<string, IReadOnlyList<string>> Conditions, long StoredUpTo)
{
    /// <summary>The alerts of a stream that fire once, by their ids. Several may have one name.</summary>
    public static Dictionary<string, AlertSink> AlertsOf(CompiledStream stream) => stream.Sinks.OfType<AlertSink>()
        .Where(alert => alert.FiresOnce).GroupBy(alert => alert.Name)
        .SelectMany(namesakes => namesakes.Select((alert, number) => KeyValuePair.Create($"{number}/{alert.Name}", alert))).ToDictionary();

    /// <summary>The conditions under which an alert has fired for the rows that a version of its stream begins with.</summary>
    public static IReadOnlyList<string> FormerConditions(ActiveStream stream, AlertSink alert) =>
        stream.Definition.Alerts is not { } history ? [alert.Condition.Text]
            : history.Conditions.GetValueOrDefault(AlertsOf(stream.Compiled).Single(one => one.Value == alert).Key) ?? [];

    /// <summary>The conditions under which an alert has fired for the last rows of a suspended stream.</summary>
    public static IReadOnlyList<string> LastConditions(ActiveStream stream, AlertSink alert, IEnumerable<PartitionState> states)
    {
        var hasSentFirstRows = states.All(state => state.Inherited is null && !state.Outbox.Any(entry => entry.Base?.RepeatsAll == true)
            && (state.Results is not [.., var last] || last.SpecVersion == stream.Definition.SpecVersion));
        return hasSentFirstRows ? [alert.Condition.Text] : [.. FormerConditions(stream, alert).Union([alert.Condition.Text])];
    }

    /// <summary>A time after which none of the stored alerts of a suspended stream is sorted.</summary>
    public static long LastStored(ActiveStream stream, IReadOnlyCollection<PartitionState> states) =>
        states.Select(state => state.MaxEventTime ?? 0).Append(stream.Definition.Alerts?.StoredUpTo ?? 0).Max()
        + states.Select(state => state.Commit).DefaultIfEmpty().Max();

    /// <summary>The history of the version that follows a suspended one.</summary>
    public static AlertHistory After(ActiveStream old, CompiledStream next, bool isNewGeneration, List<PartitionState> states)
    {
        var successors = AlertsOf(next);
        var conditions = AlertsOf(old.Compiled)
            .Where(alert => successors.TryGetValue(alert.Key, out var successor) && Continues(old.Compiled, alert.Value, next, successor))
            .ToDictionary(alert => alert.Key, alert => LastConditions(old, alert.Value, states));
        // Pending output is sent again, and must get the names that it had. One place is left for the alerts that are removed.
        var resends = !isNewGeneration && states.Exists(state => state.Outbox.Count > 0);
        return new AlertHistory(conditions, resends ? old.Definition.Alerts?.StoredUpTo ?? 0 : LastStored(old, states) + 1);
    }

    /// <summary>The columns that identify a row for an alert, as positions in the result.</summary>
    public static IReadOnlyList<int> KeyOf(CompiledStream stream, AlertSink alert) =>
        alert.Key is null ? stream.Query.Plan.ResultKey! : TotalsChanges.PositionsOf(alert.Key, stream.Result);

    // The successor can end a key only if it calls the same receiver, knows the key, and can test the earlier rows.
    private static bool Continues(CompiledStream old, AlertSink alert, CompiledStream next, AlertSink successor) =>
        alert.Receiver == successor.Receiver && !old.Result.Except(next.Result).Any()
        && KeyOf(old, alert).Select(i => old.Result[i]).ToHashSet().SetEquals(KeyOf(next, successor).Select(i => next.Result[i]));
}
