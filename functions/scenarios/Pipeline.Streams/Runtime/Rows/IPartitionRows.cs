namespace Pipeline.Streams;

/// <summary>The engine of a partition, and the rows in it that its commits store.</summary>
internal interface IPartitionRows : IDisposable
{
    /// <summary>The engine.</summary>
    StreamTask Task { get; }

    /// <summary>Whether there is an engine now. Without one, there are no rows.</summary>
    bool HasTask { get; }

    /// <summary>Whether a compaction has ended, so that a commit can adopt it.</summary>
    bool HasCompacted { get; }

    /// <summary>Ends with the compaction that is running, if any.</summary>
    Task Compaction => System.Threading.Tasks.Task.CompletedTask;

    /// <summary>Loads the rows of a commit.</summary>
    Task RestoreAsync(PartitionState state, CancellationToken ct);

    /// <summary>Makes sure that there is an engine for some events.</summary>
    Task ReserveAsync(int events, CancellationToken ct);

    /// <summary>Keeps the engine within its share of the instance's memory.</summary>
    void LimitMemory();

    /// <summary>Writes the rows of the next commit, and returns it with their files, their position and their size.</summary>
    Task<PartitionState> WriteAsync(PartitionState last, PartitionState next, CancellationToken ct);

    /// <summary>Notes that a state was committed.</summary>
    void Committed(PartitionState state);
}
