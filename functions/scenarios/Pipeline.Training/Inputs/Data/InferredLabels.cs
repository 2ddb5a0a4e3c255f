using System.Globalization;
using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>
/// Finds the classes that a spec does not list. Each task counts its labels and stores them as they are, strings by
/// <see cref="Category.NumberOf"/>. The classes follow from all counts, and samples get their class numbers when they are loaded.
/// </summary>
internal sealed class InferredLabels(LabelSpec label)
{
    // Integers with more values are a quantity, unless the spec says otherwise.
    private const int MaxIntegerClasses = 20;

    private const string Advice = "Fix data.label; for a regression, set 'loss' to mse.";

    private Dictionary<double, long>? _counts = label.Inferred is null ? null : [];

    /// <summary>Counts the label of a sample.</summary>
    /// <exception cref="TrainingException">It must be a class, and cannot be.</exception>
    public void Add(double value, bool forValidation)
    {
        if (_counts is null)
            return;
        CollectionsMarshal.GetValueRefOrAddDefault(_counts, value, out _) += forValidation ? 0 : 1;
        var isName = label.IsText || IsInteger(value);
        if (label.Inferred == LabelSpec.InferTask && (!isName || _counts.Count > MaxIntegerClasses))
            _counts = null;
        else if (!isName)
            throw new TrainingException($"The label '{label.Column}' has the value {Name(value)}, which is not an integer.", Advice);
        else if (_counts.Count > LabelSpec.MaxClasses)
            throw TooMany(label);
    }

    /// <summary>The counts for <see cref="DataReport.Labels"/>.</summary>
    public Dictionary<string, long>? Counts(Dictionary<double, string> names) =>
        _counts?.ToDictionary(c => label.IsText ? names[c.Key] : Name(c.Key), c => c.Value, StringComparer.Ordinal);

    /// <summary>Whether a number can name a class.</summary>
    public static bool IsInteger(double value) => double.IsInteger(value) && Math.Abs(value) <= int.MaxValue;

    /// <summary>Whether integers are few and repeated, as classes are.</summary>
    public static bool LookLikeClasses(int values, long rows) => values <= MaxIntegerClasses && rows >= 3 * values;

    /// <summary>The classes, in order; none for a regression.</summary>
    /// <exception cref="TrainingException">There are too few or too many.</exception>
    public static IReadOnlyList<string> Classes(LabelSpec label, IReadOnlyList<DataReport> reports)
    {
        if (label.Inferred is null)
            return label.Classes;
        if (reports.Any(r => r.Labels is null))
            return [];
        var names = reports.SelectMany(r => r.Labels!.Keys).Distinct(StringComparer.Ordinal).ToList();
        var rows = reports.Sum(r => r.Count + r.Validation.Values.Sum(p => (long)p.Count));
        if (label.Inferred == LabelSpec.InferTask && !LookLikeClasses(names.Count, rows))
            return [];
        if (names.Count > LabelSpec.MaxClasses)
            throw TooMany(label);
        if (names.Count < 2 && reports.Select(r => r.Skipped).Aggregate(SkippedImages.Add) is { } skipped)
            throw new TrainingException($"Only one class has images that can be read. {skipped.Describe()}", "Fix the files.");
        return names.Count < 2
            ? throw new TrainingException($"The label '{label.Column}' has the same value in every row.", "Fix data.label or data.where.")
            : [.. label.IsText ? names.Order(StringComparer.Ordinal) : names.OrderBy(Number)];
    }

    /// <summary>Sets <see cref="DataReport.Classes"/>, once the classes are known.</summary>
    public static IReadOnlyList<DataReport> WithClassCounts(IReadOnlyList<DataReport> reports, LabelSpec label) =>
        label is { Inferred: not null, Classes.Count: > 0 }
            ? [.. reports.Select(r => r with { Classes = [.. label.Classes.Select(name => r.Labels!.GetValueOrDefault(name))] })]
            : reports;

    /// <summary>Replaces stored labels with the numbers of their classes.</summary>
    public static void Renumber(Samples samples, LabelSpec label)
    {
        if (label is not { Inferred: not null, Classes.Count: > 0 })
            return;
        var numbers = label.Classes.Index().ToDictionary(c => label.IsText ? Category.NumberOf(c.Item) : Number(c.Item), c => c.Index);
        foreach (ref var value in CollectionsMarshal.AsSpan(samples.Labels))
            value = numbers[value];
    }

    // Adding zero turns -0 into 0.
    private static string Name(double value) => (value + 0.0).ToString(CultureInfo.InvariantCulture);

    private static double Number(string name) => double.Parse(name, CultureInfo.InvariantCulture);

    private static TrainingException TooMany(LabelSpec label) =>
        new($"The label '{label.Column}' has more than {LabelSpec.MaxClasses:N0} distinct values, too many for classes.", Advice);
}
