using Pipeline.Jobs;

namespace Pipeline.Batch;

/// <summary>What the orchestration needs to know of the partitions that a stage reads.</summary>
/// <param name="Tasks">How many tasks share them out.</param>
/// <param name="Error">Why they cannot, where trying again does not help.</param>
public sealed record StageLayout(int Tasks, JobError? Error = null);
