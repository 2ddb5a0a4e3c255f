namespace Pipeline;

/// <summary>Whose share of the slots a task counts for.</summary>
/// <param name="Job">The job's id.</param>
/// <param name="Owner">The user; empty for all jobs without one.</param>
/// <param name="Priority">The job's priority.</param>
internal sealed record JobShare(string Job, string Owner, int Priority)
{
    public const int MaxPriority = 100;

    /// <summary>All work that belongs to no job, such as compaction.</summary>
    public static JobShare None { get; } = new("", "", 0);

    /// <summary>Ten points of priority double a job's part of its owner's share.</summary>
    public double Weight() => Math.Pow(2, Math.Clamp(Priority, -MaxPriority, MaxPriority) / 10.0);
}
