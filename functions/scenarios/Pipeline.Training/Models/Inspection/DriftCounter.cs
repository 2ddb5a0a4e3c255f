using System.Data.Common;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>Counts the missing, unseen and out-of-range values of each column that a model reads, and the usual ones by bin.</summary>
internal sealed class DriftCounter
{
    private readonly ModelDocument _model;
    private readonly DataSpec _data;
    private readonly List<Rule> _rules;

    private DriftCounter(ModelDocument model)
    {
        _model = model;
        _data = model.Data;
        _rules = [.. FeatureGroup.AllOf(_data).SelectMany(group => RulesOf(model, group.Name, group.Features[0]))];
    }

    /// <summary>Null if the model has no profile.</summary>
    public static DriftCounter? Create(ModelDocument model) => model.Profile is null ? null : new DriftCounter(model);

    /// <summary>The counts of scored rows.</summary>
    public DriftCounts Count(Samples samples, Predictions predictions)
    {
        var histograms = _model.Profile!.Select((profile, i) => profile.Histogram?.Compare(_data.Features[i].Column, samples.Column(i)))
            .Append(_model.PredictionProfile?.Compare(DriftHistogram.Predictions, Histogram.ValuesOf(predictions)));
        return Count(samples) with { Histograms = [.. histograms.OfType<DriftHistogram>().DistinctBy(one => one.Column)] };
    }

    /// <summary>The counts of rows that have no prediction.</summary>
    public DriftCounts Count(Samples samples)
    {
        var counts = new List<DriftCount>();
        foreach (var rule in _rules)
        {
            var rows = 0;
            for (var at = rule.Feature; at < samples.Numbers.Count; at += samples.Width)
                rows += rule.Matches(samples.Numbers[at]) ? 1 : 0;
            if (rows > 0)
                counts.Add(rule.Count with { Rows = rows });
        }
        return new DriftCounts(samples.Count, counts);
    }

    /// <summary>Adds the current row without checking it, so that rows which the model rejects can be counted too.</summary>
    public void AddRejected(DbDataReader row, Samples rejected)
    {
        foreach (var (index, feature) in _data.Features.Index())
        {
            if (feature.Categories is null)
                rejected.Numbers.Add(row.IsDBNull(index) ? double.NaN : row.GetDouble(index));
            else
                rejected.Numbers.Add(row.IsDBNull(index) ? Category.Missing : Category.NumberOf(row.GetString(index)));
        }
        rejected.Labels.Add(0);
    }

    private static IEnumerable<Rule> RulesOf(ModelDocument model, string column, int index)
    {
        var feature = model.Data.Features[index];
        var profile = model.Profile![index];
        if (feature.Categories is { } categories)
        {
            yield return Create(DriftCounts.Missing, profile.Missing, value => value == Category.Missing);
            var known = Category.Places(categories);
            if (known.Count > 0)
                yield return Create(DriftCounts.Unseen, profile.Unseen, value => value != Category.Missing && !known.ContainsKey(value));
            yield break;
        }

        yield return Create(DriftCounts.Missing, profile.Missing, double.IsNaN);
        if (feature.OneHot is { } width)
        {
            yield return Create(DriftCounts.OutOfRange, 0, value => value < 0 || value >= width || value > Math.Floor(value));
        }
        else if (TrainingRange.Of(model, index) is var (min, max))
        {
            yield return Create(DriftCounts.OutOfRange, 0, value => value < min || value > max, isExpected: feature.Clips);
            if (profile.Tails is { } tails)
                yield return Create(DriftCounts.Extreme, tails.Share, value => value >= min && value <= max && tails.Contain(value));
        }

        Rule Create(string kind, double trainingShare, Predicate<double> matches, bool isExpected = false) =>
            new(index, new DriftCount(column, kind, 0, trainingShare, isExpected), matches);
    }

    private sealed record Rule(int Feature, DriftCount Count, Predicate<double> Matches);
}
