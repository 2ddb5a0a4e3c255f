namespace Pipeline.Jobs;

/// <summary>
/// The exponential backoff of a function with an event hub trigger. The worker SDK's generator omits functions that have its own retry
/// attribute unless the Event Hubs extension is 5.5.0 or newer, so the app adds this policy to the worker's metadata itself.
/// </summary>
/// <param name="maxRetryCount">The maximum number of retries; -1 for unlimited.</param>
/// <param name="minimumSeconds">The delay before the first retry.</param>
/// <param name="maximumSeconds">The maximum delay.</param>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class HubRetryAttribute(int maxRetryCount, double minimumSeconds, double maximumSeconds) : Attribute
{
    /// <summary>The maximum number of retries; -1 for unlimited.</summary>
    public int MaxRetryCount => maxRetryCount;

    /// <summary>The delay before the first retry.</summary>
    public TimeSpan MinimumInterval => TimeSpan.FromSeconds(minimumSeconds);

    /// <summary>The maximum delay.</summary>
    public TimeSpan MaximumInterval => TimeSpan.FromSeconds(maximumSeconds);
}
