using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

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

    /// <summary>The stored lineage of a table, which <see cref="Sources"/> was read from.</summary>
    public string? Lineage { get; init; }

    /// <summary>The definition of a plain view.</summary>
    public ViewDefinition? View { get; init; }

    /// <summary>What everybody may do with it while it is open.</summary>
    public Privilege OpenPrivilege { get; init; } = Privilege.Modify;

    /// <summary>For a table, the time of its latest version.</summary>
    public DateTimeOffset CommittedAt { get; init; }

    /// <summary>The direct and indirect sources of a table or an export, which tell how old its rows of each are.</summary>
    public IReadOnlyList<DataSource> Copied { get; init; } = [];

    /// <summary>The subject by which its readers list it. It may have been renamed since.</summary>
    public string? ListedAs { get; init; }

    /// <summary>If it stands for an earlier version, the end of that version.</summary>
    public Succession? Succession { get; init; }

    /// <summary>The subject under which its rows were read, if it has been swapped out of that; otherwise null.</summary>
    public string? FormerSubject { get; init; }

    public bool IsPlainView { get; init; }

    public bool IsMissing { get; init; }

    /// <summary>Whether only its creator may read it. What they derive from it does not inherit that.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>Whether its sources cannot be read, so that any could be closed.</summary>
    public bool HasUnknownSources { get; init; }
}
