namespace Pipeline.Simulation.Programs;

/// <summary>Heat in a square plate whose edges are kept at zero.</summary>
internal sealed class HeatDefinition : FivePointDefinition
{
    public override string Name => "heat";

    public override string Summary => "heat conduction in a square plate with edges held at zero, compared with the exact solution";

    protected override GridFields Grid => Fields.Grid;

    protected override FivePointProblem Read(SpecReader parameters, int cells) => new(cells, false, 0, 0, parameters.Read(Fields.Diffusivity), 1, 0, 1);

    private static class Fields
    {
        public static readonly GridFields Grid = new(new SpecTable());
        public static readonly SpecField<double> Diffusivity = Grid.Table.Number("diffusivity", 1e-9, 1e9, 1, "Thermal diffusivity.");
    }
}
