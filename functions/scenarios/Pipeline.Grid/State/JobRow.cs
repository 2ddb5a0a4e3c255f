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

    /// <summary>When its last result was reported.</summary>
    public DateTimeOffset ReportedAt { get; init; }

    /// <summary>When its last unit was validated.</summary>
    public DateTimeOffset JudgedAt { get; init; }

    /// <summary>During its trial, the number of the first unit that is held back; null afterwards.</summary>
    public int? ReleasedUnits { get; init; }

    /// <summary>Why a result has last failed, in its host's words.</summary>
    public string? LastError { get; init; }

    public JobAudit Audit { get => field ?? JobAudit.None; init; }

    public bool IsReleased(int unit) => ReleasedUnits is not { } count || unit < count;
}
