using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>The members of a cluster.</summary>
/// <param name="Members">The members by name; empty if the app is not a cluster.</param>
/// <param name="Warnings">Conditions that need attention, such as a role that no member has.</param>
internal sealed record ClusterView(IReadOnlyList<ClusterMember> Members, IReadOnlyList<string> Warnings)
{
    /// <summary>The roles that the cluster needs.</summary>
    public IReadOnlyList<ClusterRole> Roles { get; init; } = [];
}

/// <summary>A role that a cluster needs.</summary>
/// <param name="Name">tasks, streams, timers or hubs.</param>
/// <param name="Members">How many members that are up have it; of hubs, whether one hosts them.</param>
/// <param name="Warning">If there is none, what that means and what to do.</param>
internal sealed record ClusterRole(string Name, int Members, string? Warning);

/// <summary>One process of a cluster, as of its last heartbeat.</summary>
/// <param name="Name">The member's name.</param>
/// <param name="Status">Whether it takes work.</param>
/// <param name="Roles">What it may do: api, tasks, streams, timers, hubs.</param>
/// <param name="Leases">What it does for the whole cluster now: timers, hubs.</param>
/// <param name="Version">Its version of Pipeline.</param>
/// <param name="Url">The address of its API.</param>
/// <param name="Slots">The maximum number of tasks that it runs at a time.</param>
/// <param name="StartedAt">When it started.</param>
/// <param name="SeenAt">The time of its last heartbeat.</param>
/// <param name="Tasks">Its running tasks.</param>
internal sealed record ClusterMember(
    string Name,
    MemberStatus Status,
    IReadOnlyList<string> Roles,
    IReadOnlyList<string> Leases,
    string Version,
    string Url,
    int Slots,
    DateTimeOffset StartedAt,
    DateTimeOffset SeenAt,
    IReadOnlyList<MemberTask> Tasks)
{
    /// <summary>The labels that jobs can require; null if it has none.</summary>
    public IReadOnlyList<string>? Labels { get; init; }

    /// <summary>The cores that programs can reserve; null for a member of an earlier version.</summary>
    public int? Cpus { get; init; }

    /// <summary>The bytes of memory that programs can reserve; null for a member of an earlier version.</summary>
    public long? Memory { get; init; }
}

/// <summary>Whether a member takes work.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<MemberStatus>))]
internal enum MemberStatus
{
    /// <summary>It takes work.</summary>
    Up,

    /// <summary>It is stopping, and finishes its running tasks.</summary>
    Draining,

    /// <summary>Its heartbeats have stopped; other members take over its work.</summary>
    Down,
}

/// <summary>The tasks of a job, and the members that ran them.</summary>
/// <param name="Tasks">Running tasks first, then finished ones, newest first; empty if the app is not a cluster.</param>
/// <param name="Truncated">Whether there are more than were requested.</param>
internal sealed record MemberTaskList(IReadOnlyList<MemberTask> Tasks, bool Truncated);

/// <summary>One attempt of a task.</summary>
/// <param name="Job">The job's id; null for a task that belongs to none, such as compaction.</param>
/// <param name="Activity">The activity function.</param>
/// <param name="Number">The task's sequence number in its orchestration.</param>
/// <param name="Member">The member that ran it.</param>
/// <param name="Status">Whether it runs, or how it ended.</param>
/// <param name="StartedAt">When it started.</param>
/// <param name="Milliseconds">Its duration; null while it runs.</param>
internal sealed record MemberTask(
    string? Job, string Activity, int Number, string Member, MemberTaskStatus Status, DateTimeOffset StartedAt, long? Milliseconds = null);

/// <summary>Whether an attempt of a task runs, or how it ended.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<MemberTaskStatus>))]
internal enum MemberTaskStatus
{
    /// <summary>It is running.</summary>
    Running,

    /// <summary>It returned a result.</summary>
    Completed,

    /// <summary>It threw an exception.</summary>
    Failed,

    /// <summary>Its member stopped, and returned it to the queue.</summary>
    Interrupted,
}
