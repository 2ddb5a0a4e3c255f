using System.Globalization;
using System.Text;

namespace Pipeline.Training;

/// <summary>A model's card: what a person should know of it, in Markdown (Mitchell et al. 2019).</summary>
internal static class ModelCard
{
    public static string Write(
        TrainingJob job, TrainedModel trained, ModelDocument document, ModelLineage lineage, ModelMetrics metrics,
        IEnumerable<string> pictures)
    {
        var (spec, chosen, text) = (job.Spec, metrics.Final, new StringBuilder());
        text.Append(CultureInfo.InvariantCulture, $"# {document.Name}, version {document.Version}\n\n");
        text.Append(spec.Classifies()
            ? $"Predicts one of {document.Data.Label.Classes.Count} classes of `{document.Data.Label.Column}`"
            : $"Predicts `{document.Data.Label.Column}`");
        text.Append(document.Data.Image is { } image
            ? $" from images of {image.Width} × {image.Height} pixels (`{image.Column}`).\n\n"
            : $" from {string.Join(", ", document.Data.Features.Select(f => $"`{f.Column}`{(f.Text is null ? "" : " (text)")}"))}.\n\n");

        text.Append("## Metrics\n\nOn ").Append(CultureInfo.InvariantCulture, $"{lineage.ValidationSamples:N0} held-out samples, ")
            .Append(CultureInfo.InvariantCulture, $"after {Algorithms.StepName(spec.Model.Algorithm)} {chosen.Epoch}:\n\n");
        text.Append(CultureInfo.InvariantCulture, $"| | model | baseline ({(spec.Classifies() ? "majority class" : "mean")}) |\n");
        text.Append(CultureInfo.InvariantCulture, $"|---|---|---|\n| loss ({spec.Loss}) | {chosen.Loss:0.####} | |\n");
        foreach (var (metric, value) in chosen.Metrics)
        {
            var baseline = metrics.Baseline is { } known ? Metrics.Show(metric, known[metric]) : "";
            text.Append(CultureInfo.InvariantCulture, $"| {Metrics.Title(metric)} | {Metrics.Show(metric, value)} | {baseline} |\n");
        }
        text.Append('\n');
        foreach (var score in metrics.Scores ?? [])
            text.Append(Describe(score)).Append(".\n\n");
        if (document.Threshold is { } threshold)
            text.Append("It predicts ").Append(threshold.Describe(document.Data.Label)).Append(".\n\n");
        foreach (var warning in metrics.Warnings ?? [])
            text.Append("**Warning:** ").Append(warning).Append("\n\n");
        foreach (var picture in pictures)
            text.Append(CultureInfo.InvariantCulture, $"![{Path.GetFileNameWithoutExtension(picture)}]({picture})\n");
        if (metrics.Importance is { } importance)
            AppendImportance(text, importance);

        text.Append("\n## Architecture\n\n").Append(trained.Architecture).Append('\n');

        text.Append("\n## Training\n\n");
        text.Append(CultureInfo.InvariantCulture, $"On {lineage.TrainingSamples:N0} samples of the dataset `{document.Data.Dataset}`{(document.Data.Where is { } where ? $" where `{where}`" : "")}, ");
        text.Append(CultureInfo.InvariantCulture, $"{trained.Settings}, seed {spec.Seed}. ");
        text.Append(CultureInfo.InvariantCulture, $"Job `{lineage.JobId}`, {lineage.CreatedAt:yyyy-MM-dd}; {lineage.Software}. "
            + $"The full spec and every input file with its version are in `{ModelFiles.Lineage}`.\n");

        if (lineage.Parent is { } parent)
            text.Append(CultureInfo.InvariantCulture, $"Fine-tuned from `{parent}`{(spec.Model.Freeze > 0 ? $", with the first {spec.Model.Freeze} layers frozen" : "")}.\n");
        text.Append("\n## Limitations\n\n");
        text.Append("The model was trained on this data only; its metrics do not carry over to other data. ");
        text.Append(spec.Classifies() ? "It assigns every input to one of its classes, even if none fits." : "Outside the range of the training data, its predictions are meaningless.");
        return text.Append('\n').ToString();
    }

    public static string Describe(ModelScore score) =>
        $"On {score.Rows}: {score.Metric} {Metrics.Show(score.Metric, score.Value)} ± {Metrics.Show(score.Metric, score.Spread)}";

    private static void AppendImportance(StringBuilder text, PermutationImportance importance)
    {
        text.Append("\n## Feature importance\n\nBy how much the ").Append(importance.Metric)
            .Append(" falls on held-out samples when a feature is shuffled:\n\n| feature | importance |\n|---|---|\n");
        foreach (var (column, decrease) in importance.Columns)
        {
            var cell = column.ReplaceLineEndings(" ").Replace("|", "\\|", StringComparison.Ordinal);
            text.Append(CultureInfo.InvariantCulture, $"| `{cell}` | {decrease:0.0000} |\n");
        }
    }
}
