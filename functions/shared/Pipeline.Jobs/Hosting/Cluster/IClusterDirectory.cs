namespace Pipeline.Jobs;

/// <summary>What the members of a cluster report. Only a host that is a member registers it.</summary>
internal interface IClusterDirectory
{
    /// <summary>All members.</summary>
    Task<ClusterView> GetAsync(CancellationToken cancellationToken);

    /// <summary>The newest tasks of a job, at most <paramref name="top"/>.</summary>
    Task<MemberTaskList> ListTasksAsync(string jobId, int top, CancellationToken cancellationToken);

    /// <summary>Has a member start empty event hubs in place of lost ones, and waits until it hosts them.</summary>
    /// <exception cref="ConflictException">Another member hosts them, or this one cannot.</exception>
    Task MoveHubsAsync(string member, CancellationToken cancellationToken);
}
