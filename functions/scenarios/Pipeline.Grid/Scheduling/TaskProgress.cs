namespace Pipeline.Grid.Scheduling;

/// <summary>The progress of a task on a host.</summary>
/// <param name="ResultId">The task's result.</param>
/// <param name="FractionDone">From 0 to 1.</param>
/// <param name="CpuSeconds">CPU time so far.</param>
public sealed record TaskProgress(string ResultId, double FractionDone, double CpuSeconds);
