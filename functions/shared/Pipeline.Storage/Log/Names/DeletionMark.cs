using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// The table properties of a version that says that its name has no table. A reservation is stored as such a mark too, so whatever a dead
/// transaction leaves is removed like any deletion.
/// </summary>
/// <param name="Scope">What the deletion removes.</param>
internal sealed record DeletionMark(DeletionScope Scope)
{
    /// <summary>The property with the scope, and the table feature that keeps other engines from reading or writing after a mark.</summary>
    public const string Feature = "pipeline.deleted";

    private const string RemovesLogProperty = "pipeline.removesLog";
    private const string StatementProperty = "pipeline.droppedBy";
    private const string HolderProperty = "pipeline.reservedBy";
    private const string ViewProperty = "pipeline.stagedView";

    /// <summary>Whether the log itself is removed at the end.</summary>
    public bool RemovesLog { get; init; }

    /// <summary>The DROP, by which a repeated attempt tells its own deletion from another statement's; null for other causes.</summary>
    public string? Statement { get; init; }

    /// <summary>The transaction that has reserved the name; null for a deletion.</summary>
    public string? Holder { get; init; }

    /// <summary>In a staged commit, the definition of the view that gets the name, as JSON; otherwise null.</summary>
    public string? View { get; init; }

    /// <summary>Whether only the log is left.</summary>
    public bool IsLast => Scope == DeletionScope.Entries;

    /// <summary>Null for the metadata of a table.</summary>
    public static DeletionMark? Of(DeltaMetadata? metadata)
    {
        if (metadata?.Configuration is not { } properties || !properties.TryGetValue(Feature, out var value)) return null;
        return new DeletionMark(Enum.TryParse<DeletionScope>(value, out var scope) ? scope : DeletionScope.Folder)
        {
            RemovesLog = properties.ContainsKey(RemovesLogProperty),
            Statement = properties.GetValueOrDefault(StatementProperty),
            Holder = properties.GetValueOrDefault(HolderProperty) is { } id && TransactionId.IsValid(id) ? id : null,
            View = properties.GetValueOrDefault(ViewProperty),
        };
    }

    /// <summary>The mark that follows a version, or that begins a log.</summary>
    public static DeletionMark After(DeltaSnapshot? before, DeletionScope scope, string? statement = null) => new(scope)
    {
        RemovesLog = before is not null && RemovesLogOf(before),
        Statement = statement ?? Of(before?.Metadata)?.Statement,
    };

    /// <summary>
    /// Whether a deletion removes a table's log too. Another program must be able to create its table again, and temporary and dropped
    /// tables have names that nobody else writes to.
    /// </summary>
    public static bool RemovesLogOf(DeltaSnapshot table) => SchemaNames.IsTemporary(table.Dataset) || DroppedNames.Contains(table.Dataset)
        || (Of(table.Metadata)?.RemovesLog ?? !table.IsOfPipeline);

    public Dictionary<string, string?> ToProperties()
    {
        var properties = new Dictionary<string, string?> { [Feature] = Scope == DeletionScope.Folder ? "true" : Scope.ToString() };
        if (RemovesLog) properties[RemovesLogProperty] = "true";
        if (Statement is not null) properties[StatementProperty] = Statement;
        if (Holder is not null) properties[HolderProperty] = Holder;
        if (View is not null) properties[ViewProperty] = View;
        return properties;
    }

    /// <summary>The actions of the mark's commit. Each mark has a table id of its own.</summary>
    public IReadOnlyList<DeltaAction> ToActions() =>
    [
        new() { Protocol = DeltaProtocol.Requiring(Feature) },
        new() { MetaData = new() { Id = Guid.NewGuid().ToString(), SchemaString = DeltaSchema.Write([]), Configuration = ToProperties() } },
    ];
}
