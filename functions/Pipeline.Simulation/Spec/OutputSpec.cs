namespace Pipeline.Simulation.Spec;

/// <summary>What a simulation puts out on its way. Figures are put out always, and everything once more at the end.</summary>
/// <param name="Every">Supersteps from one output to the next.</param>
/// <param name="Fields">Whether fields are written as Parquet.</param>
/// <param name="Images">Whether images and an animation of them are drawn.</param>
public sealed record OutputSpec(long Every, bool Fields, bool Images)
{
    /// <summary>The most outputs on the way.</summary>
    public const int MaxOutputs = 10_000;

    /// <summary>The most images.</summary>
    public const int MaxImages = 2_000;

    /// <summary>Whether the fields of all outputs are written to one NetCDF file.</summary>
    internal bool NetCdf { get; private init; }

    /// <summary>Whether the spec sets no interval.</summary>
    internal bool HasDefaultInterval { get; private init; }

    /// <summary>Whether the ranks must output their fields.</summary>
    internal bool NeedsFields => Fields || Images || NetCdf;

    internal static class OutputFields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<int?> Every = Table.Integer("every", 1, int.MaxValue, "Steps between outputs; 1/50 of the total by default.");
        public static readonly SpecField<bool> Images = Table.Flag("images", false, "Whether to draw frames and an animation of them.");
        public static readonly SpecField<bool> Parquet = Table.Flag("fields", false, "Whether to write fields as Parquet.");
        public static readonly SpecField<bool> NetCdf = Table.Flag("netcdf", false, "Whether to write fields to one CF NetCDF file.");
    }

    internal static OutputSpec Read(SpecReader reader, int innerSteps, ProgramPlan? plan)
    {
        var supersteps = Math.Max(1, plan?.Supersteps ?? 1);
        var steps = reader.Read(OutputFields.Every);
        if (steps % innerSteps is > 0)
            reader.Fault("every", $"Outputs are written between supersteps, which have {innerSteps} inner steps each. Use a multiple of {innerSteps}.");
        var images = reader.Read(OutputFields.Images);
        var every = steps / innerSteps ?? Math.Max(1, (supersteps + 49) / 50);
        if (every < 1)
            every = 1;
        var most = images ? MaxImages : MaxOutputs;
        if (supersteps / every > most)
            reader.Fault("every", $"This gives {supersteps / every:N0} outputs; the limit is {most:N0}{(images ? " with images" : "")}. Use {(supersteps / most + 1) * innerSteps} or more.");
        if (images && plan is { Frame: null })
            reader.Fault("images", "This program does not render images. Remove 'images'.");
        var (fields, netCdf) = (reader.Read(OutputFields.Parquet), reader.Read(OutputFields.NetCdf));
        reader.End();
        return new OutputSpec(every, fields, images) { NetCdf = netCdf, HasDefaultInterval = steps is null };
    }
}
