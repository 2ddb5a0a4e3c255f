namespace Pipeline.Jobs;

/// <summary>A pool of runners.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Labels">The labels that jobs can require.</param>
/// <param name="Region">Where its machines are; null if that was not declared.</param>
/// <param name="Users">Who may run jobs there besides operators.</param>
/// <param name="LeaseSeconds">How long a runner may be silent before its task is offered again.</param>
/// <param name="Waiting">The tasks that wait for a runner. A gang that waits for several counts as one.</param>
/// <param name="Runners">The runners that were seen within the last hour, and have not left.</param>
internal sealed record PoolView(
    string Name, IReadOnlyList<string> Labels, string? Region, IReadOnlyList<string> Users, int LeaseSeconds, int Waiting,
    IReadOnlyList<RunnerView> Runners)
{
    /// <summary>Why the runners that are up cannot take some waiting tasks, even when they are idle.</summary>
    public IReadOnlyList<string> Obstacles { get; init; } = [];
}

/// <summary>A runner, as of its last poll.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Status">Up, or Down if its polls have stopped.</param>
/// <param name="Running">The tasks that it runs.</param>
/// <param name="Slots">The maximum number of tasks that it runs at a time.</param>
/// <param name="Platform">Linux, macOS or Windows.</param>
/// <param name="Version">Its version of Pipeline.</param>
/// <param name="Address">Where the other hosts of a gang reach it; null if they cannot.</param>
/// <param name="SeenAt">The time of its last poll.</param>
internal sealed record RunnerView(
    string Name, MemberStatus Status, int Running, int Slots, string Platform, string Version, string? Address, DateTimeOffset SeenAt)
{
    /// <summary>Its cores.</summary>
    public int Cpus { get; init; }

    /// <summary>Its bytes of memory.</summary>
    public long Memory { get; init; }
}

/// <summary>The definition of a pool. In a change, a missing field keeps its value.</summary>
/// <param name="Labels">The labels that jobs can require.</param>
/// <param name="Region">Where its machines are, such as westeurope. Without it, they get no data that has a policy.</param>
/// <param name="Users">Who may run jobs there besides operators: users, groups, or public for every submitter.</param>
/// <param name="Lease">How long a runner may be silent before its task is offered again, from 5s to 1h. The default is 1m.</param>
internal sealed record PoolRequest(IReadOnlyList<string>? Labels, string? Region, IReadOnlyList<string>? Users, string? Lease);

/// <summary>The token of a pool, which is shown only once.</summary>
/// <param name="Name">The pool.</param>
/// <param name="Token">What its runners are started with.</param>
internal sealed record PoolToken(string Name, string Token);
