using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A statement about grants that waits for a COMMIT.</summary>
/// <param name="Job">The job that has staged it.</param>
/// <param name="Statement">The statement.</param>
/// <param name="User">Who has run it; null for the app.</param>
/// <param name="Position">How many commits the transaction had staged before it.</param>
internal sealed record StagedGrant(string Job, AccessStatement Statement, Identity? User, int Position)
{
    /// <summary>The id of its table, if the transaction had not changed that; otherwise null.</summary>
    public string? TableId { get; init; }
}
