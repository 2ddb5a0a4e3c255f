using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Uploads;

/// <summary>Brings the compaction of a dataset to its end: one that it begins, or one that a dead orchestration left halfway.</summary>
public static class CompactionOrchestrator
{
    /// <summary>The orchestrator's function name.</summary>
    public const string Name = "DatasetCompaction";

    /// <summary>The event that asks a running orchestration for another compaction, so that its grace period delays none.</summary>
    internal const string Again = "Again";

    private const int ParallelFiles = 4;

    /// <summary>Runs the compaction.</summary>
    /// <returns>How many files it has written.</returns>
    [Function(Name)]
    public static async Task<int> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, string dataset)
    {
        var start = await context.CallActivityAsync<CompactionStart>(
            nameof(CompactionActivities.BeginCompaction), new CompactionStep(dataset, context.NewGuid().ToString("n")[..12]), JobOrchestration.Retries);
        if (start.Id is null) return 0;
        var step = new CompactionStep(dataset, start.Id);
        if (start.SwitchedAt is null && !await WriteAsync(context, step, start))
        {
            await context.CallActivityAsync(nameof(CompactionActivities.AbandonCompaction), step, JobOrchestration.Retries);
            return 0;
        }

        // Jobs that were planned on the small files may still read them.
        using var waiting = new CancellationTokenSource();
        var again = context.WaitForExternalEvent<bool>(Again);
        await Task.WhenAny(
            context.CreateTimer((start.SwitchedAt?.UtcDateTime ?? context.CurrentUtcDateTime) + start.Grace, waiting.Token), again);
        waiting.Cancel();
        await context.CallActivityAsync(nameof(CompactionActivities.FinishCompaction), step, JobOrchestration.Retries);
        if (again.IsCompleted) context.ContinueAsNew(dataset, preserveUnprocessedEvents: false);
        return start.Files;
    }

    private static async Task<bool> WriteAsync(TaskOrchestrationContext context, CompactionStep step, CompactionStart start)
    {
        return await WriteAllAsync(step with { IsRun = true }, start.Runs) && await WriteAllAsync(step, start.Files)
            && await CallAsync(nameof(CompactionActivities.SwitchCompaction), step);

        Task<bool> WriteAllAsync(CompactionStep first, int count) => FanOut.RunAsync(
            count, ParallelFiles, true, file => CallAsync(nameof(CompactionActivities.WriteCompacted), first with { File = file }),
            (all, one) => all && one, all => !all, _ => { });

        async Task<bool> CallAsync(string activity, CompactionStep input)
        {
            try
            {
                return await context.CallActivityAsync<bool>(activity, input, JobOrchestration.Retries);
            }
            catch (TaskFailedException)
            {
                return false; // The log says why; the next compaction begins anew.
            }
        }
    }
}
