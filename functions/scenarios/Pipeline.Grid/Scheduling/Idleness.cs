namespace Pipeline.Grid.Scheduling;

/// <summary>Why a host has got no work.</summary>
/// <param name="MayGetWork">Whether a job is open that may soon have work for the host.</param>
/// <param name="Notice">What its volunteer should know; null for nothing.</param>
internal sealed record Idleness(bool MayGetWork, string? Notice = null);
