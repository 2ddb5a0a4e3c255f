namespace Pipeline.Simulation.Programs;

/// <summary>A quantity that a steady wind carries round a periodic square while it spreads.</summary>
internal sealed class AdvectionDiffusionDefinition : FivePointDefinition
{
    public override string Name => "advection-diffusion";

    public override string Summary => "advection and diffusion on a periodic rectangle, from your fields or a test case";

    protected override GridFields Grid => Fields.Grid;

    protected override bool Periodic => true;

    protected override FivePointProblem Read(SpecReader parameters, PlaneGrid grid) =>
        new(grid, parameters.Read(Fields.VelocityX), parameters.Read(Fields.VelocityY), parameters.Read(Fields.Diffusivity));

    private static class Fields
    {
        public static readonly GridFields Grid = new(new SpecTable());
        public static readonly SpecField<double> VelocityX =
            Grid.Table.Number("velocityX", -1e6, 1e6, 1, "Horizontal velocity, in length units per second.");
        public static readonly SpecField<double> VelocityY =
            Grid.Table.Number("velocityY", -1e6, 1e6, 0.5, "Vertical velocity, in length units per second.");
        public static readonly SpecField<double> Diffusivity = Grid.Table.Number("diffusivity", 1e-9, 1e9, 0.02, "Diffusivity.");
    }
}
