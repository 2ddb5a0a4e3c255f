using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Batch;

/// <summary>Runs a batch job: plan, stages with their merges, final task. It sees names and counts only; data stays in blobs.</summary>
public static class BatchOrchestrator
{
    /// <summary>The orchestrator's function name.</summary>
    public const string Name = "BatchJob";

    /// <summary>How many tasks one orchestration looks after; a wider fan-out goes through sub-orchestrations, so that no history
    /// grows without bound.</summary>
    public const int MaxFanOut = 256;

    private const string ChunkName = "BatchChunk";

    /// <summary>Runs the job.</summary>
    [Function(Name)]
    public static async Task<JobOutput> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, JobInput job)
    {
        var first = context.StartRun(job);
        var run = first.Run;
        var progress = new BatchProgress(context);
        progress.Planning();
        BatchShape shape;
        try
        {
            shape = await context.CallActivityAsync<BatchShape>(nameof(BatchActivities.PlanBatch), first, JobOrchestration.Retries);
        }
        catch (TaskFailedException e)
        {
            throw progress.Fail(JobOrchestration.ErrorOf(e, "plan"));
        }
        if (shape.Error is { } refused)
            throw progress.Fail(refused);

        progress.Planned(shape);
        var overtaken = new List<Task>();
        try
        {
            return await RunStagesAsync(context, new JobRun(job.Id, run), shape, overtaken, progress);
        }
        catch (JobFailedException) when (shape.Shuffles)
        {
            await Task.WhenAll(overtaken);
            await RemoveRemainsAsync(context, new JobRun(job.Id, run));
            throw;
        }
    }

    /// <summary>Looks after a run of tasks for <see cref="RunAsync"/>, and returns their sum.</summary>
    [Function(ChunkName)]
    public static Task<TaskReport> RunChunkAsync([OrchestrationTrigger] TaskOrchestrationContext context, BatchChunk chunk) =>
        RunTasksAsync(context, chunk, [], _ => { });

    private static async Task<JobOutput> RunStagesAsync(TaskOrchestrationContext context, JobRun run, BatchShape shape, List<Task> overtaken, BatchProgress progress)
    {
        for (var stage = 0; stage < shape.Stages.Count; stage++)
        {
            var planned = shape.Stages[stage];
            var first = new BatchTaskRef(run.JobId, run.Run, stage, 0, 0, planned.Name);
            if (planned.Reduces)
                progress.LaidOut(planned, planned = planned.With(await LayOutAsync(context, first, progress)));
            foreach (var (level, tasks) in planned.Levels().Index())
            {
                var name = level == 0 ? planned.Name : $"{planned.Name} merge {level}";
                progress.Enter(name, planned.Deals);
                await RunStageAsync(context, new BatchChunk(first with { Level = level, StageName = name }, tasks, shape.ParallelTasks, shape.Races), overtaken, progress);
            }
        }

        // What they write must not come after the end.
        await Task.WhenAll(overtaken);
        progress.Enter("final");
        try
        {
            var final = await context.CallActivityAsync<BatchOutcome>(
                nameof(BatchActivities.RunFinalTask), run, JobOrchestration.Retries);
            progress.Done((final.IsWrittenBefore ? final.Report with { Rows = 0, Bytes = 0 } : final.Report).Of("final"));
            return progress.Output(final, shape.PlanMs);
        }
        catch (TaskFailedException e)
        {
            throw progress.Fail(JobOrchestration.ErrorOf(e, "final"));
        }
    }

    // What is not removed now goes with the job.
    private static async Task RemoveRemainsAsync(TaskOrchestrationContext context, JobRun run)
    {
        try
        {
            await context.CallActivityAsync(nameof(BatchActivities.RemoveBatchRemains), run, JobOrchestration.Retries);
        }
        catch (TaskFailedException)
        {
        }
    }

    private static async Task<int> LayOutAsync(TaskOrchestrationContext context, BatchTaskRef stage, BatchProgress progress)
    {
        try
        {
            var layout = await context.CallActivityAsync<StageLayout>(nameof(BatchActivities.LayOutPartitions), stage, JobOrchestration.Retries);
            return layout.Error is { } error ? throw progress.Fail(error) : layout.Tasks;
        }
        catch (TaskFailedException e)
        {
            throw progress.Fail(JobOrchestration.ErrorOf(e, stage.StageName));
        }
    }

    private static async Task RunStageAsync(TaskOrchestrationContext context, BatchChunk all, List<Task> overtaken, BatchProgress progress)
    {
        var (first, tasks, parallel, races) = all;
        TaskReport sum;
        if (tasks <= MaxFanOut)
        {
            sum = await RunTasksAsync(context, all, overtaken, progress.Done);
        }
        else
        {
            var chunks = (tasks + MaxFanOut - 1) / MaxFanOut;
            var atOnce = (parallel + MaxFanOut - 1) / MaxFanOut;
            sum = await FanOutAsync(chunks, atOnce, i =>
            {
                var start = i * MaxFanOut;
                var chunk = new BatchChunk(first with { Index = start }, Math.Min(MaxFanOut, tasks - start), Math.Max(1, parallel / atOnce), races);
                return context.CallSubOrchestratorAsync<TaskReport>(ChunkName, chunk, new SubOrchestrationOptions(instanceId: OrchestrationId.Of(context.InstanceId, $"{first.Run}-{first.Stage}-{first.Level}-{i}")));
            }, progress.Done);
        }
        if (sum.Error is { } error)
            throw progress.Fail(error);
    }

    private static async Task<TaskReport> RunTasksAsync(TaskOrchestrationContext context, BatchChunk tasks, List<Task> overtaken, Action<TaskReport> done)
    {
        using var stragglers = new PeerProgress(context, tasks.Count, overtaken);
        return await FanOutAsync(tasks.Count, tasks.Parallel, i =>
        {
            var task = tasks.First with { Index = tasks.First.Index + i };
            return tasks.Races ? stragglers.RunAsync(() => RunTaskAsync(context, task)) : RunTaskAsync(context, task);
        }, done);
    }

    private static async Task<TaskReport> RunTaskAsync(TaskOrchestrationContext context, BatchTaskRef task)
    {
        try
        {
            var report = await context.CallActivityAsync<TaskReport>(
                task.Level == 0 ? nameof(BatchActivities.RunStageTask) : nameof(BatchActivities.RunMergeTask), task, JobOrchestration.Retries);
            return report.Of(task.ToString());
        }
        catch (TaskFailedException e)
        {
            return new TaskReport(Error: JobOrchestration.ErrorOf(e, task.ToString()));
        }
    }

    private static Task<TaskReport> FanOutAsync(int count, int parallel, Func<int, Task<TaskReport>> run, Action<TaskReport> done) =>
        FanOut.RunAsync(count, parallel, TaskReport.None, run, (sum, report) => sum.Add(report), sum => sum.Error is not null, done);
}
