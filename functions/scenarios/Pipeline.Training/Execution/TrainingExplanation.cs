using System.Globalization;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>Puts a plan into the words of <c>POST /api/jobs/plan</c>.</summary>
internal static class TrainingExplanation
{
    public static JobPlan Of(JobSpec spec, TrainingPlan plan, TrainingPrograms programs)
    {
        var (training, network) = (plan.Spec, plan.BuildNetwork(programs));
        var rows = plan.Tasks.Where(t => !t.ForValidation).Sum(t => t.Rows()) * (training.Data.Sample ?? 1);
        PlanStage prepare = new(
            "prepare", [], plan.Tasks.Count, plan.Tasks.Sum(t => t.Files.Sum(f => f.Bytes)), plan.Tasks.Sum(t => t.Rows()),
            plan.Tasks.Sum(t => t.Files.Sum(f => f.RowGroups.Count)), ["converts rows to samples and distributes them across the workers"]);
        PlanStage publish = new("publish", ["train"], 1, 0, 0, 0, [$"writes the next version of model {training.Output}"]);
        if (network is null || training.Model.Algorithm == Algorithms.Best)
        {
            var what = training.Model.Algorithm switch
            {
                Algorithms.Trees => "Gradient-boosted trees, trained by as few workers as can hold the rows,",
                Algorithms.Linear => "A linear model, trained by one worker",
                _ => "The best of a linear model, trees and a network, trained side by side",
            };
            PlanStage train = new("train", ["prepare"], plan.Trials?.Count ?? 1, 0, 0, 0, plan.Warnings ?? []);
            return new JobPlan(spec.Kind, spec.Name, $"{what} on {rows:N0} rows.", [prepare, train, publish], [.. Tables(plan)], []);
        }
        var workers = TrainingChoices.ChoosesWorkers(training) ? "an automatic number of" : DataIndex.Name(training.Workers);
        var strategy = training.Strategy.Type == StrategySpec.Federated && training.Strategy.ShardBy is { } column
            ? $"federated, one worker per value of {column}"
            : string.Create(CultureInfo.InvariantCulture, $"{training.Strategy.Type}, {workers} workers");
        var isPartial = training.Data.Features.Any(f => f.Categories is { Count: 0 }) || training.Data.Label.Inferred is not null;
        var epochs = training.Open.HasFlag(OpenFields.Epochs) ? "an automatic number of" : DataIndex.Name(training.Epochs);
        var summary = string.Create(CultureInfo.InvariantCulture,
            $"{(isPartial ? "At least " : "")}{network.WeightCount:N0} weights, "
            + $"trained on {rows:N0} rows for {epochs} epochs; {strategy}.");
        var values = network.WeightCount + network.BufferCount;
        var exchanged = WorkerPlanner.NeedsChannel(network) && training.IsExact
            ? network.TrainableBytes
            : Contribution.ToBytes([new Piece(0, 1, 1, 0, new float[values])], training.Exchange, network.WeightCount).Length;
        PlanStage[] stages =
        [
            prepare,
            new("train", ["prepare"], training.Workers, 0, 0, 0, [.. Notes(plan), .. network.Description,
                $"each worker sends {ByteSize.Format(exchanged)} per round ({training.Exchange.Encoding})"]),
            publish,
        ];
        return new JobPlan(spec.Kind, spec.Name, summary, stages, [.. Tables(plan)], []);
    }

    private static IEnumerable<string> Notes(TrainingPlan plan)
    {
        foreach (var warning in plan.Warnings ?? [])
            yield return warning;
        if (plan.IsStreamed && !plan.Spec.Data.NeedsStrings)
            yield return "streams its samples from storage";
        if (plan.Trials is { } trials)
            yield return $"tries {trials.Count} combinations of {string.Join(", ", trials[0].Values.Keys)}, one at a time; the better half advances";
        if (plan.Parent is { } parent)
            yield return $"fine-tunes {parent}{(parent.KeepsHead ? "" : " with a new last layer")}{(plan.Spec.Model.Freeze is > 0 and var frozen ? $"; its first {frozen} layers are frozen" : "")}";
    }

    private static IEnumerable<PlanTable> Tables(TrainingPlan plan)
    {
        foreach (var group in plan.Tasks.GroupBy(t => t.ForValidation))
        {
            var source = group.Key ? plan.ValidationSource! : plan.Source;
            var files = group.SelectMany(t => t.Files).ToList();
            var paths = files.Select(f => f.Path).Distinct(StringComparer.Ordinal).Count();
            var (groups, bytes) = (files.Sum(f => f.RowGroups.Count), files.Sum(f => f.Bytes));
            yield return new PlanTable(
                group.Key ? "validation" : "training", (group.Key ? plan.Spec.Data.ValidationDataset : null) ?? plan.Spec.Data.Dataset,
                "partitioned", source.Read.Count, source.Columns.Count, paths, paths, groups, groups, bytes, bytes);
        }
    }
}
