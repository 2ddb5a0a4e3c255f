using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>The images that a training has left out because they cannot be read.</summary>
/// <param name="Count">How many.</param>
/// <param name="First">Where the first is, and what is wrong with it.</param>
internal sealed record SkippedImages(long Count, string First)
{
    /// <summary>The distinct labels of the images; null for a regression, and in reports before version 1.6.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Labels { get; init; }

    public static SkippedImages? Add(SkippedImages? earlier, SkippedImages? later)
    {
        if (earlier is null || later is null) return earlier ?? later;
        var labels = (earlier.Labels ?? []).Union(later.Labels ?? []).Take(LabelSpec.MaxClasses).ToList();
        return earlier with { Count = earlier.Count + later.Count, Labels = labels.Count > 0 ? labels : null };
    }

    public string Describe() => $"Skipped {ReadReport.Plural(Count, "image")} that cannot be read. {First}";

    /// <summary>Checks that each class of the skipped images has others to learn from.</summary>
    /// <param name="label">The label, with its classes.</param>
    /// <param name="reports">The reports of all tasks, with their counts of classes.</param>
    /// <exception cref="TrainingException">A class has none.</exception>
    public void EnsureNoClassIsLost(LabelSpec label, IReadOnlyList<DataReport> reports)
    {
        if (label.Classes.Count == 0) return;
        var learned = label.Classes.Index().Where(one => reports.Any(report => report.Classes?[one.Index] > 0)).Select(one => one.Item);
        if (Labels?.Except(learned).ToList() is not { Count: > 0 } lost) return;
        throw new TrainingException($"No training image of the class {FileNames.Some(lost)} can be read. {Describe()}",
            "Fix the files, or leave the class out with data.where.");
    }
}
