namespace Pipeline.Storage;

/// <summary>Compares who can read what before and after a change. This base class is for changes that no grant concerns.</summary>
internal class AccessReview
{
    public static AccessReview None { get; } = new();

    /// <summary>Once the change has committed, the notices that name who has gained or lost access. An outage is one of them.</summary>
    public virtual Task<IReadOnlyList<string>> EndAsync(CancellationToken ct) => Task.FromResult<IReadOnlyList<string>>([]);
}
