namespace Pipeline.Grid.Scheduling;

/// <summary>A host's request for work.</summary>
/// <param name="Seconds">Seconds of work requested, across all its cores.</param>
/// <param name="MaxTasks">Maximum number of tasks.</param>
/// <param name="MemoryBytes">Memory that is free for each task.</param>
/// <param name="DiskBytes">Disk space that is free for all tasks together.</param>
/// <param name="Applications">The applications built into its client.</param>
/// <param name="CachedFiles">SHA-256 of each shared file that it has cached; work that uses them is preferred.</param>
/// <param name="HeldResults">All results that it holds, running or queued; assigned results that are missing here are resent.</param>
/// <param name="WaitSeconds">How long to wait for work to become available; at most 30.</param>
public sealed record WorkRequest(
    double Seconds,
    int MaxTasks,
    long MemoryBytes,
    long DiskBytes,
    IReadOnlyList<ApplicationVersion> Applications,
    IReadOnlyList<string> CachedFiles,
    IReadOnlyList<string> HeldResults,
    double WaitSeconds);
