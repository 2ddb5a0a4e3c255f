namespace Pipeline;

/// <summary>Waits for a task for a limited time.</summary>
internal static class TaskWaiting
{
    /// <summary>Whether the task ends in time, with any outcome. It throws nothing, and leaves no timer running.</summary>
    public static async Task<bool> CompletesWithinAsync(this Task task, TimeSpan timeout, TimeProvider time)
    {
        await task.WaitAsync(timeout, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return task.IsCompleted;
    }
}
