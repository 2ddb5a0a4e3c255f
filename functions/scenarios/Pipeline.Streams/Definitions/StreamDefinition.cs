using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>A stream as it is stored: <c>streams/{name}/stream.json</c>.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Generation">1, and one more each time it is replayed or its query changes: each generation has states of its own.</param>
/// <param name="Status">Whether it works.</param>
/// <param name="CreatedAt">When it was made.</param>
/// <param name="UpdatedAt">When this was written.</param>
/// <param name="From">Where in the log the generation begins.</param>
/// <param name="IsReplay">Whether the generation makes results again that an earlier one has given out.</param>
/// <param name="ShufflePartitions">How many partitions the shuffle has for this generation; 0 where it needs none.</param>
/// <param name="Spec">The spec as it was sent.</param>
internal sealed record StreamDefinition(
    string Name, int Generation, StreamStatus Status, DateTimeOffset CreatedAt, DateTimeOffset UpdatedAt, StreamStart From, bool IsReplay, int ShufflePartitions, JsonElement Spec)
{
    /// <summary>Whether the shuffle brings events together as they came, to find those that were repeated through another partition.</summary>
    public bool GathersEvents { get; init; }

    /// <summary>
    /// False in a generation that an earlier version began. Its state is laid out and partitioned as then, so its windows do not retract
    /// rows and its grouping sets are shuffled by all their keys.
    /// </summary>
    public bool HasCurrentLayout { get; init; }

    /// <summary>The stored number of the <see cref="StateLayout"/>.</summary>
    [JsonInclude]
    internal int Layout { get; init; }

    /// <summary>How the generation's state is laid out. Version 1.2 raised the number alone where the layouts were equal.</summary>
    internal StateLayout StateLayout
    {
        get => HasCurrentLayout || Layout == (int)StateLayout.Release12 ? (StateLayout)Layout : StateLayout.Release10;
        init
        {
            HasCurrentLayout = value > StateLayout.Release10;
            Layout = Math.Max(0, (int)value);
        }
    }

    /// <summary>The layout of a replay that must keep the kind of plan.</summary>
    internal StateLayout ReplayLayout => StateLayout < StateLayout.Release12 ? StateLayout.Release12 : StateLayout;

    /// <summary>False while the stream has a query that an earlier version stored: <see cref="StreamRules.HasEarlierSemantics"/>.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool HasCurrentSemantics { get; init; }

    /// <summary>How often the spec was applied again.</summary>
    [JsonInclude]
    internal int SpecVersion { get; init; }

    /// <summary>From where on the state has all events, if it was handed over; null for <see cref="From"/>.</summary>
    [JsonInclude]
    internal StreamStart? Origin { get; init; }

    /// <summary>
    /// Of a generation with a handover: the last event that each partition must read before the first output; otherwise null.
    /// </summary>
    [JsonInclude]
    internal IReadOnlyDictionary<int, long>? CatchUpTo { get; init; }

    /// <summary>The generation and <see cref="SpecVersion"/> whose sinks have all inherited rows already; null for none.</summary>
    [JsonInclude]
    internal DeliveredResult? Delivered { get; init; }

    /// <summary>What the sinks have of a stream that follows a view's watermark; null if no generation has read a new snapshot.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal DeliveredRows? DeliveredRows { get; init; }

    /// <summary>How far the generation before had emitted its results; null for nothing.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal EmittedResults? Emitted { get; init; }

    /// <summary>Of a generation that late events have begun: the last one that something else has begun; otherwise null.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal CorrectedGeneration? Corrects { get; init; }

    /// <summary>How far the events that needed a correction were behind the watermark at most, in microseconds.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal long Lateness { get; init; }

    /// <summary>The TRUNCATEs that the generation begins behind, by partition; null for none.</summary>
    [JsonInclude]
    internal IReadOnlyDictionary<int, TruncatePosition>? Truncations { get; init; }

    /// <summary>For the sources whose log was created again, where the new one began; null for none.</summary>
    [JsonInclude]
    internal IReadOnlyDictionary<int, LogStart>? LogStarts { get; init; }

    /// <summary>The first generation that read these hubs: a replay cannot compute the output of earlier ones.</summary>
    [JsonInclude]
    internal int FirstGeneration { get; init; }

    /// <summary>What the keyed sinks of closed windows or plain rows hold, by their targets; null if there are none.</summary>
    [JsonInclude]
    internal IReadOnlyDictionary<string, SinkHistory>? KeyedSinks { get; init; }

    /// <summary>What its alerts that fire once have sent in earlier versions; null if no earlier version had one.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal AlertHistory? Alerts { get; init; }

    /// <summary>The user who created it; null if that is unknown.</summary>
    [JsonInclude]
    internal string? Owner { get; init; }

    /// <inheritdoc cref="Storage.DataUse.FormerSubjects"/>
    [JsonInclude]
    internal IReadOnlyList<string>? FormerSubjects { get; init; }

    /// <summary>The model that scores its rows; null where none does.</summary>
    public ModelPin? Model { get; init; }

    /// <summary>The hubs that it reads: its own, and then those that it joins.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> Hubs => HubsOf(Spec);

    /// <summary>The hubs that a spec names: its own, and then those that it joins.</summary>
    public static IReadOnlyList<string> HubsOf(JsonElement spec) =>
    [
        HubOf(spec),
        .. spec.TryGetProperty("join", out var joins) ? joins.EnumerateObject().Select(j => HubOf(j.Value)) : [],
    ];

    private static string HubOf(JsonElement source)
    {
        if (source.TryGetProperty("view", out var field) && field.GetString() is { } view) return ViewHub.NameOf(view);
        return source.TryGetProperty("topic", out var topic) && topic.GetString() is { } name
            ? new KafkaTopic(source.GetProperty("kafka").GetString()!, name).Hub
            : source.GetProperty("hub").GetString()!;
    }
}

/// <summary>A version of a stream whose first output need not repeat the rows that it has inherited.</summary>
internal sealed record DeliveredResult(int Generation, int SpecVersion);

/// <summary>How far the sinks that cannot replace rows had come when a stream began again with a snapshot of its view.</summary>
/// <param name="Generation">The generation that reads the snapshot.</param>
/// <param name="Version">The last version of the view that was read before.</param>
/// <param name="Watermark">The event time up to which results were emitted.</param>
internal sealed record DeliveredRows(int Generation, long Version, long Watermark)
{
    /// <inheritdoc cref="PartitionState.Views"/>
    public IReadOnlyDictionary<int, ViewCheckpoint>? Views { get; init; }
}

/// <summary>What a generation emits again as soon as it has read what the one before had read.</summary>
/// <param name="Generation">The generation.</param>
/// <param name="Watermark">The event time up to which results were emitted, some of them early.</param>
internal sealed record EmittedResults(int Generation, long Watermark);

/// <summary>The generation whose results the later ones correct. They leave those of earlier ones as they are.</summary>
/// <param name="Generation">Its number.</param>
/// <param name="From">Where it began, with the start of the first window that it computed.</param>
internal sealed record CorrectedGeneration(int Generation, StreamStart From);
