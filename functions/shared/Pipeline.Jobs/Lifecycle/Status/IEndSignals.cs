namespace Pipeline.Jobs;

/// <summary>Reports without a poll when an orchestration on a shared task hub ends.</summary>
internal interface IEndSignals
{
    /// <summary>Completes when an instance may have ended after this call; null while such signals do not arrive.</summary>
    Task? NextEndAsync(string instanceId);
}
