using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Batch;

/// <summary>Ends scoring jobs that began when they had an orchestrator of their own: it repeats the calls that their histories hold, and then
/// runs them as batch jobs from the start. Once none of them runs any more, all of this file can go.</summary>
public static class ScoringOrchestrator
{
    /// <summary>The orchestrator's function name.</summary>
    public const string Name = "ScoringJob";

    private const string ChunkName = "ScoringChunk";
    private const int MaxFanOut = 256;
    private const int Parallel = 64;

    // Said to a host of the earlier version, too, which would take no answer for a job without rows.
    private static readonly JobError s_updated = new("The app was updated while the job ran.", Advice: "Submit it again.");

    /// <summary>Runs the job.</summary>
    [Function(Name)]
    public static async Task<JobOutput> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, JobInput job)
    {
        var run = new ScoringTask(job.Id, context.StartRun(job).Run, 0);
        var answer = await CallAsync(context, nameof(PlanScoring), run);
        if (answer is { Error: null, Tasks: var tasks })
        {
            answer = tasks <= MaxFanOut
                ? await FanOutAsync(tasks, Parallel, i => CallAsync(context, nameof(ScoreRows), run with { Task = i }))
                : await FanOutAsync((tasks + MaxFanOut - 1) / MaxFanOut, 1, i => context.CallSubOrchestratorAsync<ScoringAnswer>(
                    ChunkName, new ScoringChunk(run with { Task = i * MaxFanOut }, Math.Min(MaxFanOut, tasks - (i * MaxFanOut))), new SubOrchestrationOptions(instanceId: OrchestrationId.Of(context.InstanceId, $"{run.Run}-{i}"))));
        }
        if (answer.Error is null)
            answer = await CallAsync(context, nameof(CloseScoring), run);
        return answer.Error is null || answer.Error == s_updated
            ? await BatchOrchestrator.RunAsync(context, job)
            : throw context.Fail(new JobProgress("score"), answer.Error);
    }

    /// <summary>Repeats the calls for a run of tasks.</summary>
    [Function(ChunkName)]
    public static Task<ScoringAnswer> RunChunkAsync([OrchestrationTrigger] TaskOrchestrationContext context, ScoringChunk chunk) =>
        FanOutAsync(chunk.Count, Parallel, i => CallAsync(context, nameof(ScoreRows), chunk.First with { Task = chunk.First.Task + i }));

    /// <summary>Once planned the job.</summary>
    [Function(nameof(PlanScoring))]
    public static ScoringAnswer PlanScoring([ActivityTrigger] ScoringTask task) => new(Error: s_updated);

    /// <summary>Once scored a share of the rows.</summary>
    [Function(nameof(ScoreRows))]
    public static ScoringAnswer ScoreRows([ActivityTrigger] ScoringTask task) => new(Error: s_updated);

    /// <summary>Once closed the dataset.</summary>
    [Function(nameof(CloseScoring))]
    public static ScoringAnswer CloseScoring([ActivityTrigger] ScoringTask task) => new(Error: s_updated);

    private static Task<ScoringAnswer> CallAsync(TaskOrchestrationContext context, string activity, ScoringTask task) =>
        context.CallActivityAsync<ScoringAnswer>(activity, task, JobOrchestration.Retries);

    private static Task<ScoringAnswer> FanOutAsync(int count, int parallel, Func<int, Task<ScoringAnswer>> run) =>
        FanOut.RunAsync(count, parallel, new ScoringAnswer(), run, (sum, answer) => sum.Error is null ? answer : sum, sum => sum.Error is not null, _ => { });
}

/// <summary>Names a task in the histories of <see cref="ScoringOrchestrator"/>.</summary>
/// <param name="JobId">The job.</param>
/// <param name="Run">The run of the job.</param>
/// <param name="Task">The number of the task.</param>
public sealed record ScoringTask(string JobId, string Run, int Task);

/// <summary>A run of such tasks.</summary>
/// <param name="First">The first.</param>
/// <param name="Count">How many there are.</param>
public sealed record ScoringChunk(ScoringTask First, int Count);

/// <summary>What of the answers of such tasks decides how a history goes on.</summary>
/// <param name="Tasks">How many tasks were planned.</param>
/// <param name="Error">Why the job failed.</param>
public sealed record ScoringAnswer(int Tasks = 0, JobError? Error = null);
