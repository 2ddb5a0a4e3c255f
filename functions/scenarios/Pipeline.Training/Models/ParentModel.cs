namespace Pipeline.Training;

/// <summary>The model that a training goes on from.</summary>
/// <param name="Name">The model.</param>
/// <param name="Version">Its version.</param>
/// <param name="Scaling">How it scales: weights mean something only for inputs like those that they have learnt from.</param>
/// <param name="KeepsHead">Whether the last layer's weights are taken over too, and with them the scale of a quantity.</param>
public sealed record ParentModel(string Name, int Version, Scaling Scaling, bool KeepsHead)
{
    /// <summary>Its classes, empty for a regression; null in jobs that earlier versions started.</summary>
    public IReadOnlyList<string>? Classes { get; init; }

    /// <summary>The number of its outputs.</summary>
    public int Outputs { get; init; }

    /// <summary>For each output of a job, the output of this model for the same class, or -1, and what to multiply its weights by.
    /// Null to start a new last layer.</summary>
    internal (int Output, float Factor)[]? Match(TrainingSpec spec)
    {
        var (own, theirs) = (spec.Data.Label.Classes, Classes!.ToList());
        if (own.Count == 0 || theirs.Count == 0)
            return own.Count == theirs.Count ? [(0, 1)] : null;
        if (spec.Outputs() > 1 && Outputs > 1)
            return own.Any(theirs.Contains) ? [.. own.Select(name => (theirs.IndexOf(name), 1f))] : null;
        // A single output is the log odds of the second class.
        if (Outputs > 1 || !own.All(theirs.Contains))
            return null;
        var sign = own[0] == theirs[0] ? 1f : -1f;
        return spec.Outputs() == 1 ? [(0, sign)] : [(0, -sign / 2), (0, sign / 2)];
    }

    /// <summary>The same, once the job's classes are known.</summary>
    internal ParentModel For(TrainingSpec spec) => Classes is null ? this : this with { KeepsHead = Match(spec) is not null };

    /// <inheritdoc/>
    public override string ToString() => $"{Name}/{Version}";

    /// <summary>How a training that goes on from it scales.</summary>
    /// <param name="own">How its own data would be scaled.</param>
    internal Scaling Scale(Scaling own) => KeepsHead ? Scaling : Scaling with { LabelMean = own.LabelMean, LabelDeviation = own.LabelDeviation };
}
