namespace Pipeline.Training;

/// <summary>How a classifier of two classes gets its decision threshold.</summary>
/// <param name="Maximize">The metric that chooses it on the validation rows; null if it is given.</param>
/// <param name="Probability">The given threshold.</param>
/// <param name="Class">The class that it applies to; null for the rare one, or else the second.</param>
internal sealed record ThresholdSpec(string? Maximize, double? Probability, string? Class)
{
    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Maximize = Table.Choice("maximize", ["f1", Metrics.BalancedAccuracy],
            "Chooses the threshold with the best value of this metric on the validation rows. Here f1 is that of the class.");
        public static readonly SpecField<double?> Probability = Table.Number("probability", 0.0001, 0.9999, "A fixed threshold.");
        public static readonly SpecField<string?> Class = Table.Text("class",
            "The class that is predicted above the threshold; by default the rare one, or else the second.");
    }

    public static ThresholdSpec Read(SpecReader reader)
    {
        var threshold = new ThresholdSpec(reader.Read(Fields.Maximize), reader.Read(Fields.Probability), reader.Read(Fields.Class));
        if (reader.Has("maximize") == reader.Has("probability"))
            reader.Fault(null, "Set exactly one of 'maximize' and 'probability'.");
        reader.End();
        return threshold;
    }

    /// <exception cref="TrainingException">It does not suit the label's classes.</exception>
    public void Check(IReadOnlyList<string> classes)
    {
        if (classes.Count != 2)
        {
            var found = classes.Count == 0 ? "is a quantity" : $"has {classes.Count}";
            throw new TrainingException($"A threshold needs two classes, but the label {found}.", "Remove the threshold.");
        }
        if (Class is not null && !classes.Contains(Class))
            throw new TrainingException($"The label has no class '{Class}'.", $"Set the threshold for '{classes[0]}' or '{classes[1]}'.");
    }
}
