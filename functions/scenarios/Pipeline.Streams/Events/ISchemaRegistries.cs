namespace Pipeline.Streams;

/// <summary>Reads events whose schemas are in a registry.</summary>
internal interface ISchemaRegistries
{
    /// <summary>Why the settings have no usable registry of a name; null where they do.</summary>
    string? FaultOf(string connection);

    /// <summary>The columns that follow from a subject's schema, with their paths as names, and the schema's version.</summary>
    /// <exception cref="FormatException">There is no such schema, or it describes no records.</exception>
    /// <exception cref="EventHubException">The registry cannot be reached.</exception>
    Task<(int Version, IReadOnlyList<StreamColumn> Columns)> ColumnsAsync(RegistrySpec registry, CancellationToken cancellationToken);

    /// <summary>
    /// The events with JSON bodies. Those without the registry's framing are unchanged, and those that cannot be decoded carry an
    /// <see cref="UndecodedEvent"/>.
    /// </summary>
    /// <exception cref="EventHubException">The registry cannot be reached; the events must be read again.</exception>
    ValueTask<IReadOnlyList<StreamEvent>> DecodeAsync(
        RegistrySpec registry, IReadOnlyList<StreamEvent> events, CancellationToken cancellationToken);
}

/// <summary>Where the schemas of a source are.</summary>
/// <param name="Connection">The name of the registry in the app's settings.</param>
/// <param name="Subject">The subject of the reader's schema.</param>
/// <param name="Version">The version of the reader's schema; null where each event is read by its writer's schema alone.</param>
/// <param name="Message">The Protobuf message that gives the columns; null for the first.</param>
internal sealed record RegistrySpec(string Connection, string Subject, int? Version, string? Message)
{
    /// <summary>The fields that the source's columns read; null if that is not known.</summary>
    public ColumnTree? Columns { get; init; }
}

/// <summary>The fields of an event, or of a record in it, that columns read.</summary>
internal sealed class ColumnTree
{
    /// <summary>Whether a string column holds this value whole.</summary>
    public bool IsString { get; private set; }

    public Dictionary<string, ColumnTree> Fields { get; } = new(StringComparer.OrdinalIgnoreCase);

    public static ColumnTree Of(IEnumerable<StreamColumn> columns, bool isDebezium)
    {
        var row = new ColumnTree();
        foreach (var column in columns)
        {
            var leaf = column.Path.Aggregate(row, (node, name) => node.Fields.GetValueOrDefault(name) ?? (node.Fields[name] = new()));
            leaf.IsString |= column.Type == "VARCHAR";
        }

        return isDebezium ? new() { Fields = { [RowChanges.Before] = row, [RowChanges.After] = row } } : row;
    }
}

/// <summary>The carrier of an event whose body could not be converted to JSON.</summary>
/// <param name="Reason">Why, for its dead letter; without values of the event.</param>
internal sealed record UndecodedEvent(string Reason);
