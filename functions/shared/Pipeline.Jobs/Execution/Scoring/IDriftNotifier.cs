namespace Pipeline.Jobs;

/// <summary>Reports to the app's webhook that the rows of a job differ from its model's training rows.</summary>
internal interface IDriftNotifier
{
    /// <summary>Whether the app has a webhook.</summary>
    bool IsConfigured { get; }

    /// <summary>Stores the notification for delivery. Repeated for a run, it has the same idempotency key.</summary>
    Task EnqueueAsync(JobRun run, string model, string message, CancellationToken ct);
}
