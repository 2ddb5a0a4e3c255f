namespace Pipeline.Training;

/// <summary>Counts the rows that a model is asked about although it has seen none like them.</summary>
internal static class TrainingRange
{
    // A few new rows always lie just beyond the extremes of a sample.
    private const double Margin = 0.1;

    /// <summary>The samples with a number outside the range of the training rows.</summary>
    public static int CountOutside(ModelDocument model, Samples samples)
    {
        var ranges = model.Data.Features.Select((_, i) => (Feature: i, Range: Of(model, i))).Where(f => f.Range is not null).ToList();
        return ranges.Count == 0 ? 0 : Enumerable.Range(0, samples.Count).Count(row => ranges.Exists(f =>
            samples.Numbers[(row * samples.Width) + f.Feature] is var value && (value < f.Range!.Value.Min || value > f.Range.Value.Max)));
    }

    // Models of earlier versions have no range. For their dates, which they extrapolate, it is estimated.
    public static (double Min, double Max)? Of(ModelDocument model, int index) => model.Data.Features[index] switch
    {
        { Min: { } min, Max: { } max } => (min - (Margin * (max - min)), max + (Margin * (max - min))),
        { Column: var column } when column.StartsWith("epoch(", StringComparison.Ordinal) && index < model.Scaling.Means.Count =>
            (model.Scaling.Means[index] - (3 * model.Scaling.Deviations[index]),
                model.Scaling.Means[index] + (3 * model.Scaling.Deviations[index])),
        _ => null,
    };
}
