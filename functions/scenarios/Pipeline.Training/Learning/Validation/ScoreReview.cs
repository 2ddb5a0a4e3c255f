using System.Text.RegularExpressions;

namespace Pipeline.Training;

/// <summary>
/// Checks the score of a random split. A model that relies on a date or on a repeated id has seen the neighbours of its validation rows,
/// and a small table has too few of those rows.
/// </summary>
/// <param name="job">The job.</param>
/// <param name="trainer">Trains its model again.</param>
/// <param name="samples">All of its rows, or a sample of them.</param>
/// <param name="importance">What the model relies on, and the metric.</param>
internal sealed partial class ScoreReview(TrainingJob job, FoldTrainer trainer, Samples samples, PermutationImportance importance)
{
    private const int MinRows = 50;
    private const int SmallTableRows = 1_000;
    private const int MinTimes = 5;
    private const int MinSubjects = 5;
    private const int MinIds = 20;

    // A category with fewer values, such as a state, will have the same ones in new rows.
    private const int MinUnnamedIds = 100;
    private const double MinImportance = 0.01;

    // By how much another score may differ from the reported one without a warning.
    private const double MaxOptimism = 0.05;
    private const double MaxNoise = 0.1;

    public List<ModelScore> Scores { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>Measures what applies, and compares it with the score on the validation rows.</summary>
    public void Run(double reported, CancellationToken ct)
    {
        if (job.Spec.Data.ValidationFraction == 0 || samples.Count < MinRows) return;
        var important = FeatureGroup.AllOf(job.Spec.Data).Where(group => importance.Columns.GetValueOrDefault(group.Name) >= MinImportance)
            .OrderByDescending(group => importance.Columns[group.Name]).ToList();
        if (important.Find(IsTime) is { } time)
            Compare(time.Name, HoldOutSpec.Time, $"later rows by '{time.Name}'", Folds.ByTime(ValuesOf(time)), reported, ct);
        if (important.Find(IsRepeatedId) is { } id)
            Compare(id.Name, HoldOutSpec.Group, $"new values of '{id.Name}'", Folds.ByGroup(ValuesOf(id)), reported, ct);
        if (samples.Count > SmallTableRows || Measure($"{Folds.Count} random folds", AtRandom(), ct) is not { } folds) return;
        Scores.Add(folds);
        if (Math.Abs(folds.Value - reported) <= MaxNoise && folds.Spread <= MaxNoise) return;
        var believe = Warnings.Count == 0 ? "Believe" : "For random rows, believe";
        Warnings.Add($"The {folds.Metric} of {Show(reported)} is that of only {job.Index.ValidationCount()} rows. "
            + $"{believe} the cross-validated {Show(folds.Value)} ± {Show(folds.Spread)}.");
    }

    private void Compare(string column, string by, string rows, IEnumerable<Fold> folds, double reported, CancellationToken ct)
    {
        var option = $"train with --validation-{by} {column} (data.validation.{by})";
        if (Measure(rows, folds, ct) is not { } score)
        {
            Warnings.Add($"The model relies on '{column}', so it may do worse on {rows} than on random ones. To measure that, {option}.");
            return;
        }

        Scores.Add(score);
        // A model of a sample is weaker on all rows.
        var isSample = samples.Count < job.Index.TrainingCount();
        var expected = isSample ? Measure(rows, AtRandom().Take(1), ct)?.Value ?? reported : reported;
        if (expected - score.Value <= MaxOptimism && score.Spread <= MaxNoise) return;
        Warnings.Add($"The model relies on '{column}': its {score.Metric} is {Show(reported)} on random rows, but {Show(score.Value)} ± "
            + $"{Show(score.Spread)} on {rows}. For such rows, believe the second. To choose the model by it, {option}.");
    }

    // Null if no fold has a score.
    private ModelScore? Measure(string rows, IEnumerable<Fold> folds, CancellationToken ct)
    {
        if (!trainer.CanTrain(samples.Count)) return null;
        var values = folds.Where(fold => Varies(fold.Training) && Varies(fold.Test)).Select(Score).Where(double.IsFinite).ToList();
        if (values.Count == 0) return null;
        var mean = values.Average();
        var variance = values.Sum(value => Math.Pow(value - mean, 2)) / Math.Max(1, values.Count - 1);
        return new ModelScore(rows, importance.Metric, mean, Math.Sqrt(variance));

        bool Varies(List<int> some) => some.Exists(row => samples.Labels[row] != samples.Labels[some[0]]);

        double Score(Fold fold)
        {
            var test = samples.Subset(fold.Test);
            return Metrics.Of(importance.Metric, trainer.TrainAndPredict(samples.Subset(fold.Training), test, ct).WithLabelsOf(test));
        }
    }

    private IEnumerable<Fold> AtRandom() => Folds.Stratified(samples, job.Spec.Classifies());

    private IEnumerable<double> ValuesOf(FeatureGroup group) => samples.Column(group.Features[0]);

    private string Show(double value) => Metrics.Show(importance.Metric, value);

    private bool IsTime(FeatureGroup group)
    {
        var feature = job.Spec.Data.Features[group.Features[0]];
        if (feature is not { Categories: null, OneHot: null } || !(feature.Clips || TimeName().IsMatch(feature.Column))) return false;
        // The day of a month and the week of a year come again.
        var cycle = feature.Column.ToLowerInvariant() switch { "day" => 31, "week" => 53, _ => double.NegativeInfinity };
        return ValuesOf(group).Any(value => value > cycle) && ValuesOf(group).Distinct().Count() >= MinTimes;
    }

    private bool IsRepeatedId(FeatureGroup group)
    {
        var feature = job.Spec.Data.Features[group.Features[0]];
        var isNamed = FeatureReview.HasIdName(feature.Column) || GroupName().IsMatch(feature.Column);
        if (feature is not { Text: null, Clips: false }) return false;
        var distinct = ValuesOf(group).Distinct().Count();
        if (distinct > 0.9 * samples.Count) return false;
        if (isNamed) return distinct >= (GroupName().IsMatch(feature.Column) ? MinSubjects : MinIds);
        if (feature.Categories is not null && distinct >= MinUnnamedIds) return true;
        return distinct >= MinSubjects && !CycleName().IsMatch(feature.Column)
            && FeatureGroup.AllOf(job.Spec.Data).Where(IsTime).Any(time => IsPanel(group, distinct, time));
    }

    // Repeated measurements: each subject has one row for most of the times.
    private bool IsPanel(FeatureGroup id, int ids, FeatureGroup time) => ValuesOf(id).All(double.IsInteger)
        && 2.0 * samples.Count >= (double)ids * ValuesOf(time).Distinct().Count()
        && ValuesOf(id).Zip(ValuesOf(time)).Distinct().Count() == samples.Count;

    [GeneratedRegex(@"\(|minute|hour|day|week|month|year|^(?:hr|dow|mnth|age|time|period)$", RegexOptions.IgnoreCase)]
    private static partial Regex CycleName();

    [GeneratedRegex(@"^epoch\(|^(?:year|week|day|date|time|timestamp|period)$", RegexOptions.IgnoreCase)]
    private static partial Regex TimeName();

    [GeneratedRegex("^(?:person|customer|user|patient|subject|account|device|firm)$", RegexOptions.IgnoreCase)]
    private static partial Regex GroupName();
}
