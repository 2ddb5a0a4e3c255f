using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Governance;

/// <summary>Runs a job about a person: a list of all places, a task for each, and the report. However it ends, the value that it looked for is deleted.</summary>
public static class SubjectOrchestrator
{
    /// <summary>The orchestrator's function name.</summary>
    public const string Name = "SubjectJob";

    private const int ParallelPlaces = 4;

    /// <summary>Runs the job.</summary>
    [Function(Name)]
    public static async Task<JobOutput> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, JobInput job)
    {
        context.EnsureIsOfThisRelease(job);
        var first = context.StartRun(job);
        var run = new JobRun(job.Id, first.Run);
        var progress = new JobProgress("plan");
        context.SetCustomStatus(new JobState(progress));
        var shape = await CallAsync<SubjectShape>(nameof(SubjectActivities.PlanSubject), first, s => s.Error);

        progress = new JobProgress("search", 1, 2, 0, shape.Places);
        context.SetCustomStatus(new JobState(progress));
        var error = await FanOut.RunAsync<JobError?>(shape.Places, ParallelPlaces, null, SearchAsync, (a, b) => a ?? b, e => e is not null, _ => { });
        if (error is not null) throw await FailAsync(error);

        progress = progress with { Stage = "report", StageNumber = 2 };
        context.SetCustomStatus(new JobState(progress));
        return (await CallAsync<SubjectOutcome>(nameof(SubjectActivities.CloseSubject), run, o => o.Error)).Output!;

        async Task<JobError?> SearchAsync(int place)
        {
            SubjectFound found;
            try
            {
                found = await context.CallActivityAsync<SubjectFound>(nameof(SubjectActivities.SearchSubject), new SubjectStep(run.JobId, run.Run, place), JobOrchestration.Retries);
            }
            catch (TaskFailedException e)
            {
                found = new SubjectFound(0, JobOrchestration.ErrorOf(e, "search"));
            }

            progress = progress with { TasksDone = progress.TasksDone + 1, RowsRead = progress.RowsRead + found.Rows };
            context.SetCustomStatus(new JobState(progress));
            return found.Error;
        }

        async Task<T> CallAsync<T>(string activity, JobRun input, Func<T, JobError?> errorOf)
        {
            T answer;
            try
            {
                answer = await context.CallActivityAsync<T>(activity, input, JobOrchestration.Retries);
            }
            catch (TaskFailedException e)
            {
                throw await FailAsync(JobOrchestration.ErrorOf(e, progress.Stage));
            }

            return errorOf(answer) is { } error ? throw await FailAsync(error) : answer;
        }

        async Task<JobFailedException> FailAsync(JobError error)
        {
            await context.CallActivityAsync(nameof(SubjectActivities.DropSubject), run, JobOrchestration.Retries);
            return context.Fail(progress, error);
        }
    }
}

/// <summary>How many places a job looks at.</summary>
/// <param name="Places">How many.</param>
/// <param name="Error">Why it cannot begin; null where it can.</param>
public sealed record SubjectShape(int Places, JobError? Error = null);

/// <summary>A place that a task looks at.</summary>
/// <param name="JobId">The job.</param>
/// <param name="Run">The run.</param>
/// <param name="Place">Which place of its plan.</param>
public sealed record SubjectStep(string JobId, string Run, int Place);

/// <summary>What a task has found.</summary>
/// <param name="Rows">How many rows, events or documents.</param>
/// <param name="Error">Why it failed; null where it has not.</param>
public sealed record SubjectFound(long Rows, JobError? Error = null);

/// <summary>What a job has made.</summary>
/// <param name="Output">Its output; null where it failed.</param>
/// <param name="Error">Why; null where it has not.</param>
public sealed record SubjectOutcome(JobOutput? Output, JobError? Error = null);
