using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>What a stream that reads the changelog of a view can do, and how it is updated.</summary>
internal static class ViewRules
{
    /// <summary>A source that is a view, with the hidden column that marks deletes if it has any.</summary>
    public static StreamSpec Declare(StreamSpec view, string at, List<SpecFault> faults)
    {
        var hasOnlyColumns = view.Format == StreamFormat.Json && view.Columns.All(column => column.Path.Count == 1)
            && view is { TimeExpression: null, PartitionKey: [], Properties: [], Pseudonyms: [], Deduplicate: null, Rules.PrimaryKey: [] };
        if (!hasOnlyColumns) faults.Add(new($"{at}/view", "A view has only 'columns', 'appendOnly' and 'eventTime'. Remove the others."));
        if (view.EventTime is not null && (view.Rules.HasDeletes || view.Late.Dataset is not null))
            faults.Add(new($"{at}/eventTime", "A view with an event time must be 'appendOnly', without a side output."));
        if (!view.From.Earliest) faults.Add(new("/from", "A stream begins with all rows of a view. Use 'earliest'."));
        if (view.State is not { Ttl: null, WhenFull: FullStatePolicy.Pause })
            faults.Add(new("/state", "A stream has all rows of a view. Set the time to live and the policy on that view."));
        view = view with { Rules = view.Rules with { View = ViewHub.ViewOf(view.Hub) } };
        if (!view.Rules.HasDeletes) return view with { Rules = view.Rules with { HasViewWatermark = view.EventTime is not null } };
        return view with { Columns = [.. view.Columns, new(Retractions.Gone, "BOOLEAN", [RowChanges.Mark])] };
    }

    /// <summary>Rejects plans that lack a watermark, and those that could not begin again from a snapshot.</summary>
    public static void Check(StreamSpec spec, StreamQuery query, List<SpecFault> faults)
    {
        var views = spec.Sources.Count(source => ViewHub.Is(source.Hub));
        if (views == 0) return;
        if (spec.Sources.Any(source => source.Rules.HasViewWatermark))
        {
            if (!spec.Sources.All(source => source.Rules.HasViewWatermark) || (views > 1 && spec.Rules.HasEarlierSemantics))
                faults.Add(new("/eventTime", "If a view has an event time, all inputs must be views with one."));
            else if (query is { IsTotal: true, HasHistory: false } || !SqlNames.Same(query.TimeColumn, spec.EventTime!))
                faults.Add(new("/eventTime", "Running totals do not follow the watermark of a view. Remove it."));
        }
        else if (query is { HasHistory: true } or { IsWindowed: true, IsTotal: false })
            faults.Add(new("/query", "This query needs a watermark. Use the event times or the window bounds of its views."));
        else if (views < spec.Sources.Count && !query.IsTotal)
            faults.Add(new("/query", "A union of views and sources cannot be computed again. Create a view of each source first."));
    }

    /// <summary>The columns of a view that have a watermark. Those of a view that often replaces rows do not.</summary>
    public static IReadOnlyList<TimeAttribute> AttributesOf(CompiledStream view) =>
        view.Sinks is [DatasetSink, ..] && !view.ChangesOnlyInTable ? view.Query.Plan.TimeAttributes : [];

    /// <summary>The least value of a column that a row can have which a view emits after some event time.</summary>
    public static long EarliestAfter(long emitted, TimeAttribute attribute, ActiveStream view) => attribute.Kind switch
    {
        TimeAttributeKind.WindowStart => view.Query.Window!.OldestOpen(emitted),
        TimeAttributeKind.WindowEnd when view.Query.Window!.Kind != StreamWindowKind.Sliding => emitted + 1,
        TimeAttributeKind.EventTime when view is { Query.HasHistory: true, Spec.Rules.HasViewWatermark: true } => emitted + 1,
        _ => emitted,
    };

    /// <summary>How an updated stream goes on, if it reads or has read a view; null if as any other.</summary>
    /// <exception cref="SpecException">The new result could not replace the old one.</exception>
    public static StreamChange? Decide(StreamDefinition old, ActiveStream? active, JsonElement document, CompiledStream changed)
    {
        var hubs = StreamDefinition.HubsOf(document);
        if (!hubs.Concat(old.Hubs).Any(ViewHub.Is)) return null;
        var areTotals = active?.Query.IsTotal == true && changed.Query.IsTotal;
        if (hubs.SequenceEqual(old.Hubs) && (areTotals || StreamChanges.ComputesSame(old, document, changed))) return null;

        // The guard against lost events knows a hub by its position, and plain rows are replaced by the partition that wrote them.
        var movesHub = hubs.Index().Any(hub => !ViewHub.Is(hub.Item) && old.Hubs.Contains(hub.Item)
            && old.Hubs.ElementAtOrDefault(hub.Index) != hub.Item);
        var hasSamePartitions = (active?.Query.IsTotal ?? old.ShufflePartitions > 0) == changed.Query.IsTotal
            && hubs.Count >= old.Hubs.Count && hubs.Concat(old.Hubs).All(ViewHub.Is)
            && (old.Hubs.Count == 1 || changed.Query.IsTotal || changed.ReadsViewsTogether == old.HasCurrentSemantics);
        return changed.Spec.From.Earliest && ((areTotals && !movesHub) || hasSamePartitions)
            ? new StreamChange("It reads its inputs again, and then replaces its result.", changed.Spec.From, IsReplay: true)
            {
                ReplacesAll = true,
            }
            : throw new SpecException("/query", "The new query cannot replace the rows of the old one. Drop it, and create it again.");
    }
}
