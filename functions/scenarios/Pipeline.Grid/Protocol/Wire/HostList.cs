using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.Wire;

/// <summary>Hosts, for administration.</summary>
/// <param name="Hosts">Ordered by credit, highest first.</param>
internal sealed record HostList(IReadOnlyList<HostStatistics> Hosts);
