using System.Globalization;
using System.Numerics;
using Pipeline.Simulation.Imaging;

namespace Pipeline.Simulation.Programs;

/// <summary>Flows of a shallow fluid on the rotating earth: the simplest model of the atmosphere.</summary>
internal sealed class ShallowWaterDefinition : ProgramDefinition
{
    private const double SecondsPerDay = 86_400;

    private static readonly string[] s_metres = ["m", "meter", "meters", "metre", "metres", "gpm"];
    private static readonly string[] s_metresPerSecond = ["m s-1", "m/s", "m s**-1", "m s^-1"];

    public override string Name => "shallow-water";

    public override string Summary => "the shallow-water equations on the rotating earth, from your fields or Williamson's test cases";

    public override SpecTable Parameters => Fields.Table;

    private static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<int> Case = Table.Integer("case", 2, 5, 5, "Williamson's case: 2 (a steady flow) or 5 (a flow over a mountain).");
        public static readonly SpecField<double> Tilt = Table.Number("tiltDegrees", -180, 180, 0,
            "Tilt of the flow in case 2, in degrees.");
        public static readonly SpecField<int> Rows = Table.Integer("rows", 8, 8_192, 64, "Cells from pole to pole.");
        public static readonly SpecField<int> Columns = Table.Integer("columns", 8, 16_384, 128, "Cells around the equator.");
        public static readonly SpecField<double?> TimeStep = Table.Number("timeStep", 1e-6, 1e6, "Time step in seconds; just below the stability limit by default.");
        public static readonly SpecField<double?> Days = Table.Number("days", 1e-6, 36_525, "Days to simulate, instead of steps.");
        public static readonly FieldParameter Topography = new(Table, "topography", "The height of the ground in metres.");
        public static readonly FieldParameter Height = new(Table, "height", "The initial height of the free surface in metres.");
        public static readonly FieldParameter U = new(Table, "u", "The initial eastward wind in metres per second.");
        public static readonly FieldParameter V = new(Table, "v", "The initial northward wind in metres per second.");
    }

    public override async Task<ProgramPlan?> PlanAsync(
        SpecReader parameters, RunShape run, ProgramInputs inputs, CancellationToken cancellationToken)
    {
        var number = parameters.Read(Fields.Case);
        if (number is 3 or 4)
            parameters.Fault("case", $"Case {number} is not supported; use 2 (a steady flow) or 5 (a flow over a mountain).");
        var tilt = parameters.Read(Fields.Tilt);
        if (tilt != 0 && number != 2)
            parameters.Fault("tiltDegrees", "Only the flow of case 2 can be tilted. Remove 'tiltDegrees'.");
        var sphere = new Sphere(parameters.Read(Fields.Rows), parameters.Read(Fields.Columns));
        var flow = await ReadFlowAsync(parameters, sphere, new WilliamsonCase(number, tilt * Math.PI / 180), inputs, cancellationToken);
        var largest = LargestTimeStep(sphere, flow);
        var timeStep = parameters.Read(Fields.TimeStep) ?? Math.Floor(0.95 * largest * 1000) / 1000;
        if (timeStep > largest)
            parameters.Fault("timeStep", string.Create(CultureInfo.InvariantCulture, $"A time step of {timeStep:g6} s is unstable: gravity waves would cross the narrow cells at the poles too fast. The stability limit is {largest:g6} s."));
        var days = parameters.Read(Fields.Days);
        if (days is not null && run.Steps is not null)
            parameters.Fault("days", "Set either 'days' or 'steps', not both.");
        var supersteps = days is { } length ? (long)Math.Ceiling(length * SecondsPerDay / (timeStep * run.InnerSteps)) : run.Supersteps();
        if (supersteps > int.MaxValue)
            parameters.Fault("days", $"This needs {supersteps:N0} supersteps; the limit is {int.MaxValue:N0}.");
        GridChecks.Check(run, sphere.Rows, sphere.Columns, Math.Max(ShallowWaterProgram.Reach * run.InnerSteps, Vector<double>.Count), periodicRows: false);
        var inner = run.InnerSteps;
        var degrees = 180 / Math.PI;
        return new ProgramPlan(() => new ShallowWaterProgram(sphere, flow, timeStep, inner), supersteps,
            [string.Create(CultureInfo.InvariantCulture, $"{sphere.Rows} × {sphere.Columns} cells, time step {timeStep:g6} s, stability limit {largest:g6} s, {supersteps * inner * timeStep / SecondsPerDay:g4} days")])
        {
            Target = days is { } end ? new TargetTime("days", end * SecondsPerDay, timeStep) : null,
            Rows = new FieldAxis("latitude", sphere.Latitude(0) * degrees, sphere.LatitudeStep * degrees),
            Columns = new FieldAxis("longitude", sphere.Longitude(0) * degrees, sphere.LongitudeStep * degrees),
            Frame = new FrameStyle("height", MapProjection.Mollweide) { ScalesEachFrame = flow is InterpolatedFlow },
            Staggered = new Dictionary<string, string> { ["u"] = "longitude", ["v"] = "latitude" },
            Units = new Dictionary<string, string>
            {
                ["latitude"] = "degrees_north",
                ["longitude"] = "degrees_east",
                ["height"] = "m",
                ["u"] = "m s-1",
                ["v"] = "m s-1",
            },
        };
    }

    private static async Task<IShallowWaterFlow> ReadFlowAsync(
        SpecReader parameters, Sphere sphere, WilliamsonCase testCase, ProgramInputs inputs, CancellationToken ct)
    {
        var (ground, height) = (await ReadAsync(Fields.Topography, s_metres), await ReadAsync(Fields.Height, s_metres));
        var (u, v) = (await ReadAsync(Fields.U, s_metresPerSecond), await ReadAsync(Fields.V, s_metresPerSecond));
        try
        {
            return (ground ?? height ?? u ?? v) is null ? testCase : new InterpolatedFlow(sphere, testCase, ground, height, u, v);
        }
        catch (FormatException e)
        {
            parameters.Fault(ground is null ? "height" : "topography", e.Message);
            return testCase;
        }

        async Task<GlobalField?> ReadAsync(FieldParameter parameter, string[] units)
        {
            if (await parameter.ReadAsync(parameters, inputs, ct) is not { } field)
                return null;
            try
            {
                return field.Units is null || units.Contains(field.Units, StringComparer.OrdinalIgnoreCase)
                    ? new GlobalField(field)
                    : throw new FormatException($"The field is in '{field.Units}'. Convert it to '{units[0]}', or set 'units' to that.");
            }
            catch (FormatException e)
            {
                parameters.Fault(parameter.Name, e.Message);
                return null;
            }
        }
    }

    /// <summary>Three-stage steps are stable for oscillations of √3 a step. The fastest are gravity waves of two cells in the row at the
    /// pole, carried along by the wind.</summary>
    internal static double LargestTimeStep(Sphere sphere, IShallowWaterFlow flow)
    {
        var speed = Math.Sqrt(Sphere.Gravity * flow.Level);
        var dx = Sphere.Radius * Math.Cos(sphere.Latitude(0)) * sphere.LongitudeStep;
        var dy = Sphere.Radius * sphere.LatitudeStep;
        return Math.Sqrt(3) / (2 * speed * Math.Sqrt(1 / (dx * dx) + 1 / (dy * dy)) + flow.Speed / dx);
    }
}
