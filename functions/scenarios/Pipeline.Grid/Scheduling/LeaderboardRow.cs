namespace Pipeline.Grid.Scheduling;

/// <summary>A volunteer's entry in the leaderboard.</summary>
/// <param name="Rank">The rank, from 1.</param>
/// <param name="VolunteerId">The volunteer.</param>
/// <param name="Name">The volunteer's display name; the scheduler only knows the id.</param>
/// <param name="Credit">Credit granted for validated work.</param>
/// <param name="ValidResults">Valid results.</param>
/// <param name="Hosts">Hosts.</param>
public sealed record LeaderboardRow(int Rank, string VolunteerId, string Name, double Credit, long ValidResults, int Hosts);
