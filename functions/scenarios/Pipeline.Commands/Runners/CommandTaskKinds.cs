using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>A range of an array job's tasks on a runner.</summary>
internal sealed class RangeTaskKind(IServiceProvider services, JobPlans plans)
    : RunnerTaskKind<TaskRange, RangeReport>(nameof(CommandActivities.RunCommandTasks))
{
    public override void DeleteFiles() => services.GetRequiredService<WorkspacePool>().Clear(null);

    protected override string NameOf(TaskRange input) => $"run/{input.First}";

    protected override async Task<TaskScope> ScopeAsync(TaskRange input, CancellationToken ct) =>
        CommandScopes.Of(input, await plans.ReadAsync<CommandPlan>(input.Run, ct));

    protected override RangeReport? Sanitize(TaskRange input, RangeReport result) =>
        result is { Done: > 0, Failures: >= 0, Seconds: >= 0 } && result.Done <= input.Count && result.Failures <= result.Done
            ? new RangeReport(input.First, result.Done, result.Failures, result.Seconds)
            : null;

    protected override Task<RangeReport> RunAsync(TaskRange input, CancellationToken ct) =>
        ActivatorUtilities.CreateInstance<CommandActivities>(services).RunCommandTasks(input, ct);

    protected override JobError? ErrorOf(RangeReport result) => result.Error;
}

/// <summary>A host of a gang on a runner.</summary>
internal sealed class GangTaskKind(IServiceProvider services, JobPlans plans, IObjectStore store)
    : RunnerTaskKind<GangTask, GangReport>(nameof(CommandActivities.RunGangHost))
{
    protected override string NameOf(GangTask input) => $"host {input.Host}";

    protected override async Task<TaskScope> ScopeAsync(GangTask input, CancellationToken ct) =>
        CommandScopes.Of(input, await plans.ReadAsync<CommandPlan>(input.Run, ct), store);

    protected override GangReport? Sanitize(GangTask input, GangReport result) =>
        Enum.IsDefined(result.Outcome) ? new GangReport(result.Outcome) : null;

    protected override Task<GangReport> RunAsync(GangTask input, CancellationToken ct) =>
        ActivatorUtilities.CreateInstance<CommandActivities>(services).RunGangHost(input, ct);

    protected override JobError? ErrorOf(GangReport result) => result.Error;
}
