using System.Security.Cryptography;
using System.Text;
using Microsoft.DurableTask;

namespace Pipeline.Jobs;

/// <summary>What the orchestrations of jobs do alike.</summary>
internal static class JobOrchestration
{
    // A custom status may have 16 KB of UTF-16; a database's message may quote a whole query.
    private const int LongestMessage = 4_000;

    private const int RetriesAfterCommit = 4;

    /// <summary>A task is tried five times, over about a quarter of a minute.</summary>
    public static readonly TaskOptions Retries = TaskOptions.FromRetryPolicy(
        new RetryPolicy(5, TimeSpan.FromSeconds(1), backoffCoefficient: 2, maxRetryInterval: TimeSpan.FromSeconds(30)));

    /// <summary>
    /// Names the run of a job, for its first task. Azure's task hub queues a turn's tasks before it saves the turn, so after a crash the
    /// first turn repeats with another time and other GUIDs, and may get the result of the earlier task. Both turns must name the same run.
    /// </summary>
    /// <param name="context">The orchestration, in its first turn.</param>
    /// <param name="jobId">The job.</param>
    /// <param name="seed">From the input. Null in a single process, whose task hub saves a turn atomically, and in older inputs.</param>
    /// <param name="submittedAt">From the input. A cancellation after this time applies to the run, however late its first turn is.</param>
    public static JobRun StartRun(this TaskOrchestrationContext context, string jobId, string? seed, DateTimeOffset? submittedAt)
    {
        if (seed is null)
            return new JobRun(jobId, context.NewGuid().ToString("n")[..12], context.CurrentUtcDateTime);
        // The task hub's restart copies the input to a new instance, which is another run.
        var run = RunOf(seed, context.InstanceId);
        return new JobRun(jobId, run, context.InstanceId == jobId ? submittedAt?.UtcDateTime : context.CurrentUtcDateTime);
    }

    /// <inheritdoc cref="StartRun(TaskOrchestrationContext, string, string?, DateTimeOffset?)"/>
    public static JobRun StartRun(this TaskOrchestrationContext context, JobInput job) =>
        context.StartRun(job.Id, job.RunSeed, job.SubmittedAt);

    /// <summary>The run that a seed names.</summary>
    public static string RunOf(string seed, string instanceId) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{seed}/{instanceId}")))[..12];

    /// <summary>Retries a task that has committed, but not finished. Whatever becomes of that, the job has not failed.</summary>
    /// <returns>The outcome of the attempt that finished, or else <paramref name="committed"/>.</returns>
    public static async Task<T> RetryAfterCommitAsync<T>(
        this TaskOrchestrationContext context, string activity, object input, T committed, Func<T, bool> isFinished)
    {
        for (var retry = 0; retry < RetriesAfterCommit; retry++)
        {
            await context.CreateTimer(TimeSpan.FromSeconds(1 << retry), CancellationToken.None);
            try
            {
                var outcome = await context.CallActivityAsync<T>(activity, input);
                if (isFinished(outcome)) return outcome;
            }
            catch (TaskFailedException)
            {
                // Storage is still failing.
            }
        }

        return committed;
    }

    /// <summary>Shows why a job fails, and gives the exception to end it with.</summary>
    public static JobFailedException Fail(this TaskOrchestrationContext context, JobProgress progress, JobError error, JobTasks? tasks = null)
    {
        var shown = Truncate(error);
        context.SetCustomStatus(new JobState(progress, shown, tasks));
        return new JobFailedException(shown);
    }

    /// <summary>Truncates an error's message to what the task hub can carry.</summary>
    public static JobError Truncate(JobError error) =>
        error.Message.Length <= LongestMessage ? error : error with { Message = error.Message[..LongestMessage] + " …" };

    /// <summary>The error type of a task that is not run again, because the processes that ran it have died.</summary>
    internal const string CrashError = "Pipeline.TaskCrashed";

    private const string CrashAdvice = "See that member's log and memory. If machines are often preempted, raise "
        + "Pipeline__Cluster__MaxTaskCrashes.";

    /// <summary>Why a task failed each time that it was tried.</summary>
    /// <param name="failure">The last failure.</param>
    /// <param name="task">The task.</param>
    /// <param name="advice">What to do.</param>
    public static JobError ErrorOf(TaskFailedException failure, string task, string advice = "Failed after five attempts. Fix the cause, then submit the job again.") =>
        new(failure.FailureDetails?.ErrorMessage is { Length: > 0 } message ? message : failure.Message, task,
            Advice: failure.FailureDetails?.ErrorType == CrashError ? CrashAdvice : advice)
        {
            Code = failure.FailureDetails?.ErrorType == typeof(Storage.StorageFullException).FullName
                ? ErrorCodes.StorageFull : ErrorCodes.TaskFailed,
        };
}
