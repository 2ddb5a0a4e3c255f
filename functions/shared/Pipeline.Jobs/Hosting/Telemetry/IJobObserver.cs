namespace Pipeline.Jobs;

/// <summary>Records jobs and their tasks in logs, metrics and traces. Its own failures never fail a job.</summary>
internal interface IJobObserver
{
    /// <summary>A job was accepted, and is about to start.</summary>
    Task AcceptedAsync(string jobId, string kind, CancellationToken cancellationToken);

    /// <summary>Runs one attempt of a task.</summary>
    /// <param name="jobId">The job.</param>
    /// <param name="name">The task, as errors call it.</param>
    /// <param name="run">The task. It calls its argument if it returns an error instead of throwing one.</param>
    Task<T> ObserveAsync<T>(string jobId, string name, Func<Action<JobError>, Task<T>> run);

    /// <summary>Adds a line to a job's log. It waits while the log's buffer is full.</summary>
    /// <param name="jobId">The job.</param>
    /// <param name="task">The task, as the log calls it.</param>
    /// <param name="stream">The program's stream that it came from; null for an event of the task.</param>
    /// <param name="text">The line.</param>
    /// <param name="instance">Where the task runs; null for this process.</param>
    Task WriteAsync(string jobId, string task, string? stream, string text, string? instance = null);

    /// <summary>Stores the buffered entries of a job's log.</summary>
    Task FlushAsync(string jobId);
}
