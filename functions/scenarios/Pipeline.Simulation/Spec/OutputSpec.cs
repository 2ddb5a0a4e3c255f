using System.Numerics;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Simulation.Spec;

/// <summary>What a simulation puts out on its way. Figures are put out always, and everything once more at the end.</summary>
/// <param name="Every">Supersteps from one output to the next.</param>
/// <param name="Fields">Whether fields are written as Parquet.</param>
/// <param name="Images">Whether images and an animation of them are drawn.</param>
internal sealed record OutputSpec(long Every, bool Fields, bool Images)
{
    /// <summary>The most outputs on the way.</summary>
    public const int MaxOutputs = 10_000;

    /// <summary>The most images.</summary>
    public const int MaxImages = 2_000;

    /// <summary>Whether the fields of all outputs are written to one NetCDF file.</summary>
    internal bool NetCdf { get; private init; }

    /// <summary>Whether the spec sets no interval.</summary>
    internal bool HasDefaultInterval { get; private init; }

    /// <summary>The dataset that gets the fields of all outputs; null for none.</summary>
    internal DatasetTarget? Dataset { get; private init; }

    /// <summary>The value of that dataset's column <c>run</c>; null for the job's id.</summary>
    internal string? Run { get; private init; }

    /// <summary>Whether the ranks must output their fields.</summary>
    internal bool NeedsFields => Fields || Images || NetCdf || Dataset is not null;

    internal static class OutputFields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<int?> Every = Table.Integer("every", 1, int.MaxValue, "Steps between outputs; 1/50 of the total by default.");
        public static readonly SpecField<bool> Images = Table.Flag("images", false, "Whether to draw frames and an animation of them.");
        public static readonly SpecField<bool> Parquet = Table.Flag("fields", false, "Whether to write fields as Parquet.");
        public static readonly SpecField<bool> NetCdf = Table.Flag("netcdf", false, "Whether to write fields to one CF NetCDF file.");
        public static readonly SpecField<string?> Dataset = Table.Text("dataset", "A dataset that gets the fields when the job ends.");
        public static readonly SpecField<string> Mode = Table.Choice(
            "mode", [DatasetTarget.Fail, DatasetTarget.Append, DatasetTarget.Replace], DatasetTarget.Fail, "What to do if it has rows.");
        public static readonly SpecField<string?> Run = Table.Text("run", "The value of its column 'run'; the job's id by default.");
    }

    internal static OutputSpec Read(SpecReader reader, int innerSteps, ProgramPlan? plan)
    {
        var supersteps = Math.Max(1, plan?.Supersteps ?? 1);
        var steps = reader.Read(OutputFields.Every);
        if (steps % innerSteps is > 0)
            reader.Fault("every", $"Outputs are written between supersteps, which have {innerSteps} inner steps each. Use a multiple of {innerSteps}.");
        var images = reader.Read(OutputFields.Images);
        var every = steps / innerSteps ?? Math.Max(1, (supersteps + 49) / 50);
        if (steps is null && plan?.TotalSteps is { } total)
            every = DivisibleInterval(total) / innerSteps;
        if (every < 1)
            every = 1;
        var most = images ? MaxImages : MaxOutputs;
        if (supersteps / every > most)
            reader.Fault("every", $"This gives {supersteps / every:N0} outputs; the limit is {most:N0}{(images ? " with images" : "")}. Use {(supersteps / most + 1) * innerSteps} or more.");
        if (images && plan is { Frame: null })
            reader.Fault("images", "This program does not render images. Remove 'images'.");
        var (fields, netCdf) = (reader.Read(OutputFields.Parquet), reader.Read(OutputFields.NetCdf));
        var (dataset, run) = (ReadDataset(reader), reader.Read(OutputFields.Run));
        reader.End();
        return new OutputSpec(every, fields, images) { NetCdf = netCdf, HasDefaultInterval = steps is null, Dataset = dataset, Run = run };
    }

    // The default must not depend on the inner steps that the job chooses, and should leave it a choice.
    private static long DivisibleInterval(long steps)
    {
        const int Multiple = 16;
        var every = (steps + 49) / 50;
        return every < Multiple ? (long)BitOperations.RoundUpToPowerOf2((ulong)every) : (every + Multiple - 1) / Multiple * Multiple;
    }

    private static DatasetTarget? ReadDataset(SpecReader reader)
    {
        var mode = reader.Read(OutputFields.Mode);
        if (reader.Read(OutputFields.Dataset) is not { } name)
        {
            string[] dependent = ["mode", "run"];
            foreach (var field in dependent.Where(reader.Has)) reader.Fault(field, $"'{field}' applies only with 'dataset'. Remove it.");
            return null;
        }

        if (!ObjectName.IsSegment(name) || ConnectedName.Is(name))
            reader.Fault("dataset", "This is not the name of a dataset. Use letters, digits, '-' and '_'.");
        return new DatasetTarget(name, mode, "outputs");
    }
}
