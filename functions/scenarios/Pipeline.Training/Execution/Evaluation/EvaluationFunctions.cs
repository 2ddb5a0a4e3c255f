using System.Text.Json.Serialization;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>What an activity of an evaluation returns.</summary>
/// <param name="Tasks">The number of planned tasks.</param>
/// <param name="Milliseconds">How long the activity took.</param>
/// <param name="Output">The job's output, from its last activity.</param>
/// <param name="Error">Why it failed, if a retry cannot help.</param>
public sealed record EvaluationReport(int Tasks = 0, long Milliseconds = 0, JobOutput? Output = null, JobError? Error = null);

/// <summary>The input of an evaluation's last activity.</summary>
/// <param name="JobId">The job.</param>
/// <param name="Run">The run of the job.</param>
public sealed record EvaluationCommit(string JobId, string Run)
{
    /// <summary>Who promotes; null if the job has no owner.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal Owner? Owner { get; init; }
}

/// <summary>The orchestrator and the activities of an evaluation job: plan, score in parallel, compare.</summary>
public sealed class EvaluationFunctions(IServiceProvider services, JobSpecs specs, JobPlans plans, IObjectStore store, TimeProvider time)
{
    internal const string Orchestrator = "EvaluationJob";

    private const int Stages = 3;
    private const int ParallelTasks = 64;

    /// <summary>Runs the job.</summary>
    [Function(Orchestrator)]
    public static async Task<JobOutput> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, JobInput job)
    {
        context.EnsureIsOfThisRelease(job);
        var run = context.StartRun(job);
        var progress = new JobProgress("plan", 1, Stages);
        Show(progress);
        var tasks = Check(await CallAsync(nameof(PlanEvaluation), run)).Tasks;

        Show(new JobProgress("score", 2, Stages, 0, tasks));
        var slots = new JobSlots(context, job.Share, job.FirstWindow);
        var scored = await FanOut.RunAsync(
            tasks, ParallelTasks, new EvaluationReport(), ScoreAsync, (first, next) => first.Error is null ? next : first,
            report => report.Error is not null, _ => Show(progress with { TasksDone = progress.TasksDone + 1 }));
        await slots.ReleaseAsync();
        Check(scored);

        Show(progress with { Stage = "compare", StageNumber = 3 });
        var commit = new EvaluationCommit(run.JobId, run.Run) { Owner = job.Owner };
        var output = Check(await CallAsync(nameof(CommitEvaluation), commit)).Output!;
        Show(progress with { BytesRead = output.Statistics.GetValueOrDefault("bytesRead") });
        return output;

        Task<EvaluationReport> ScoreAsync(int task) => slots.RunAsync(
            Math.Min(tasks, ParallelTasks), () => CallAsync(nameof(ScoreEvaluation), new PrepareRef(run.JobId, run.Run, task)),
            report => report.Milliseconds);

        async Task<EvaluationReport> CallAsync(string activity, object input)
        {
            try
            {
                return await context.CallActivityAsync<EvaluationReport>(activity, input, JobOrchestration.Retries);
            }
            catch (TaskFailedException e)
            {
                return new EvaluationReport(Error: JobOrchestration.ErrorOf(e, progress.Stage));
            }
        }

        EvaluationReport Check(EvaluationReport report) => report.Error is { } error ? throw context.Fail(progress, error) : report;

        void Show(JobProgress next)
        {
            progress = next;
            context.SetCustomStatus(new JobState(progress));
        }
    }

    /// <summary>Pins the versions and the files.</summary>
    [Function(nameof(PlanEvaluation))]
    public async Task<EvaluationReport> PlanEvaluation([ActivityTrigger] JobRun run, CancellationToken cancellationToken)
    {
        await JobCancellation.ForgetAsync(store, run.JobId, run.StartedAt, cancellationToken);
        return await GuardAsync(run.JobId, "plan", async ct =>
        {
            var spec = await specs.ReadAsync(run.JobId, ct);
            var plan = spec.Find<EvaluationPlan>()
                ?? await services.GetRequiredService<EvaluationPlanner>().PlanAsync(spec.Once(EvaluationSpec.Read), ct);
            return new EvaluationReport((await plans.WriteAsync(run, plan, ct)).Tasks.Count);
        }, cancellationToken);
    }

    /// <summary>Scores some of the test rows with every version.</summary>
    [Function(nameof(ScoreEvaluation))]
    public Task<EvaluationReport> ScoreEvaluation([ActivityTrigger] PrepareRef task, CancellationToken cancellationToken) =>
        GuardAsync(task.JobId, $"score/{task.Task}", async ct =>
        {
            var started = time.GetTimestamp();
            var run = new JobRun(task.JobId, task.JobRun);
            var plan = await plans.ReadAsync<EvaluationPlan>(run, ct);
            await services.GetRequiredService<EvaluationScorer>().ScoreAsync(plan, run, task.Task, ct);
            return new EvaluationReport(Milliseconds: (long)time.GetElapsedTime(started).TotalMilliseconds);
        }, cancellationToken);

    /// <summary>Compares the versions, and may promote one.</summary>
    [Function(nameof(CommitEvaluation))]
    public Task<EvaluationReport> CommitEvaluation([ActivityTrigger] EvaluationCommit commit, CancellationToken cancellationToken) =>
        GuardAsync(commit.JobId, "compare", async ct =>
        {
            var run = new JobRun(commit.JobId, commit.Run);
            var plan = await plans.ReadAsync<EvaluationPlan>(run, ct);
            var output = await services.GetRequiredService<EvaluationCommitter>().CommitAsync(plan, run, commit.Owner, ct);
            return new EvaluationReport(Output: output);
        }, cancellationToken);

    private Task<EvaluationReport> GuardAsync(
        string jobId, string name, Func<CancellationToken, Task<EvaluationReport>> work, CancellationToken ct) =>
        JobTask.GuardAsync(store, time, jobId, name, work, TrainingFaults.Describe, error => new EvaluationReport(Error: error), ct);
}
