namespace Pipeline.Training;

/// <summary>When a training ends before its last epoch. The weights of its best epoch are kept.</summary>
/// <param name="Metric"><c>loss</c> or one of the spec's metrics, on the validation data.</param>
/// <param name="Patience">Epochs without a better value before it ends.</param>
/// <param name="MinimumChange">How much better a value must be to count.</param>
public sealed record StoppingSpec(string Metric, int Patience, double MinimumChange)
{
    /// <summary>The default of trees and linear models.</summary>
    internal static StoppingSpec ForEstimator(ModelSpec model, string? metric = null)
    {
        metric ??= "loss";
        // Other metrics, such as accuracy, may stay the same over the strongest penalties of a linear model.
        var linearPatience = metric == "loss" ? 2 : LinearLearner.Steps;
        return new StoppingSpec(metric, model.Algorithm == Algorithms.Trees ? 50 : linearPatience, 1e-5);
    }

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string> Metric = Table.Choice("metric", ["loss", .. Metrics.All.Select(m => m.Name)], "loss", "What to monitor: the loss, or one of the spec's metrics.");
        public static readonly SpecField<int?> Patience = Table.Integer("patience", 1, 10_000,
            "Epochs without improvement before training stops.", required: true);
        public static readonly SpecField<double> MinimumChange = Table.Number("minimumChange", 0, 1e9, 0, "Smallest change that counts as an improvement.");
    }

    internal static StoppingSpec Read(SpecReader reader, IReadOnlyList<string> metrics)
    {
        var stopping = new StoppingSpec(reader.Read(Fields.Metric), reader.Read(Fields.Patience) ?? 1, reader.Read(Fields.MinimumChange));
        if (stopping.Metric != "loss" && !metrics.Contains(stopping.Metric))
            reader.Fault("metric", $"'{stopping.Metric}' is not computed. Use one of: {string.Join(", ", metrics.Prepend("loss"))}; "
                + "or add it to 'metrics'.");
        reader.End();
        return stopping;
    }
}
