namespace Pipeline.Jobs;

/// <summary>The response to an accepted job (<c>POST /api/jobs</c>, 202). The Durable HTTP API URLs contain a key that grants full access
/// to that API, so they are returned only to operators.</summary>
/// <param name="Id">The job's id.</param>
/// <param name="Kind">The job's kind.</param>
/// <param name="StatusQueryGetUri">The Durable HTTP API URL for the orchestration's status.</param>
/// <param name="SendEventPostUri">The Durable HTTP API URL for raising an event.</param>
/// <param name="TerminatePostUri">The Durable HTTP API URL for terminating the orchestration.</param>
/// <param name="SuspendPostUri">The Durable HTTP API URL for suspending the orchestration.</param>
/// <param name="ResumePostUri">The Durable HTTP API URL for resuming the orchestration.</param>
/// <param name="PurgeHistoryDeleteUri">The Durable HTTP API URL for purging the history.</param>
public sealed record JobAccepted(
    string Id,
    string Kind,
    string? StatusQueryGetUri,
    string? SendEventPostUri,
    string? TerminatePostUri,
    string? SuspendPostUri,
    string? ResumePostUri,
    string? PurgeHistoryDeleteUri);

/// <summary>The response to a cancellation request.</summary>
/// <param name="Id">The job's id.</param>
/// <param name="Status">The status the job is about to have.</param>
public sealed record JobCanceled(string Id, JobStatus Status);
