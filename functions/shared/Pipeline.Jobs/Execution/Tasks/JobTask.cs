using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Runs the tasks of jobs.</summary>
internal static class JobTask
{
    private static readonly AsyncLocal<IJobObserver?> s_observer = new();

    /// <summary>Sets the observer of the tasks that the calling asynchronous method runs.</summary>
    public static void SetObserver(IJobObserver observer) => s_observer.Value = observer;

    /// <summary>Runs a task that handles cancellation and errors itself.</summary>
    /// <inheritdoc cref="IJobObserver.ObserveAsync"/>
    public static Task<T> ObserveAsync<T>(string jobId, string name, Func<Action<JobError>, Task<T>> run) =>
        s_observer.Value is { } observer ? observer.ObserveAsync(jobId, name, run) : run(_ => { });

    /// <summary>Runs a task until its job is cancelled. What cannot heal comes back as data, so that it is not tried again and keeps its
    /// form; what can is thrown, and the retry policy of the orchestration has it tried again.</summary>
    /// <param name="store">Where the mark of a cancelled job comes.</param>
    /// <param name="time">The clock.</param>
    /// <param name="jobId">The job.</param>
    /// <param name="name">The task, as errors call it.</param>
    /// <param name="work">The task; its token ends with the job's cancellation, too.</param>
    /// <param name="describe">Tells failures that cannot heal, such as <see cref="JobFaults.Describe"/>.</param>
    /// <param name="failed">Makes an error the task's result.</param>
    /// <param name="cancellationToken">The host stops.</param>
    /// <param name="sharesLooks">Whether it starts if another task has just found the job running. Not for a task that commits.</param>
    public static Task<T> GuardAsync<T>(
        IObjectStore store, TimeProvider time, string jobId, string name, Func<CancellationToken, Task<T>> work,
        Func<Exception, string, JobError?> describe, Func<JobError, T> failed, CancellationToken cancellationToken,
        bool sharesLooks = false) =>
        ObserveAsync(jobId, name, report => RunAsync(store, time, jobId, name, work, describe, error =>
        {
            report(error);
            return failed(error);
        }, sharesLooks, cancellationToken));

    private static async Task<T> RunAsync<T>(
        IObjectStore store, TimeProvider time, string jobId, string name, Func<CancellationToken, Task<T>> work,
        Func<Exception, string, JobError?> describe, Func<JobError, T> failed, bool sharesLooks, CancellationToken cancellationToken)
    {
        DataFlow.EnterJob(jobId);
        await using var cancellation = JobCancellation.Watch(store, jobId, time, cancellationToken);
        // Tasks that wait in a queue begin even when their orchestration was terminated.
        if (!(sharesLooks && cancellation.WasJustRunning) && await cancellation.IsJobCancelledAsync())
            return Cancelled();
        try
        {
            return await work(cancellation.Token);
        }
        catch (Exception e)
        {
            // Also where it says something else: the tasks that it works with may have heard first.
            if (await cancellation.IsJobCancelledAsync())
                return Cancelled();
            if (await ConfidentialErrors.DescribeAsync(store, jobId, e, name, describe) is { } error)
                return failed(error);
            throw;
        }

        T Cancelled() => failed(JobError.Cancellation(name));
    }
}
