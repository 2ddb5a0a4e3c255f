using Microsoft.Extensions.Configuration;

namespace Pipeline.Jobs;

/// <summary>What the app must know of Azure's Flex Consumption plan.</summary>
internal static class FlexPlan
{
    /// <summary>
    /// How long an instance may finish its activities after scale-in. The scaler takes a queue whose messages are all being processed for
    /// empty, so that starts as soon as a job's last task has.
    /// </summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromHours(1);

    /// <summary>Whether the app runs on Azure.</summary>
    public static bool IsInUse(IConfiguration configuration) => !string.IsNullOrEmpty(configuration["WEBSITE_SITE_NAME"]);

    /// <summary>The note of a plan whose tasks may run for this long; null if they end within the grace period.</summary>
    /// <param name="timeout">The timeout of a task.</param>
    /// <param name="remedy">How to get shorter tasks.</param>
    public static string? NoteOnTimeout(TimeSpan timeout, string remedy) => timeout <= GracePeriod ? null
        : $"Warning: a task may run for {Duration.Format(timeout)}, but Azure stops an instance an hour after scale-in, and each retry "
            + $"starts over. {remedy}, or keep an instance for each task that runs at a time, as in "
            + "'azd env set PIPELINE_ALWAYS_READY durable=4'.";
}
