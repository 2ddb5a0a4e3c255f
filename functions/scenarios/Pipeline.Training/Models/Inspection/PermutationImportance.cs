namespace Pipeline.Training;

/// <summary>By how much a metric falls on validation rows when the values of one column are shuffled.</summary>
/// <param name="Metric">The metric.</param>
/// <param name="Columns">The mean decrease for each column, the greatest first.</param>
internal sealed record PermutationImportance(string Metric, IReadOnlyDictionary<string, double> Columns)
{
    // The number of predictions to spend, unless a wide model needs more for its minimum of rows.
    private const int Budget = 50_000;
    private const int MinRows = 200;
    private const int MaxRepeats = 5;

    /// <param name="data">The features and the label.</param>
    /// <param name="validation">Validation samples in random order.</param>
    /// <param name="predict">The model.</param>
    public static PermutationImportance Measure(DataSpec data, Samples validation, Func<Samples, Predictions> predict)
    {
        var metric = data.Label.Classes.Count switch
        {
            0 => "r2",
            2 => "auc",
            _ => "accuracy",
        };
        var groups = FeatureGroup.AllOf(data);
        var samples = Take(validation, Math.Max(Budget / groups.Count, MinRows), balances: metric == "auc");
        var repeats = Math.Clamp(Budget / groups.Count / samples.Count, 1, MaxRepeats);
        var orders = Enumerable.Range(1, repeats).Select(seed => new SeededRandom((ulong)seed).Permutation(samples.Count)).ToList();
        var intact = Score(samples);
        var decreases = groups.ToDictionary(group => group.Name, group => orders.Average(order => intact - Score(Shuffle(group, order))));
        return new PermutationImportance(
            metric, decreases.Where(column => double.IsFinite(column.Value)).OrderByDescending(column => column.Value).ToDictionary());

        Samples Shuffle(FeatureGroup group, int[] order) =>
            group.Replace(samples, (row, feature) => samples.Numbers[(order[row] * samples.Width) + feature]);

        double Score(Samples rows) => Metrics.Of(metric, predict(rows).WithLabelsOf(rows));
    }

    // The AUC does not depend on the shares of the classes, so a rare class can keep its rows.
    private static Samples Take(Samples samples, int count, bool balances)
    {
        if (samples.Count <= count)
            return samples;
        var all = Enumerable.Range(0, samples.Count);
        var rows = balances ? all.GroupBy(row => samples.Labels[row]).SelectMany(members => members.Take(count / 2)) : all.Take(count);
        return samples.Subset(rows);
    }
}
