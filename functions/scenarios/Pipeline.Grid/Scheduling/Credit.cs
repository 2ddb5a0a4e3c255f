namespace Pipeline.Grid.Scheduling;

/// <summary>
/// Credit for validated work: 200 for a day of computing on one core. All valid results of a unit earn the lower median of their times, so
/// neither a slow machine nor a host that overstates its time raises the credit.
/// </summary>
internal static class Credit
{
    public const double Millionths = 1e6;

    private const double PerSecond = 200.0 / 86_400;

    // A task may be sent and reported on instances whose clocks differ.
    private const double ToleratedSeconds = 1;

    /// <summary>What each valid result of a unit earns, in millionths, given their claims.</summary>
    public static long Grant(IReadOnlyCollection<long> claims) => Math.Max(1, claims.Order().ElementAtOrDefault((claims.Count - 1) / 2));

    /// <summary>The claim of a result, in millionths.</summary>
    /// <param name="cpuSeconds">The time that its host has measured.</param>
    /// <param name="turnaround">The time from sending to reporting, which no computation can exceed.</param>
    public static long Claim(double cpuSeconds, TimeSpan turnaround) =>
        (long)(Math.Min(cpuSeconds, Math.Max(0, turnaround.TotalSeconds) + ToleratedSeconds) * PerSecond * Millionths);
}
