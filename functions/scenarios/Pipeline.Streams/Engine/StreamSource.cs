using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>What a stream's query reads: the events of a hub.</summary>
/// <param name="Hub">The hub's name; the query may name the table so, or <see cref="Table"/>.</param>
/// <param name="Columns">The columns of the events.</param>
/// <param name="EventTime">The TIMESTAMP column that says when an event happened; null for the time at which the hub took it.</param>
internal sealed record StreamSource(string Hub, IReadOnlyList<EventColumnSchema> Columns, string? EventTime)
{
    /// <summary>The name of the table of events in every query, beside the hub's own.</summary>
    public const string Table = "events";

    /// <summary>The column whose times make the windows and the watermark, unless the query's window names the enqueued time.</summary>
    public string TimeColumn => EventTime ?? EventBatch.EnqueuedTimeColumn;

    /// <summary>The name of its table in queries.</summary>
    public string Name { get; init; } = Table;

    /// <summary>The stream's columns, the enqueued time and the sequence number.</summary>
    public IReadOnlyList<EventColumnSchema> AllColumns { get; } =
        [.. Columns, new(EventBatch.EnqueuedTimeColumn, EventColumnType.Timestamp), new(EventBatch.SequenceNumberColumn, EventColumnType.BigInt)];

    /// <summary>What the stream's spec adds to the meaning of its query.</summary>
    internal StreamRules Rules { get; init; } = StreamRules.None;

    /// <summary>The table as queries see it.</summary>
    internal TableSchema ToTable() => new(Name, [.. AllColumns.Select(c => c.ToColumn())]);

    /// <summary>The source as a table, with what the planner knows of its events.</summary>
    internal EventTable ToEventTable() => new(ToTable(), Hub, TimeColumn) { Rules = Rules };
}
