using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Pipeline.Sql;

/// <summary>What SQL can define of a stream. Definitions store these numbers.</summary>
internal enum StreamPartKind
{
    Source = 0,

    /// <summary>A materialized view over a source.</summary>
    View = 1,

    /// <summary>A further sink of such a view's stream.</summary>
    ViewSink = 2,

    /// <summary>A sink with a query, and a stream, of its own.</summary>
    QuerySink = 3,

    /// <summary>A plain view over a source. It has no stream: its query becomes a part of those that read it.</summary>
    PlainView = 4,
}

/// <summary>A live view whose changelog a stream reads.</summary>
/// <param name="View">Its name.</param>
/// <param name="Columns">The columns that are read.</param>
/// <param name="IsAppendOnly">Whether its own stream only adds rows.</param>
internal sealed record ViewInput(string View, IReadOnlyList<ColumnSchema> Columns, bool IsAppendOnly)
{
    /// <summary>The column whose watermark the stream follows; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? EventTime { get; init; }
}

/// <summary>What remains of a query whose stateful subqueries have become live views.</summary>
/// <param name="Query">The query over those views.</param>
/// <param name="Steps">Their names, inputs first.</param>
internal sealed record FinalStep(string Query, IReadOnlyList<string> Steps);

/// <summary>A source, a materialized view over one, or a sink.</summary>
/// <param name="Kind">Which of them.</param>
/// <param name="Options">Its fields of a stream's spec, as a JSON object.</param>
internal sealed record StreamPart(StreamPartKind Kind, string Options = "{}")
{
    /// <summary>The columns that queries see. They are known once it is planned.</summary>
    public IReadOnlyList<ColumnSchema> Columns { get; init; } = [];

    /// <summary>The hub or topic of a source.</summary>
    public IReadOnlyList<string> Hubs { get; init; } = [];

    /// <summary>Orders the sinks of a view, whose pending output knows them by position.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>Whether the queries of the live views that it reads are inlined. Until 1.4, those views were reference tables.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool InlinesViews { get; init; }

    /// <summary>The live views whose changelogs it reads instead; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ViewInput>? ViewInputs { get; init; }

    /// <summary>A fingerprint of the files of each lookup table without a log, from when the view was created; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? LookupFolders { get; init; }

    /// <summary>What its own stream runs; null for the whole query.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FinalStep? FinalStep { get; init; }

    /// <summary>The view or sink of whose query it is a step; null if a statement has named it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? StepOf { get; init; }

    /// <summary>Its kind in the catalog.</summary>
    public RelationKind RelationKind() => Kind switch
    {
        StreamPartKind.Source => Sql.RelationKind.Source,
        StreamPartKind.View => Sql.RelationKind.MaterializedView,
        StreamPartKind.PlainView => Sql.RelationKind.View,
        _ => Sql.RelationKind.Sink,
    };

    /// <summary>That in SQL's words, in lower case.</summary>
    public string Noun() => RelationKind().Noun();

    public bool HasOwnStream() => Kind is StreamPartKind.View or StreamPartKind.QuerySink;

    /// <summary>Whether only a stream can read it.</summary>
    public bool HasEvents() => Kind is StreamPartKind.Source or StreamPartKind.PlainView;

    /// <summary>A copy of the options.</summary>
    public JsonObject ReadOptions() => JsonNode.Parse(Options)!.AsObject();
}
