namespace Pipeline.Storage;

/// <summary>What a table's history shows of a person. It is read before the erasure destroys that history.</summary>
internal sealed record SubjectTrace
{
    /// <summary>The number of matching rows in files that have left the table.</summary>
    public long EarlierRows { get; init; }

    /// <summary>Whether the table may have had matching rows in versions that can no longer be searched.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>Whether rows were updated or columns removed, which may have separated a row from its identifier.</summary>
    public bool HasUpdates { get; init; }

    /// <summary>The columns of the request that the table had, but no longer has.</summary>
    public IReadOnlyList<string> LostColumns { get; init; } = [];
}
