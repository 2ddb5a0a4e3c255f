using System.Globalization;

namespace Pipeline.Jobs;

/// <summary>The scored rows and the training rows of a column, in the same bins.</summary>
/// <param name="Column">The column or expression, or <see cref="Predictions"/>.</param>
/// <param name="Scored">The scored rows in each bin.</param>
/// <param name="Training">The training rows in each bin.</param>
internal sealed record DriftHistogram(string Column, IReadOnlyList<long> Scored, IReadOnlyList<long> Training)
{
    public const string Predictions = "(prediction)";

    // Real rows never repeat their distribution, so a total variation distance of this much is tolerated in any case.
    private const double UsualDistance = 0.2;
    private const int MinRows = 20;

    /// <summary>The sum with later counts. Those of another model version replace these.</summary>
    public DriftHistogram Add(DriftHistogram later) =>
        Training.SequenceEqual(later.Training) ? this with { Scored = [.. Scored.Zip(later.Scored, (a, b) => a + b)] } : later;

    /// <summary>The bins that have grown, if the distributions differ by more than is tolerated and than chance explains.</summary>
    public ColumnDrift? FindShift(double tolerance, double significanceLevel)
    {
        double scored = Scored.Sum(), training = Training.Sum();
        if (scored < MinRows || training < MinRows) return null;
        var grown = Scored.Zip(Training).Where(bin => bin.First / scored > bin.Second / training).ToList();
        var rows = grown.Sum(bin => bin.First);
        var (share, trainingShare) = (rows / scored, grown.Sum(bin => bin.Second) / training);
        // Hoeffding's inequality, for each set of bins.
        var chance = Math.Sqrt(((Scored.Count * Math.Log(2)) - Math.Log(significanceLevel)) / 2 * ((1 / scored) + (1 / training)));
        var isStuck = Scored.Count(count => count > 0) == 1 && Math.Pow(trainingShare, Math.Min(scored, training)) < significanceLevel;
        if (share - trainingShare <= (isStuck ? tolerance : Math.Max(UsualDistance + tolerance, chance))) return null;
        var what = Column == Predictions ? "the predictions" : $"'{Column}'";
        return new ColumnDrift
        {
            Column = Column,
            Kind = DriftCounts.Distribution,
            Rows = rows,
            Share = share,
            TrainingShare = trainingShare,
            Warning = string.Create(CultureInfo.InvariantCulture, $"The distribution of {what} has shifted: {100 * share:0.#} % of the "
                + $"rows had values that {100 * trainingShare:0.#} % had in training."),
        };
    }
}
