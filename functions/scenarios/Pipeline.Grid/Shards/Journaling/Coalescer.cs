namespace Pipeline.Grid.Journaling;

/// <summary>Runs an operation one at a time. All who ask during a run share the next one.</summary>
internal sealed class Coalescer(Func<Task> operation)
{
    private readonly Lock _gate = new();
    private Task? _next;

    /// <summary>The run in progress, or else the last one.</summary>
    public Task Current { get; private set; } = Task.CompletedTask;

    /// <summary>Waits for a run that starts after this call.</summary>
    public Task RunAsync()
    {
        lock (_gate) return _next ??= RunNextAsync();
    }

    private async Task RunNextAsync()
    {
        await Current.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_gate) (Current, _next) = (_next!, null);
        await operation();
    }
}
