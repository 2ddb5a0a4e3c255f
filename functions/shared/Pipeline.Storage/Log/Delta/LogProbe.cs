namespace Pipeline.Storage;

/// <summary>A cached version of a table, whose commit is still in the log.</summary>
/// <param name="Snapshot">The version.</param>
/// <param name="ETag">That of its commit.</param>
/// <param name="Next">The commit after it; null if it is the latest.</param>
internal sealed record LogProbe(DeltaSnapshot Snapshot, string ETag, ObjectInfo? Next)
{
    /// <summary>Identifies the latest version; null if that is not the cached one, or may not be.</summary>
    public string? Version => Next is null && Snapshot.State is NameState.Live ? $"{Snapshot.Version}/{ETag}" : null;
}
