namespace Pipeline.Jobs;

/// <summary>Writes a program's output to its job's log, and to no other: it may quote data that has a policy.</summary>
internal sealed class TaskLog(IJobObserver? observer, string jobId, string? instance = null) : IAsyncDisposable
{
    public const string Stdout = "stdout";
    public const string Stderr = "stderr";

    private volatile bool _hasLines;

    /// <summary>Also receives the task and the text of each line that is not a program's.</summary>
    public Func<string, string, Task>? OnNote { get; set; }

    /// <inheritdoc cref="IJobObserver.WriteAsync"/>
    public Task WriteAsync(string task, string? stream, string text)
    {
        _hasLines = true;
        var logged = observer?.WriteAsync(jobId, task, stream, text, instance) ?? Task.CompletedTask;
        return stream is null && OnNote is { } notify ? Task.WhenAll(logged, notify(task, text)) : logged;
    }

    /// <summary>Stores the lines, so that every instance has them when the job ends.</summary>
    public ValueTask DisposeAsync() => _hasLines && observer is not null ? new(observer.FlushAsync(jobId)) : default;
}
