namespace Pipeline.Training;

/// <summary>How training images are varied, each time they are looked at. What a sample becomes follows from the seed, the epoch and
/// the sample, so that it does not depend on who looks at it.</summary>
/// <param name="Shift">Pixels that an image is moved by at most, across and down.</param>
/// <param name="Flip">Whether every other image is mirrored.</param>
public sealed record AugmentSpec(int Shift, bool Flip)
{
    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<int> Shift = Table.Integer("shift", 0, 64, 0, "Maximum shift of an image in pixels.");
        public static readonly SpecField<bool> Flip = Table.Flag("flip", false,
            "Whether to flip images horizontally at random, with probability 0.5.");
    }

    internal static AugmentSpec Read(SpecReader reader)
    {
        var augment = new AugmentSpec(reader.Read(Fields.Shift), reader.Read(Fields.Flip));
        reader.End();
        return augment;
    }
}
