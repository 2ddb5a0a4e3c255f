namespace Pipeline.Jobs;

/// <summary>Knows which tasks wait: the task hub of a single process, or the <see cref="SlotLedger"/> of several instances.</summary>
internal interface ITaskQueue
{
    /// <summary>Returns a job with a note on what it waits for.</summary>
    Task<JobView> ExplainAsync(JobView job, CancellationToken ct);
}
