namespace Pipeline.Grid.Wire;

/// <summary>Registers a volunteer: the body of <c>POST /api/grid/volunteers</c>.</summary>
/// <param name="Name">The name shown in the leaderboard: 1 to 50 characters.</param>
public sealed record VolunteerRequest(string Name);
