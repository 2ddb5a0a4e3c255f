namespace Pipeline.Training;

/// <summary>A candidate of a search.</summary>
/// <param name="Values">What it has in the fields that are searched, as JSON.</param>
/// <param name="Spec">Its spec.</param>
public sealed record Trial(IReadOnlyDictionary<string, string> Values, TrainingSpec Spec);
