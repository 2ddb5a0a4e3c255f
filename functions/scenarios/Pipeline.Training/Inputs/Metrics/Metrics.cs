using System.Globalization;

namespace Pipeline.Training;

/// <summary>A figure that tells how good a network is, over all validation samples at once.</summary>
/// <param name="Name">The name in specs.</param>
/// <param name="OfClasses">Whether it is for labels that are classes, or for those that are quantities.</param>
/// <param name="Of">Computes it.</param>
internal sealed record Metric(string Name, bool OfClasses, Func<Predictions, double> Of)
{
    /// <summary>Whether a greater value is a better one.</summary>
    public bool GreaterIsBetter { get; init; } = true;

    /// <summary>Whether people read it in percent.</summary>
    public bool IsShare { get; init; }

    /// <summary>With so many classes or fewer, it is always 1.</summary>
    public int TrivialClasses { get; init; } = 1;

    /// <summary>For a metric of the positive one of two classes, the metric to use for more classes; otherwise null.</summary>
    public string? Multiclass { get; init; }
}

/// <summary>The metrics, apart from the loss. One more is one more entry of <see cref="All"/>.</summary>
internal static class Metrics
{
    public const string BalancedAccuracy = "balanced-accuracy";

    /// <summary>All metrics.</summary>
    public static IReadOnlyList<Metric> All { get; } =
    [
        new("accuracy", true, p => (double)Counts(p).Sum(c => c.Correct) / p.Count) { IsShare = true },
        new(BalancedAccuracy, true, p => Counts(p).Where(c => c.Actual > 0).Average(Recall)) { IsShare = true },
        new("top-2", true, p => Top(p, 2)) { IsShare = true, TrivialClasses = 2 },
        new("top-3", true, p => Top(p, 3)) { IsShare = true, TrivialClasses = 3 },
        new("top-5", true, p => Top(p, 5)) { IsShare = true, TrivialClasses = 5 },
        new("f1", true, p => Macro(p, F1)),
        new("f1-macro", true, p => Macro(p, F1)),
        new("precision-macro", true, p => Macro(p, Precision)),
        new("recall-macro", true, p => Macro(p, Recall)),
        new("f1-binary", true, p => F1(Counts(p)[1])) { Multiclass = "f1-macro" },
        new("precision", true, p => Precision(Counts(p)[1])) { Multiclass = "precision-macro" },
        new("recall", true, p => Recall(Counts(p)[1])) { Multiclass = "recall-macro" },
        new("auc", true, Auc),
        new("mae", false, p => Errors(p).Average(Math.Abs)) { GreaterIsBetter = false },
        new("rmse", false, p => Math.Sqrt(Errors(p).Average(e => e * e))) { GreaterIsBetter = false },
        new("r2", false, R2),
    ];

    private static readonly Dictionary<string, Metric> s_byName = All.ToDictionary(m => m.Name, StringComparer.Ordinal);

    /// <summary>The value of a metric.</summary>
    public static double Of(string metric, Predictions predictions) => s_byName[metric].Of(predictions);

    /// <summary>Whether a greater value is a better one; <paramref name="metric"/> may be the loss.</summary>
    public static bool GreaterIsBetter(string metric) => s_byName.TryGetValue(metric, out var known) && known.GreaterIsBetter;

    /// <summary>A value for people; <paramref name="metric"/> may be the loss.</summary>
    public static string Show(string metric, double value) => s_byName.TryGetValue(metric, out var known) && known.IsShare
        ? string.Create(CultureInfo.InvariantCulture, $"{100 * value:0.00} %")
        : string.Create(CultureInfo.InvariantCulture, $"{value:0.####}");

    /// <summary>The name of a metric for people: <c>f1</c> does not say that it is a macro average.</summary>
    public static string Title(string metric) => metric == "f1" ? "f1 (macro)" : metric;

    /// <summary>Why a metric does not suit this number of classes; null if it does.</summary>
    public static string? Misfit(string name, int classes) => s_byName[name] switch
    {
        { Multiclass: { } other } when classes > 2 => $"'{name}' is for two classes, not {classes}. Use '{other}'.",
        var metric when metric.TrivialClasses >= Math.Max(classes, 2) => $"'{name}' is always 100 % with only {classes} classes.",
        _ => null,
    };

    /// <summary>Declares the field of a spec that names metrics.</summary>
    public static SpecField<IReadOnlyList<string>> Declare(SpecTable table) => table.Texts("metrics",
        $"Metrics besides the loss. Classification: {Names(ofClasses: true)} (accuracy by default; f1 is f1-macro). Regression: "
            + $"{Names(ofClasses: false)} (mae and r2 by default).", maxCount: 20);

    /// <summary>Checks the metrics that a spec names, and gives the usual ones where it names none.</summary>
    public static IReadOnlyList<string> Check(IReadOnlyList<string> given, SpecReader reader, bool classifies, int classes)
    {
        foreach (var (index, name) in given.Index())
        {
            if (!s_byName.TryGetValue(name, out var metric) || metric.OfClasses != classifies)
                reader.Fault("metrics", index, $"'{name}' is not a {(classifies ? "classification" : "regression")} "
                    + $"metric.{NearestName.Hint(name, All.Where(m => m.OfClasses == classifies).Select(m => m.Name))}");
            else if (classes > 0 && Misfit(name, classes) is { } misfit)
                reader.Fault("metrics", index, misfit);
        }
        return given.Count > 0 ? given : classifies ? ["accuracy"] : ["mae", "r2"];
    }

    private static string Names(bool ofClasses) => string.Join(", ", All.Where(m => m.OfClasses == ofClasses).Select(m => m.Name));

    /// <summary>How often the class of each row was taken for the class of each column.</summary>
    public static int[,] Confusion(Predictions predictions)
    {
        var counts = new int[predictions.Outputs, predictions.Outputs];
        for (var i = 0; i < predictions.Count; i++)
            counts[(int)predictions.Labels[i], predictions.ClassOf(i)]++;
        return counts;
    }

    private static double Top(Predictions predictions, int k)
    {
        var right = 0;
        for (var i = 0; i < predictions.Count; i++)
        {
            var scores = predictions.Of(i);
            var label = (int)predictions.Labels[i];
            var before = 0;
            for (var c = 0; c < scores.Length; c++)
                before += scores[c] > scores[label] || (scores[c] == scores[label] && c < label) ? 1 : 0;
            right += before < k ? 1 : 0;
        }
        return (double)right / predictions.Count;
    }

    public static ClassCounts[] Counts(Predictions predictions)
    {
        var counts = new ClassCounts[predictions.Outputs];
        for (var i = 0; i < predictions.Count; i++)
        {
            var (actual, predicted) = ((int)predictions.Labels[i], predictions.ClassOf(i));
            counts[actual].Actual++;
            counts[predicted].Predicted++;
            counts[actual].Correct += actual == predicted ? 1 : 0;
        }
        return counts;
    }

    // The unweighted mean over the classes that occur or are predicted. As in scikit-learn, 0 / 0 is 0.
    private static double Macro(Predictions predictions, Func<ClassCounts, double> score) =>
        Counts(predictions).Where(c => c.Actual + c.Predicted > 0).Average(score);

    private static double F1(ClassCounts c) => 2.0 * c.Correct / Math.Max(c.Actual + c.Predicted, 1);

    private static double Precision(ClassCounts c) => (double)c.Correct / Math.Max(c.Predicted, 1);

    private static double Recall(ClassCounts c) => (double)c.Correct / Math.Max(c.Actual, 1);

    // The mean over the classes that occur, each against all others (Hand and Till 2001 give the choices); ties count half.
    private static double Auc(Predictions predictions)
    {
        var areas = new List<double>();
        for (var c = predictions.Outputs == 2 ? 1 : 0; c < predictions.Outputs; c++)
        {
            var isPositive = Array.ConvertAll(predictions.Labels, label => (int)label == c);
            var positives = isPositive.AsSpan().Count(true);
            if (positives == 0 || positives == isPositive.Length)
                continue;
            var odds = Enumerable.Range(0, predictions.Count).Select(i => predictions.OddsOf(i, c)).ToArray();
            Array.Sort(odds, isPositive);
            var ranks = 0.0;
            for (var first = 0; first < odds.Length;)
            {
                var last = first;
                while (last + 1 < odds.Length && odds[last + 1] == odds[first])
                    last++;
                for (var i = first; i <= last; i++)
                    ranks += isPositive[i] ? ((first + last) / 2.0) + 1 : 0;
                first = last + 1;
            }
            areas.Add((ranks - (positives * (positives + 1.0) / 2)) / ((double)positives * (odds.Length - positives)));
        }
        return areas.Count == 0 ? 0.5 : areas.Average();
    }

    private static IEnumerable<double> Errors(Predictions predictions) => predictions.Values.Zip(predictions.Labels, (value, label) => (double)value - label);

    private static double R2(Predictions predictions)
    {
        var mean = predictions.Labels.Average(l => (double)l);
        var total = predictions.Labels.Sum(l => (l - mean) * (l - mean));
        return total == 0 ? 0 : 1 - (Errors(predictions).Sum(e => e * e) / total);
    }

    internal record struct ClassCounts(int Correct, int Predicted, int Actual);
}
