using Pipeline.Jobs;

namespace Pipeline.Streams;

/// <summary>A continuous query: what it reads, how, and where its results go.</summary>
/// <param name="Hub">The hub that it reads, one of those that the app listens to.</param>
/// <param name="Format">How events are written.</param>
/// <param name="Columns">The columns that events have.</param>
/// <param name="EventTime">The column that says when an event happened; null takes the time at which the hub got it.</param>
/// <param name="PartitionKey">The columns whose values senders use as partition key; empty where they use none.</param>
/// <param name="Tables">Reference tables: name in the query and dataset behind it.</param>
/// <param name="Query">One SELECT.</param>
/// <param name="Score">The model that scores the query's rows; null for none.</param>
/// <param name="From">Where in the log a stream begins.</param>
/// <param name="Watermark">How event time goes on.</param>
/// <param name="Late">What becomes of late events.</param>
/// <param name="Deduplicate">How repeated events are recognised; null where they are not.</param>
/// <param name="State">Bounds of the state.</param>
internal sealed record StreamSpec(
    string Hub,
    StreamFormat Format,
    IReadOnlyList<StreamColumn> Columns,
    string? EventTime,
    IReadOnlyList<string> PartitionKey,
    IReadOnlyList<KeyValuePair<string, string>> Tables,
    string Query,
    ScoreSpec? Score,
    StreamStart From,
    WatermarkSpec Watermark,
    LateSpec Late,
    DeduplicateSpec? Deduplicate,
    StreamStateSpec State)
{
    /// <summary>The expression over the columns that gives the event time, as the column <see cref="EventTimes.Column"/>; null where a column of the events does.</summary>
    public string? TimeExpression { get; init; }

    /// <summary>Columns whose values stand beside the bodies of events: their names, and those of the properties.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Properties { get; init; } = [];

    /// <summary>The registry of the events' schemas; null for none.</summary>
    internal RegistrySpec? Registry { get; init; }

    /// <summary>The types of the columns of <see cref="Properties"/>, by name; VARCHAR where there is none.</summary>
    internal IReadOnlyDictionary<string, PropertyType> PropertyTypes { get; init; } = new Dictionary<string, PropertyType>();

    /// <summary>The columns whose values become pseudonyms before anything else sees them.</summary>
    public IReadOnlyList<string> Pseudonyms { get; init; } = [];

    /// <summary>The least time between the checkpoints that readers and alerts get; null for the default.</summary>
    internal TimeSpan? Latency { get; init; }

    /// <summary>What the spec adds to the meaning of the query.</summary>
    internal Sql.StreamRules Rules { get; init; } = Sql.StreamRules.None;

    /// <summary>Events of other hubs that the query may join.</summary>
    public IReadOnlyList<JoinedEvents> Joins { get; init; } = [];

    /// <summary>The SQL definitions that it was lowered from; null for none.</summary>
    internal DefinedBy? DefinedBy { get; init; }

    /// <summary>
    /// What is to be known of the events of each hub: of the stream's own, and then of those that are joined. Late ones of these have no
    /// side output, as their columns are not those of its dataset.
    /// </summary>
    public IReadOnlyList<StreamSpec> Sources =>
    [
        this,
        .. Joins.Select(j => this with
        {
            Hub = j.Events.Hub, Format = j.Events.Format, Columns = j.Events.Columns, EventTime = j.Events.EventTime, TimeExpression = j.Events.TimeExpression,
            Properties = j.Events.Properties, Pseudonyms = j.Events.Pseudonyms,
            PropertyTypes = j.Events.PropertyTypes, Registry = j.Events.Registry,
            Rules = j.Events.Rules with { Ttl = Rules.Ttl, Layout = Rules.Layout },
            PartitionKey = [], Joins = [], Deduplicate = null, Late = Late with { Dataset = null },
        }),
    ];
}

/// <summary>The events of a hub.</summary>
/// <param name="Hub">The hub, one of those that the app listens to.</param>
/// <param name="Format">How they are written.</param>
/// <param name="Columns">The columns that they have.</param>
/// <param name="EventTime">The column that says when one happened; null takes the time at which the hub got it.</param>
/// <param name="TimeExpression">The expression that gives that time; null where a column does.</param>
/// <param name="Properties">Columns whose values stand beside the bodies.</param>
internal sealed record EventsSpec(
    string Hub, StreamFormat Format, IReadOnlyList<StreamColumn> Columns, string? EventTime, string? TimeExpression, IReadOnlyList<KeyValuePair<string, string>> Properties)
{
    /// <summary>The columns whose values become pseudonyms before anything else sees them.</summary>
    public IReadOnlyList<string> Pseudonyms { get; init; } = [];

    /// <summary>The registry of the events' schemas; null for none.</summary>
    internal RegistrySpec? Registry { get; init; }

    /// <summary>The types of the columns of <see cref="Properties"/>, by name; VARCHAR where there is none.</summary>
    internal IReadOnlyDictionary<string, PropertyType> PropertyTypes { get; init; } = new Dictionary<string, PropertyType>();

    /// <summary>How the events change a table.</summary>
    internal Sql.StreamRules Rules { get; init; } = Sql.StreamRules.None;
}

/// <summary>Events that a query joins with those of its stream.</summary>
/// <param name="Name">The name of their table.</param>
/// <param name="Events">The events.</param>
internal sealed record JoinedEvents(string Name, EventsSpec Events);
