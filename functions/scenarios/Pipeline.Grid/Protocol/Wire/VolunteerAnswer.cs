namespace Pipeline.Grid.Wire;

/// <summary>A volunteer's account.</summary>
/// <param name="VolunteerId">The volunteer id.</param>
/// <param name="Token">Used to register hosts. It is shown only once: the app stores only its hash.</param>
public sealed record VolunteerAnswer(string VolunteerId, string Token);
