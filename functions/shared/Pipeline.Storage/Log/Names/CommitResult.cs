namespace Pipeline.Storage;

/// <summary>The outcome of one attempt to add a version to a log.</summary>
internal abstract record CommitResult
{
    /// <summary>Another writer has changed the log since the attempt read it. Nothing was written, and the writer may try again.</summary>
    public static CommitResult Conflict { get; } = new Conflicted();

    /// <summary>The log has the version, or the transaction has staged it.</summary>
    internal sealed record Committed(DeltaSnapshot Version) : CommitResult;

    /// <inheritdoc cref="Conflict"/>
    internal sealed record Conflicted : CommitResult;
}
