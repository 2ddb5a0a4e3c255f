namespace Pipeline.Training;

/// <summary>The model that a training goes on from.</summary>
/// <param name="Name">The model.</param>
/// <param name="Version">Its version.</param>
/// <param name="Scaling">How it scales: weights mean something only for inputs like those that they have learnt from.</param>
/// <param name="KeepsHead">Whether the last layer's weights are taken over too, and with them the scale of a quantity.</param>
public sealed record ParentModel(string Name, int Version, Scaling Scaling, bool KeepsHead)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Name}/{Version}";

    /// <summary>How a training that goes on from it scales.</summary>
    /// <param name="own">How its own data would be scaled.</param>
    internal Scaling Scale(Scaling own) => KeepsHead ? Scaling : Scaling with { LabelMean = own.LabelMean, LabelDeviation = own.LabelDeviation };
}
