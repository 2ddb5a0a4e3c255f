namespace Pipeline.Training;

/// <summary>A model's prediction for one row.</summary>
/// <param name="Label">The predicted class, for classification.</param>
/// <param name="Probability">The probability of the predicted class, from 0 to 1.</param>
/// <param name="Probabilities">The probability of each class, if there are only a few classes.</param>
/// <param name="Value">The predicted value, for regression.</param>
public sealed record Prediction(string? Label, double? Probability, IReadOnlyDictionary<string, double>? Probabilities, double? Value)
{
    /// <summary>The columns that moved the value or the probability most, each with its effect; null unless it was requested.</summary>
    public IReadOnlyDictionary<string, double>? Explanation { get; init; }
}
