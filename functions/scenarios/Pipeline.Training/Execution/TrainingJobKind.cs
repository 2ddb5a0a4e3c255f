using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Training jobs: networks that learn from datasets.</summary>
internal sealed class TrainingJobKind(TrainingPlanner planner, TrainingPrograms programs) : IJobKind
{
    /// <inheritdoc/>
    public string Kind => "training";

    /// <inheritdoc/>
    public string Orchestrator => TrainingOrchestrator.Name;

    /// <inheritdoc/>
    public SpecTable Fields => TrainingSpec.Fields.Table;

    /// <summary>Knows where a job can run.</summary>
    internal TaskPlacement Placement { get; init; } = new();

    /// <summary>Null in an app without runners.</summary>
    internal PoolPlacement? Pools { get; init; }

    internal LabelGuard? Labels { get; init; }

    internal WorkerPlanner? Workers { get; init; }

    /// <inheritdoc/>
    public async Task ValidateAsync(JobSpec spec, CancellationToken cancellationToken) =>
        spec.Keep(await CheckAsync(spec, cancellationToken));

    /// <inheritdoc/>
    public async Task<JobPlan> PlanAsync(JobSpec spec, CancellationToken cancellationToken) =>
        TrainingExplanation.Of(spec, await CheckAsync(spec, cancellationToken), programs);

    /// <inheritdoc/>
    public DataUse Use(JobSpec spec, string by)
    {
        var read = spec.Once(TrainingSpec.Read);
        string[] inputs = read.Data.ValidationDataset is { } other && other != read.Data.Dataset ? [read.Data.Dataset, other] : [read.Data.Dataset];
        if (read.Model.Weights?.Split('/') is [[_, ..] folder, _, ..] && !inputs.Contains(folder))
            inputs = [.. inputs, folder];
        string[] models = read.Model.From is { } from ? [ModelName.Split(from).Name] : [];
        return new DataUse(by, [.. inputs.Select(DataUse.Dataset), .. models.Select(DataUse.Model)], [DataUse.Model(read.Output)]);
    }

    private async Task<TrainingPlan> CheckAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var read = spec.Once(TrainingSpec.Read);
        if (TrainingSwitch.IsOff && read.Model.Algorithm is null)
            throw new SpecException("/kind", TrainingSwitch.Remedy);
        if (Pools is null)
            await Placement.CheckAsync(read.Requires ?? [], cancellationToken);
        else if (await Pools.CheckAsync(read.Requires ?? [], () => Use(spec, ""), cancellationToken) && read.Model.Program is not null)
            throw new SpecException("/requires", "A runner of a pool has only the built-in networks, and not the app's own program.");
        var plan = await planner.PlanAsync(read, cancellationToken);
        if (Workers is not null)
            await Workers.CheckAsync(plan, programs, cancellationToken);
        if (Labels is not null)
            await Labels.CheckAsync(read, cancellationToken);
        return plan;
    }
}
