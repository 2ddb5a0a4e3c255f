namespace Pipeline.Grid.Units;

/// <summary>A journal's sole right to send the results of a unit. It lasts until the journal releases it or is closed.</summary>
internal sealed record UnitLease(string Journal, DateTimeOffset Since);
