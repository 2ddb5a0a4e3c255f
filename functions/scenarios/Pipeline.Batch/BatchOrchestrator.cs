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

    internal const string ChunkName = "BatchChunk";

    /// <summary>Runs the job.</summary>
    [Function(Name)]
    public static async Task<JobOutput> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, JobInput job)
    {
        context.EnsureIsOfThisRelease(job);
        var first = context.StartRun(job) with { Restarts = job.Restarts?.Count, Transaction = job.Transaction };
        var run = first with { StartedAt = null };
        var progress = new BatchProgress(context.SetCustomStatus);
        progress.Planning();
        BatchShape shape;
        try
        {
            if (job.IsInlineIn(context.InstanceId) && await AdoptAsync(context, first) is { } output) return output;
            shape = await context.CallActivityAsync<BatchShape>(nameof(BatchActivities.PlanBatch), first, JobOrchestration.Retries);
        }
        catch (TaskFailedException e)
        {
            throw progress.Fail(JobOrchestration.ErrorOf(e, "plan"));
        }
        if (shape.Error is { } refused)
            throw progress.Fail(refused);

        progress.Planned(shape);
        var slots = new JobSlots(context, job.Share, job.FirstWindow);
        var stages = new StageGraphOrchestrator(context, run, shape, progress, slots);
        try
        {
            await EndAsync(stages.RunAsync());
            // It runs beside the final task, and is awaited below.
            _ = slots.ReleaseAsync();
            var final = await RunFinalAsync(context, run, "final", progress, shape.Outcome);
            return progress.Output(final, shape.PlanMs);
        }
        catch (JobFailedException) when (shape.Shuffles)
        {
            await Task.WhenAll(stages.Overtaken);
            await RemoveRemainsAsync(context, run);
            throw;
        }
        finally
        {
            await slots.ReleaseAsync();
        }

        async Task EndAsync(Task running)
        {
            await running;
            if (stages.Failure is var (stage, error))
                throw progress.Fail(error, stage);
            // What they write must not come after the end.
            await Task.WhenAll(stages.Overtaken);
        }
    }

    /// <summary>Looks after a run of tasks for <see cref="RunAsync"/>, and returns their sum.</summary>
    [Function(ChunkName)]
    public static async Task<TaskReport> RunChunkAsync([OrchestrationTrigger] TaskOrchestrationContext context, BatchChunk chunk)
    {
        var slots = new JobSlots(context, chunk.Share, chunk.FirstWindow);
        var sum = await RunTasksAsync(context, chunk, slots, [], start => start());
        await slots.ReleaseAsync();
        return sum;
    }

    // Ends the job as its request has. Returns null if that has handed it over.
    private static async Task<JobOutput?> AdoptAsync(TaskOrchestrationContext context, JobRun run)
    {
        var outcome = await context.CallActivityAsync<InlineOutcome>(
            nameof(InlineActivities.AwaitInlineRun), run, JobOrchestration.Retries);
        if (outcome.State is not { } state) return null;
        context.SetCustomStatus(state);
        return outcome.Output ?? throw new JobFailedException(state.Error!);
    }

    private static async Task<BatchOutcome> RunFinalAsync(
        TaskOrchestrationContext context, JobRun run, string name, BatchProgress progress, BatchOutcome? known = null)
    {
        progress.Enter(name);
        try
        {
            var final = known ?? await context.CallActivityAsync<BatchOutcome>(
                nameof(BatchActivities.RunFinalTask), run, JobOrchestration.Retries);
            if (final.IsUnfinished)
            {
                final = await context.RetryAfterCommitAsync(
                    nameof(BatchActivities.RunFinalTask), run, final, retried => retried is { IsUnfinished: false, Report.Error: null });
            }

            progress.Done(name, final);
            return final;
        }
        catch (TaskFailedException e)
        {
            throw progress.Fail(JobOrchestration.ErrorOf(e, name));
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

    /// <summary>Runs tasks, each once <paramref name="schedule"/> starts it, and returns their sum.</summary>
    internal static async Task<TaskReport> RunTasksAsync(
        TaskOrchestrationContext context, BatchChunk tasks, JobSlots slots, List<Task> overtaken,
        Func<Func<Task<TaskReport>>, Task<TaskReport>> schedule)
    {
        using var stragglers = new PeerProgress(context, tasks.Count, overtaken);
        return await FanOutAsync(tasks.Count, tasks.Parallel, i =>
        {
            var task = tasks.First with { Index = tasks.First.Index + i };
            return schedule(() => slots.RunAsync(
                Math.Min(tasks.Count, tasks.Parallel),
                () => tasks.Races ? stragglers.RunAsync(() => RunTaskAsync(context, task)) : RunTaskAsync(context, task),
                report => report.Milliseconds));
        });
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

    internal static Task<TaskReport> FanOutAsync(int count, int parallel, Func<int, Task<TaskReport>> run) =>
        FanOut.RunAsync(count, parallel, TaskReport.None, run, (sum, report) => sum.Add(report), sum => sum.Error is not null, _ => { });
}
