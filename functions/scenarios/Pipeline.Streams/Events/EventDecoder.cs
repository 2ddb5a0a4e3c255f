using System.Text;

namespace Pipeline.Streams;

/// <summary>Reads events into a batch's columns. One serves one partition; it is not safe for use by two threads at a time.</summary>
internal abstract class EventDecoder
{
    private readonly int _timeColumn;
    private readonly int _columnCount;

    /// <summary>Makes the part that all formats share.</summary>
    protected EventDecoder(IReadOnlyList<EventColumnSchema> schema, int timeColumn)
    {
        Schema = schema;
        _timeColumn = timeColumn;
        _columnCount = schema.Count;
    }

    /// <summary>The columns, in the batch's order.</summary>
    protected IReadOnlyList<EventColumnSchema> Schema { get; }

    /// <summary>The time of the event that was read last, in microseconds since 1970; null where it has none or the stream has no column for it.</summary>
    public long? EventTime { get; private set; }

    /// <summary>The unit of the events' times; null where they are texts.</summary>
    public EpochUnit? Unit { get; private set; }

    /// <summary>What keeps each column of Unix times to one unit; null where events are decoded again, or only shown.</summary>
    public EpochUnits? Units { get; set; }

    /// <summary>Makes the decoder of a stream's format.</summary>
    /// <param name="spec">The stream.</param>
    /// <param name="timeColumn">The column whose values are the events' times; null for none.</param>
    public static EventDecoder Create(StreamSpec spec, string? timeColumn)
    {
        var schema = ColumnsOf(spec);
        var time = timeColumn is null ? -1 : schema.FindIndex(c => c.Name.Equals(timeColumn, StringComparison.OrdinalIgnoreCase));
        var paths = spec.Columns.Select(c => c.Path).ToList();
        return spec.Format.Delimiter is { } delimiter
            ? new CsvEventDecoder(schema, time, [.. paths.Select(p => p[0])], (byte)delimiter, spec.Format.Header)
            : new JsonEventDecoder(schema, time, paths);
    }

    /// <summary>The columns that a query sees: those of the events' bodies, their properties, and the time where an expression gives it.</summary>
    public static List<EventColumnSchema> SchemaOf(StreamSpec spec) =>
    [
        .. ColumnsOf(spec),
        .. EventProperties.SchemaOf(spec),
        .. spec.TimeExpression is null ? Array.Empty<EventColumnSchema>() : [new EventColumnSchema(EventTimes.Column, EventColumnType.Timestamp)],
    ];

    /// <summary>The columns of the bodies of a stream's events.</summary>
    public static List<EventColumnSchema> ColumnsOf(StreamSpec spec) => [.. spec.Columns.Select(c => EventColumnSchema.Read(c.Name, c.Type)!)];

    /// <summary>Appends one event's values to every column of a batch. The caller then adds the event, or discards it.</summary>
    /// <returns>Null, or why the event cannot be read; then columns may hold parts of it.</returns>
    public string? Decode(ReadOnlySpan<byte> body, EventBatch batch)
    {
        EventTime = null;
        if (body.StartsWith(Encoding.UTF8.Preamble))
            body = body[Encoding.UTF8.Preamble.Length..];
        var fault = Read(body, batch);
        if ((Units?.End(fault) ?? fault) is { } reason)
            return reason;
        // By index: an enumerator would be made for each event.
        for (var i = 0; i < _columnCount; i++)
        {
            if (batch.Column(i).Count == batch.Count)
                batch.Column(i).AppendNull();
        }
        return null;
    }

    /// <summary>Appends the values that the event has.</summary>
    protected abstract string? Read(ReadOnlySpan<byte> body, EventBatch batch);

    /// <summary>Forgets the values that were appended for the current event.</summary>
    protected void Restart(EventBatch batch)
    {
        EventTime = null;
        batch.Discard();
    }

    /// <summary>Reads a time as a text, which may hold a number.</summary>
    protected static bool TryTime(ReadOnlySpan<byte> text, out long micros, out EpochUnit? unit)
    {
        unit = null;
        if (EventValues.TryTimestamp(text, out micros))
            return true;
        if (!EpochTime.TryReadText(text, out micros, out var known))
            return TimeTexts.TryRead(text, out micros);
        unit = known;
        return true;
    }

    /// <summary>Appends a time, unless it has another unit than its column. Zero is the same in all units.</summary>
    protected bool TryAppendTime(EventColumn values, int column, long micros, EpochUnit? unit)
    {
        if (unit is { } own && micros != 0 && Units?.Fits(column, own) == false)
            return false;
        values.Append(micros);
        if (column == _timeColumn)
            (EventTime, Unit) = (micros, unit);
        return true;
    }

    /// <summary>Why a value does not fit, in words that may go into a log.</summary>
    protected static string WrongType(EventColumnSchema column, string what) => $"the value of '{column.Name}' is {what}, not {column.SqlType}"
        + (column.Type == EventColumnType.Timestamp ? ". For other time formats, make the column VARCHAR and set a format in eventTime" : "");

    /// <summary>A value as a message may show it.</summary>
    protected static string Show(ReadOnlySpan<byte> value)
    {
        var text = Encoding.UTF8.GetString(value[..Math.Min(value.Length, 40)]);
        return string.Concat(text.Select(c => char.IsControl(c) ? '\uFFFD' : c)) + (value.Length > 40 ? "…" : "");
    }
}
