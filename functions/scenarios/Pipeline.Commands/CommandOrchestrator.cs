using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>Runs a command job: plan, tasks or a gang, commit.</summary>
public static class CommandOrchestrator
{
    /// <summary>The orchestrator's function name.</summary>
    public const string Name = "CommandJob";

    /// <summary>Runs the job.</summary>
    [Function(Name)]
    public static async Task<JobOutput?> RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, CommandInput job)
    {
        context.EnsureIsOfThisRelease(job);
        var progress = new JobProgress("plan");
        try
        {
            var state = job.State ?? await PlanAsync(context, job);
            if (state.Shape.Error is { } refused)
                throw context.Fail(progress, refused);
            progress = state.Progress();
            (state, var isOver, var error) = await RunTasksAsync(context, job, state);
            progress = state.Progress();
            if (error is not null)
                throw context.Fail(progress, error);
            if (!isOver)
            {
                context.ContinueAsNew(job with { State = state }, preserveUnprocessedEvents: false);
                return null;
            }

            var end = new CommandEnd(state.Run, state.Next - 1, state.Failures + state.Done);
            var outcome =
                await context.CallActivityAsync<CommandOutcome>(nameof(CommandActivities.CommitCommand), end, JobOrchestration.Retries);
            if (outcome.IsUnfinished)
            {
                outcome = await context.RetryAfterCommitAsync(
                    nameof(CommandActivities.CommitCommand), end, outcome, retried => retried is { IsUnfinished: false, Error: null });
            }

            context.SetCustomStatus(new JobState(progress));
            return outcome.Output ?? throw context.Fail(progress, outcome.Error!);
        }
        catch (TaskFailedException e)
        {
            throw context.Fail(progress, JobOrchestration.ErrorOf(e, e.TaskName));
        }
    }

    private static async Task<CommandState> PlanAsync(TaskOrchestrationContext context, CommandInput job)
    {
        var run = context.StartRun(job.Id, job.RunSeed, job.SubmittedAt);
        var shape = await context.CallActivityAsync<CommandShape>(
            nameof(CommandActivities.PlanCommand), run with { Restarts = job.Restarts?.Count }, JobOrchestration.Retries);
        return new CommandState(run with { StartedAt = null }, shape);
    }

    private static async Task<(CommandState, bool IsOver, JobError?)> RunTasksAsync(
        TaskOrchestrationContext context, CommandInput job, CommandState state)
    {
        var share = new JobShare(job.Id, job.Owner?.Name ?? "", job.Priority ?? 0);
        var slot = state.Shape.Needs is { } needs ? new SlotRequest(share, needs, state.Shape.Requires) : null;
        var offer = TemplateOf(context, share, state.Shape);
        if (state.Shape.Parallel == 0)
        {
            using var gang = new GangSchedule(context, state, slot, offer);
            var failure = await gang.RunAsync();
            return (gang.State, gang.IsOver, failure);
        }
        using var array = new ArraySchedule(context, state, slot, offer);
        var error = await array.RunAsync();
        return (array.State, array.IsOver, error);
    }

    private static OfferedTask? TemplateOf(TaskOrchestrationContext context, JobShare share, CommandShape shape) =>
        RunnerCalls.TemplateOf(context, shape.Site, share, shape.Requires) is { } template
            ? template with { Cpus = shape.Needs?.Cpus ?? 0, Memory = shape.Needs?.Memory ?? 0, NeedsLinux = shape.Parallel == 0 }
            : null;
}
