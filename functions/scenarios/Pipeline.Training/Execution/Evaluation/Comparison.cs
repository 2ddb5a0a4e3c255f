namespace Pipeline.Training;

/// <summary>A version's metrics on the test rows, in the order of the plan.</summary>
/// <param name="Model">The version.</param>
/// <param name="Metrics">The values; null for one that is undefined.</param>
/// <param name="Unscored">The number of rows that it has no prediction for.</param>
internal sealed record VersionResult(ModelReference Model, IReadOnlyList<double?> Metrics, long Unscored);

/// <summary>The outcome of a comparison.</summary>
/// <param name="Promote">The version to promote; null for none.</param>
/// <param name="Summary">What was decided, and why.</param>
internal sealed record PromotionDecision(ModelReference? Promote, string Summary);

/// <summary>The metrics of all versions and of the baseline, on the same rows. The first metric ranks them.</summary>
internal sealed record Comparison(string Metric, IReadOnlyList<VersionResult> Versions, IReadOnlyList<double?> Baseline)
{
    /// <summary>The versions, the best first.</summary>
    public List<VersionResult> Ranked() => [.. Versions.OrderByDescending(version => Score(version.Metrics))];

    /// <summary>Decides on a promotion.</summary>
    /// <param name="current">The version to beat; null for none.</param>
    /// <param name="isPromoted">Whether it is promoted. If not, it must be if it wins, or the newest version would stay in use.</param>
    /// <param name="minimumChange">By how much it must be beaten.</param>
    public PromotionDecision Decide(ModelReference? current, bool isPromoted, double minimumChange)
    {
        var champion = Versions.FirstOrDefault(version => version.Model == current);
        var challengers = Ranked().FindAll(version => version.Model != current);
        if (challengers.Count == 0)
            return new PromotionDecision(null, $"{current} stays in use: there is no other version to compare.");
        if (challengers.Find(version => Objection(version, champion, minimumChange) is null) is { } winner)
        {
            var beaten = champion is null ? DescribeBaseline() : Describe(champion);
            return new PromotionDecision(winner.Model, $"Promoted {Describe(winner)}, which beats {beaten}.");
        }

        var summary = $"{Describe(challengers[0])} was not promoted: {Objection(challengers[0], champion, minimumChange)}.";
        if (champion is null)
            return new PromotionDecision(null, $"{summary} As the only version, it is in use anyway.");
        return isPromoted
            ? new PromotionDecision(null, $"{summary} {current} stays in use.")
            : new PromotionDecision(current, $"{summary} Promoted {current}, as the newest version would be in use otherwise.");
    }

    private string? Objection(VersionResult challenger, VersionResult? champion, double minimumChange)
    {
        if (champion is not null && Score(challenger.Metrics) <= Score(champion.Metrics) + minimumChange)
            return $"it does not beat {Describe(champion)}{(minimumChange > 0 ? " by the minimum change" : "")}";
        if (Score(challenger.Metrics) <= Score(Baseline))
            return $"it does not beat {DescribeBaseline()}";
        return challenger.Unscored > champion?.Unscored ? $"it has predictions for fewer rows than {champion.Model}" : null;
    }

    // Greater is better.
    private double Score(IReadOnlyList<double?> metrics) =>
        (Metrics.GreaterIsBetter(Metric) ? metrics[0] : -metrics[0]) ?? double.NegativeInfinity;

    private string Describe(VersionResult version) => $"{version.Model} ({Show(version.Metrics)})";

    private string DescribeBaseline() => $"the baseline ({Show(Baseline)})";

    private string Show(IReadOnlyList<double?> metrics) => $"{Metric} {Metrics.Show(Metric, metrics[0] ?? double.NaN)}";
}
