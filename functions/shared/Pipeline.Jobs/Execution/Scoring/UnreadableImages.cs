using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The scored rows whose images cannot be decoded.</summary>
/// <param name="Count">The number of rows.</param>
/// <param name="Examples">A sentence for each of the first few, with its file and its error.</param>
internal sealed record UnreadableImages(long Count, IReadOnlyList<string> Examples)
{
    public const int MaxExamples = 3;

    public UnreadableImages Add(UnreadableImages? other) =>
        other is null ? this : new(Count + other.Count, [.. Examples.Union(other.Examples).Take(MaxExamples)]);

    public string Describe() =>
        $"There is no prediction for {ReadReport.Plural(Count, "image")} that cannot be read. {string.Join(' ', Examples)}";
}
