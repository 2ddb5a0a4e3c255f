namespace Pipeline.Simulation.Programs;

/// <summary>Heat in a plate whose edges are held at a constant temperature.</summary>
internal sealed class HeatDefinition : FivePointDefinition
{
    public override string Name => "heat";

    public override string Summary => "heat conduction in a plate with edges held constant, from your fields or a test case";

    protected override GridFields Grid => Fields.Grid;

    protected override bool Periodic => false;

    protected override FivePointProblem Read(SpecReader parameters, PlaneGrid grid) =>
        new(grid, 0, 0, parameters.Read(Fields.Diffusivity)) { Boundary = parameters.Read(Fields.Boundary) };

    private static class Fields
    {
        public static readonly GridFields Grid = new(new SpecTable());
        public static readonly SpecField<double> Diffusivity = Grid.Table.Number("diffusivity", 1e-9, 1e9, 1, "Thermal diffusivity.");
        public static readonly SpecField<double> Boundary = Grid.Table.Number("boundary", -1e300, 1e300, 0, "The value at the edges.");
    }
}
