using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Evaluation jobs: model versions side by side on a test set.</summary>
internal sealed class EvaluationJobKind(IServiceProvider services) : IJobKind
{
    public string Kind => EvaluationSpec.Kind;

    public string Orchestrator => EvaluationFunctions.Orchestrator;

    public SpecTable Fields => EvaluationSpec.Fields.Table;

    public DataUse Use(JobSpec spec, string by) => spec.Once(EvaluationSpec.Read).Use(by);

    public async Task ValidateAsync(JobSpec spec, CancellationToken cancellationToken) =>
        spec.Keep(await CheckAsync(spec, cancellationToken));

    public async Task<JobPlan> PlanAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var plan = await CheckAsync(spec, cancellationToken);
        var files = plan.Tasks.SelectMany(task => task).ToList();
        var rowGroups = files.Sum(file => file.RowGroups.Count);
        PlanStage[] stages =
        [
            new("score", [], plan.Tasks.Count, files.Sum(file => file.Bytes), files.Sum(file => file.Rows), rowGroups, []),
            new("compare", ["score"], 1, 0, 0, 0, plan.Spec.Promote ? ["promotes a version that beats the current one"] : []),
        ];
        var summary = $"Compares {string.Join(", ", plan.Spec.Models)} by {plan.Metrics[0]} on {plan.Spec.Dataset}.";
        return new JobPlan(Kind, spec.Name, summary, stages, [], []);
    }

    private async Task<EvaluationPlan> CheckAsync(JobSpec job, CancellationToken ct)
    {
        var spec = job.Once(EvaluationSpec.Read);
        if (spec.Promote) await services.GetRequiredService<ModelStore>().EnsureMayPromoteAsync(spec.Names()[0], "/promote", ct);
        return await services.GetRequiredService<EvaluationPlanner>().PlanAsync(spec, ct);
    }
}
