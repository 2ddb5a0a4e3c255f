namespace Pipeline.Streams;

/// <summary>How events are written: JSON, or CSV where <paramref name="Delimiter"/> is given.</summary>
/// <param name="Delimiter">What separates the values of a CSV event; null for JSON.</param>
/// <param name="Header">Whether each CSV event begins with a line of names.</param>
internal sealed record StreamFormat(char? Delimiter, bool Header)
{
    /// <summary>JSON: one object an event.</summary>
    public static StreamFormat Json { get; } = new(null, false);

    /// <summary>Whether events are CSV.</summary>
    public bool IsCsv => Delimiter is not null;

    /// <summary>What makes records of the rows that each event has changed; null where an event is a record itself.</summary>
    internal RowChanges? Rows { get; init; }

    /// <summary>Whether events are Debezium's change events, and columns are those of the changed row.</summary>
    internal bool IsDebezium { get; init; }

    /// <summary>A format by its name in a spec.</summary>
    internal static StreamFormat Named(string name) => name switch
    {
        "csv" => new(',', false),
        "debezium" => Json with { IsDebezium = true },
        _ => Json,
    };
}
