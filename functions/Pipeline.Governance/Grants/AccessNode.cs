using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>An edge of the lineage: something that data was read from.</summary>
/// <param name="Subject">Its name when it was read.</param>
/// <param name="TableId">The table that had the name; null if that is unknown.</param>
/// <param name="Since">Without an id, all that has had the name since this time is meant.</param>
/// <param name="ReadBy">The user who read it with the rights of a view's owner; null if no such rights were needed.</param>
internal sealed record SourceRef(string Subject, string? TableId = null, DateTimeOffset Since = default, string? ReadBy = null)
{
    /// <summary>Only what has the name now.</summary>
    public static SourceRef Current(string subject) => new(subject, Since: DateTimeOffset.MaxValue);

    public static SourceRef Of(DataSource source) => new(source.Name, source.Id, ReadBy: source.ReadBy);
}

/// <summary>A node of the lineage, with all that decides who may read it.</summary>
/// <param name="Subject">The name that its grants are on.</param>
internal sealed record AccessNode(string Subject)
{
    public IReadOnlyList<SourceRef> Sources { get; init; } = [];

    /// <summary>The datasets that a table's commits name as direct or indirect sources. Reading them at once saves round trips.</summary>
    public IReadOnlyList<string> Ancestors { get; init; } = [];

    /// <summary>The user who created it; null if that is unknown.</summary>
    public Identity? Creator { get; init; }

    /// <summary>The schema whose grants apply to it; null for none.</summary>
    public AccessNode? Schema { get; init; }

    public string? TableId { get; init; }

    public bool IsPlainView { get; init; }

    public bool IsMissing { get; init; }

    /// <summary>Whether only its creator may read it. What they derive from it does not inherit that.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>Whether its sources cannot be read, so that any could be closed.</summary>
    public bool HasUnknownSources { get; init; }
}
