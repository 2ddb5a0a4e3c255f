namespace Pipeline.Grid.Scheduling;

/// <summary>Statistics for one grid job, or for all open jobs together.</summary>
/// <param name="Jobs">Number of jobs covered.</param>
/// <param name="Units">Work units.</param>
/// <param name="UnitsDone">Work units with a canonical result.</param>
/// <param name="UnitsAssimilated">Work units assimilated into the job's result.</param>
/// <param name="UnitsFailed">Failed work units.</param>
/// <param name="Unsent">Results waiting for a host.</param>
/// <param name="InProgress">Results in progress on hosts.</param>
/// <param name="Valid">Valid results.</param>
/// <param name="Invalid">Invalid results.</param>
/// <param name="Inconclusive">Results that were compared without reaching a quorum, including those still pending.</param>
/// <param name="TooLate">Results that arrived when they were no longer needed.</param>
/// <param name="Errors">Results that failed.</param>
/// <param name="NoReply">Results whose deadline passed.</param>
/// <param name="Abandoned">Results abandoned by the server or the host.</param>
/// <param name="Hosts">Registered hosts.</param>
/// <param name="HostsActive">Hosts seen within the last day.</param>
/// <param name="Volunteers">Volunteers with a host.</param>
/// <param name="Credit">Credit granted.</param>
/// <param name="Versions">By application version.</param>
public sealed record GridStatistics(
    int Jobs,
    long Units,
    long UnitsDone,
    long UnitsAssimilated,
    long UnitsFailed,
    long Unsent,
    long InProgress,
    long Valid,
    long Invalid,
    long Inconclusive,
    long TooLate,
    long Errors,
    long NoReply,
    long Abandoned,
    int Hosts,
    int HostsActive,
    int Volunteers,
    double Credit,
    IReadOnlyList<VersionStatistics> Versions)
{
    /// <summary>Results beyond one per canonical result: the overhead of replication, errors and timeouts.</summary>
    public long Wasted => Valid + Invalid + Inconclusive + TooLate + Errors + NoReply + Abandoned - UnitsDone;
}
