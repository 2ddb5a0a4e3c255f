using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.Wire;

/// <summary>Registers a host or updates its details.</summary>
/// <param name="Facts">Its self-reported details.</param>
internal sealed record HostRequest(HostFacts Facts);
