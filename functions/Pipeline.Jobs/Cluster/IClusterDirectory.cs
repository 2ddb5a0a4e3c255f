namespace Pipeline.Jobs;

/// <summary>What the members of a cluster report. Only a host that is a member registers it.</summary>
internal interface IClusterDirectory
{
    /// <summary>All members.</summary>
    Task<ClusterView> GetAsync(CancellationToken cancellationToken);

    /// <summary>The newest tasks of a job, at most <paramref name="top"/>.</summary>
    Task<MemberTaskList> ListTasksAsync(string jobId, int top, CancellationToken cancellationToken);
}
