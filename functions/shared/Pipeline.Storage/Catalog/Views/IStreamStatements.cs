using System.Text.Json.Serialization;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A source, a sink or a view over a source, under its name.</summary>
internal sealed record NamedStreamPart(string Name, ViewDefinition Definition)
{
    /// <summary>The live views that its query was cut into, inputs first; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<NamedStreamPart>? Steps { get; init; }

    /// <summary>The new columns of the views whose types it widens; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, IReadOnlyList<ColumnSchema>>? Widened { get; init; }
}

/// <summary>What a statement will do to streams.</summary>
/// <param name="Part">What it stores, with its columns.</param>
/// <param name="Notes">The specs that it lowers to, and their plans.</param>
/// <param name="Notices">What its user should know.</param>
internal sealed record PlannedStreams(NamedStreamPart Part, IReadOnlyList<string> Notes, IReadOnlyList<string> Notices)
{
    /// <summary>Whether the statement waits for the view's rows, as it would for those of a view over tables.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsRows { get; init; }
}

/// <summary>Lets SQL statements define streams. Each call may run twice.</summary>
internal interface IStreamStatements
{
    /// <summary>Checks a definition, and each stream that it would change. It changes nothing.</summary>
    Task<PlannedStreams> PlanAsync(NamedStreamPart part, CancellationToken ct);

    /// <summary>Stores a planned definition, and applies the streams that depend on it.</summary>
    Task CreateAsync(NamedStreamPart part, CancellationToken ct);

    /// <summary>Waits until a view, or with null each view and sink, has the events sent so far. No window closes early.</summary>
    /// <returns>A sentence for each that cannot get them.</returns>
    /// <exception cref="StorageException">A result lacks events that its stream has read.</exception>
    Task<IReadOnlyList<string>> FlushAsync(string? view, CancellationToken ct);

    /// <summary>Deletes the streams of what is about to be dropped, and takes its sinks out of other streams.</summary>
    Task BeforeDropAsync(IReadOnlyList<NamedStreamPart> parts, CancellationToken ct);
}
