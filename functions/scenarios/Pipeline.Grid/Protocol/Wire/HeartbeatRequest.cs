using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.Wire;

/// <summary>A host's progress report.</summary>
/// <param name="Tasks">All tasks that the host holds.</param>
internal sealed record HeartbeatRequest(IReadOnlyList<TaskProgress> Tasks);
