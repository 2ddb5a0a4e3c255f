using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.State;

/// <summary>A live job.</summary>
internal sealed record JobRow(JobSetup Setup, long Order)
{
    public IReadOnlyList<SharedFile> Files { get; init; } = [];

    /// <summary>The next page of units that is to be registered.</summary>
    public int NextPage { get; init; }

    /// <summary>Counts of the units that are no longer kept.</summary>
    public Tally Retired { get; init; } = Tally.None;

    /// <summary>Successful results so far.</summary>
    public long Reported { get; init; }

    /// <summary>The sum of their times from sending to reporting.</summary>
    public double TurnaroundSeconds { get; init; }

    /// <summary>When its last part was written.</summary>
    public DateTimeOffset AssimilatedAt { get; init; }
}
