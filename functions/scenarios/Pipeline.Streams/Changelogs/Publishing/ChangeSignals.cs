using System.Collections.Concurrent;

namespace Pipeline.Streams;

/// <summary>Wakes the readers on this instance when a view publishes a checkpoint. Readers of other instances poll.</summary>
internal sealed class ChangeSignals
{
    private readonly ConcurrentDictionary<string, TaskCompletionSource> _next = new(StringComparer.Ordinal);

    /// <summary>Raised with the view's name, on the writer's thread.</summary>
    public event Action<string>? Published;

    /// <summary>Completes when a view next publishes. Call this before reading the view, so that no checkpoint is missed.</summary>
    public Task NextAsync(string view) =>
        _next.GetOrAdd(view, _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    public void Notify(string view)
    {
        if (_next.TryRemove(view, out var waiting)) waiting.SetResult();
        Published?.Invoke(view);
    }
}
