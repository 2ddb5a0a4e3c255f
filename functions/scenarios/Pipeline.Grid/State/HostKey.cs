namespace Pipeline.Grid.Scheduling;

/// <summary>Identifies a volunteer's host.</summary>
/// <param name="VolunteerId">The volunteer.</param>
/// <param name="HostId">The host; unique across all volunteers.</param>
public sealed record HostKey(string VolunteerId, string HostId);
