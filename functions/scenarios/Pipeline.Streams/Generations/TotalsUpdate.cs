using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Compares two versions of a stream of running totals or changing tables: which stored rows can the new one keep?</summary>
internal sealed class TotalsUpdate(ActiveStream old, JsonElement document, CompiledStream changed)
{
    private static readonly string[] s_meaning =
        ["appendOnly", "format", "properties", "eventTime", "primaryKey", "pseudonyms", "deduplicate"];

    private readonly WindowedPlan _before = old.Query.State!;
    private readonly WindowedPlan _after = changed.Query.State!;

    /// <summary>The sources whose stored rows are complete for the new query, so that they continue where they are.</summary>
    public IEnumerable<int> Continuing => Sources.Where(source => HasSameEvents(source) && (_after.Table is { } table
        ? HasSameRows(source) && table.Tables[source].Events.Columns.All(_before.Table!.Tables[source].Events.Columns.Contains)
            && _before.Table.Needed.GetValueOrDefault(source) is var needed
            && (needed is null || needed == table.Needed.GetValueOrDefault(source))
        : changed.Query.HasStatesOf(old.Query) && Same(old.Definition.Spec, document, "tables")));

    /// <summary>The sources whose stored rows survive a replay, which adds what they lack.</summary>
    public IEnumerable<int> Replayable =>
        Sources.Where(source => HasSameRows(source) && _after.Table!.Tables[source].Identity == RowIdentity.PrimaryKey);

    // Events on their way through the shuffle are not states yet, and the events of a join are no part of a handover.
    // A view is read again from its snapshot.
    private IEnumerable<int> Sources => Enumerable.Range(0, old.Compiled.GathersEvents || old.Query.HasHistory || changed.Query.HasHistory
        ? 0 : Math.Min(old.Spec.Sources.Count, changed.Spec.Sources.Count)).Where(source => !ViewHub.Is(old.Definition.Hubs[source]));

    /// <summary>
    /// The sources of a stream whose stored rows know their place in the log, so that a rewind retains what it does not read.
    /// </summary>
    public static IEnumerable<int> Rewindable(ActiveStream stream) =>
        (stream.Compiled.GathersEvents ? [] : stream.Query.State?.Table?.Tables ?? []).Index()
            .Where(table => table.Item.Identity != RowIdentity.Values && !ViewHub.Is(stream.Definition.Hubs[table.Index]))
            .Select(table => table.Index);

    /// <summary>Rejects a rewind that would erase rows which it cannot compute again.</summary>
    /// <exception cref="SpecException">It is one.</exception>
    public static void CheckRewind(ActiveStream stream, StreamStart to)
    {
        const string Advice = "To start without the earlier rows, change 'from' in the spec.";
        if (stream.Query.HasKeyedState && !to.Earliest)
            throw new SpecException("/to", $"The state of a key depends on all its events. Rewind to 'earliest'. {Advice}");
        foreach (var source in Enumerable.Range(0, stream.Query.IsTotal ? stream.Spec.Sources.Count : 0).Except(Rewindable(stream)))
        {
            var spec = stream.Spec.Sources[source];
            if (stream.Definition.LogStarts?.ContainsKey(source) == true)
                throw new SpecException("/to", $"The result includes events of an earlier hub '{spec.Hub}', which are gone. {Advice}");
            if (spec.Rules.HasDeletes && to is not { Earliest: true, After: null })
            {
                throw new SpecException("/to", $"The table in '{spec.Hub}' has no 'primaryKey', so its changes cannot be read twice or "
                    + $"skipped. Rewind to 'earliest'. {Advice}");
            }
        }
    }

    /// <summary>Rejects a new key for a sink that has rows already, which could be found by neither.</summary>
    /// <exception cref="SpecException">A sink has one.</exception>
    public void CheckSinks()
    {
        foreach (var (index, sink) in changed.Sinks.Index().Where(sink => sink.Item.Key is { Count: > 0 }))
        {
            if (StaleRowGuard.FindSame(old.Compiled, sink) is { Key.Count: > 0 } same
                && !same.Key!.ToHashSet(StringComparer.OrdinalIgnoreCase).SetEquals(sink.Key!))
            {
                throw new SpecException($"/sinks/{index}", $"The rows in this sink have the key ({string.Join(", ", same.Key!)}), so "
                    + "another key would leave some behind. Write to a new table or topic; "
                    + "or remove the sink, empty it, and add it again.");
            }
        }
    }

    private static bool Same(JsonElement before, JsonElement after, string field) =>
        JsonNode.DeepEquals(JsonObject.Create(before)![field], JsonObject.Create(after)![field]);

    private static JsonElement SourceOf(JsonElement spec, int source) =>
        source == 0 ? spec : spec.GetProperty("join").EnumerateObject().ElementAt(source - 1).Value;

    private bool HasSameEvents(int source)
    {
        var (before, after) = (SourceOf(old.Definition.Spec, source), SourceOf(document, source));
        var known = old.Spec.Sources[source].Columns;
        return Array.TrueForAll(s_meaning, field => Same(before, after, field)) && old.Spec.State.Ttl == changed.Spec.State.Ttl
            && changed.Spec.Sources[source].Columns.All(column =>
                known.All(own => own.Name != column.Name || (own.Type == column.Type && own.Path.SequenceEqual(column.Path))));
    }

    private bool HasSameRows(int source) =>
        _before.Table?.Tables[source] is { } before && _after.Table?.Tables[source] is { } after
        && (before.Events.Name, before.Identity) == (after.Events.Name, after.Identity)
        && before.Key.Select(key => key.Column).SequenceEqual(after.Key.Select(key => key.Column))
        && Same(SourceOf(old.Definition.Spec, source), SourceOf(document, source), "pseudonyms")
        && old.Spec.Sources[source].Columns.Where(c => before.Key.Any(key => key.Column.Name == c.Name)).All(c =>
            changed.Spec.Sources[source].Columns.Any(other => other.Name == c.Name && other.Path.SequenceEqual(c.Path)));
}
