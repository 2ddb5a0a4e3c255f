namespace Pipeline.Jobs;

/// <summary>What became of a job in the request that submitted it.</summary>
/// <param name="State">Its last state, with the error if it has failed; null if the orchestration is to run it.</param>
/// <param name="Output">Its output, if it has completed.</param>
public sealed record InlineOutcome(JobState? State, JobOutput? Output);
