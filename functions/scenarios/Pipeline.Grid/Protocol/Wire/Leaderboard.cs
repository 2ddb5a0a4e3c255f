using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.Wire;

/// <summary>The volunteers with the most credit.</summary>
/// <param name="Rows">Ordered by credit, highest first.</param>
internal sealed record Leaderboard(IReadOnlyList<LeaderboardRow> Rows);
