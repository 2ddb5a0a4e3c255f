namespace Pipeline.Grid.Scheduling;

/// <summary>A host's statistics for one version of an application.</summary>
/// <param name="Application">The application version.</param>
/// <param name="ConsecutiveValid">The current number of consecutive valid results.</param>
/// <param name="Reliable">Whether its results are accepted without a quorum, except for spot checks.</param>
/// <param name="DailyQuota">Maximum number of tasks per day.</param>
/// <param name="SentToday">Tasks sent to it today (UTC).</param>
/// <param name="MeanTurnaround">Mean time from dispatch to report; null before the first report.</param>
public sealed record HostVersionStatistics(
    ApplicationVersion Application, int ConsecutiveValid, bool Reliable, int DailyQuota, int SentToday, TimeSpan? MeanTurnaround);
