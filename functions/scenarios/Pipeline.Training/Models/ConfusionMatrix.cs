namespace Pipeline.Training;

/// <summary>The confusion matrix over the validation samples.</summary>
/// <param name="Classes">The classes.</param>
/// <param name="Counts">One row per actual class, with one count per predicted class.</param>
public sealed record ConfusionMatrix(IReadOnlyList<string> Classes, IReadOnlyList<IReadOnlyList<int>> Counts);
