namespace Pipeline.Storage;

/// <summary>Records that a job's write has taken effect, so that a later error is not reported as its failure.</summary>
internal sealed class CommitTracker
{
    private static readonly AsyncLocal<CommitTracker?> s_current = new();

    public bool HasCommitted { get; private set; }

    /// <summary>Starts tracking, to the end of the asynchronous method that calls this.</summary>
    public static CommitTracker Start() => s_current.Value = new CommitTracker();

    /// <summary>Call it once readers see the whole write, also if an earlier attempt has made it.</summary>
    public static void MarkCommitted() => s_current.Value?.HasCommitted = true;
}
