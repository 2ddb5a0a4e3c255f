namespace Pipeline.Jobs;

/// <summary>Which runners a job's tasks are offered to. Histories store the numbers.</summary>
internal enum RunnerSite
{
    /// <summary>None: the tasks are activities in the task hub.</summary>
    None = 0,

    /// <summary>The runners of pools.</summary>
    Pools = 1,

    /// <summary>The members of the cluster, each a runner in its own process.</summary>
    Members = 2,
}
