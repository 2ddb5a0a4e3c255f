using System.Globalization;
using System.Numerics;
using Pipeline.Simulation.Imaging;
using Pipeline.Simulation.Planning;

namespace Pipeline.Simulation.Programs;

/// <summary>Flows of a shallow fluid on the rotating earth: the simplest model of the atmosphere.</summary>
internal sealed class ShallowWaterDefinition : ProgramDefinition
{
    private const double SecondsPerDay = 86_400;
    private const double MinNotedGain = 20;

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
        public static readonly SpecField<bool> PolarFilter = Table.Flag("polarFilter", false,
            "Whether to slow short waves near the poles, which allows a much longer time step.");
        public static readonly SpecField<double> Perturbation = Table.Number("perturbation", 0, 100, 0,
            "The standard deviation of random noise on the initial height, in metres.");
        public static readonly SpecField<double?> PerturbationScale = Table.Number("perturbationKm", 100, 5_000,
            "Makes that noise smooth over this many kilometres, with winds that balance it, so that the flow carries it.");
        public static readonly SpecField<long> Seed = Table.Integer("seed", 0L, uint.MaxValue, 0L, "The seed of that noise.");
        public static readonly FlowParameters Flow = new(Table);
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
        var conversions = new List<string>();
        var testCase = new WilliamsonCase(number, tilt * Math.PI / 180);
        var flow = await Fields.Flow.ReadAsync(parameters, sphere, testCase, inputs, conversions, cancellationToken);
        List<string> notes = [.. conversions];
        var noise = (Metres: parameters.Read(Fields.Perturbation), Seed: (ulong)parameters.Read(Fields.Seed));
        if (parameters.Has("seed") && !parameters.Has("perturbation"))
            parameters.Fault("seed", "'seed' applies only with 'perturbation'. Set that, or remove the seed.");
        if (parameters.Has("perturbationKm") && !parameters.Has("perturbation"))
            parameters.Fault("perturbationKm", "'perturbationKm' applies only with 'perturbation'. Set that to its size in metres.");
        var eddies = parameters.Read(Fields.PerturbationScale) is { } km ? new BalancedNoise(noise.Metres, km * 1000, noise.Seed) : null;
        var isFiltered = parameters.Read(Fields.PolarFilter);
        var largest = isFiltered ? LargestFilteredTimeStep(sphere, flow) : LargestTimeStep(sphere, flow);
        if (LargestFilteredTimeStep(sphere, flow) / largest is var gain and > MinNotedGain)
            notes.Add(string.Create(CultureInfo.InvariantCulture, $"With 'polarFilter', the time step could be {gain:0} times as long."));
        var timeStep = parameters.Read(Fields.TimeStep) ?? Math.Floor(0.95 * largest * 1000) / 1000;
        if (timeStep > largest)
            parameters.Fault("timeStep", string.Create(CultureInfo.InvariantCulture, $"A time step of {timeStep:g6} s is unstable: gravity waves would cross the narrow cells at the poles too fast. The stability limit is {largest:g6} s."));
        var days = parameters.Read(Fields.Days);
        if (days is not null && run.Steps is not null)
            parameters.Fault("days", "Set either 'days' or 'steps', not both.");
        var inner = run.InnerSteps;
        var steps = days is null ? run.Steps : (long)Math.Ceiling(days.Value * SecondsPerDay / timeStep);
        var total = run.EndsExactly ? steps : null;
        var supersteps = days is { } length && total is null
            ? (long)Math.Ceiling(length * SecondsPerDay / (timeStep * inner)) : (run with { Steps = steps }).Supersteps();
        if (supersteps > int.MaxValue)
            parameters.Fault("days", $"This needs {supersteps:N0} supersteps; the limit is {int.MaxValue:N0}.");
        var grid = CostOf(sphere, flow, isFiltered);
        GridChecks.Check(run, grid);
        notes.Insert(0, string.Create(CultureInfo.InvariantCulture, $"{sphere.Rows} × {sphere.Columns} cells, time step {timeStep:g6} s, "
            + $"stability limit {largest:g6} s, {(total ?? supersteps * inner) * timeStep / SecondsPerDay:g4} days"));
        var degrees = 180 / Math.PI;
        return new ProgramPlan(
            () => new ShallowWaterProgram(sphere, flow, timeStep, inner)
            {
                IsFiltered = isFiltered,
                Perturbation = eddies is null ? noise : default,
                Eddies = eddies,
                TotalSteps = total,
            },
            supersteps, notes)
        {
            Grid = grid,
            TotalSteps = total,
            Warnings = conversions,
            Target = days is { } end ? new TargetTime("days", end * SecondsPerDay, timeStep) : null,
            Rows = new FieldAxis("latitude", sphere.Latitude(0) * degrees, sphere.LatitudeStep * degrees),
            Columns = new FieldAxis("longitude", sphere.Longitude(0) * degrees, sphere.LongitudeStep * degrees),
            Frame = new FrameStyle("height", MapProjection.Mollweide) { WidensScale = true },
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

    // A rank has three fields in three stages, the Coriolis parameter, the ground twice, and at its start the cells of one input.
    private static GridCost CostOf(Sphere sphere, IShallowWaterFlow flow, bool isFiltered)
    {
        var input = flow is InterpolatedFlow given ? Math.Min(4, (double)given.MaxCells / sphere.Rows / sphere.Columns) : 0;
        return new GridCost(sphere.Rows, sphere.Columns, ShallowWaterProgram.Reach, Fields: 3, Arrays: 12 + input, Sample)
        {
            HasWholeRows = isFiltered,
            MinSide = Vector<double>.Count,
        };

        SimulationProgram Sample(int rows, int columns) =>
            new ShallowWaterProgram(new Sphere(rows, columns), new WilliamsonCase(5, 0), timeStep: 0.01, 1) { IsFiltered = isFiltered };
    }

    /// <summary>
    /// With the filter, the fastest waves are where it begins. There the rotation counts too, and winds have time to double.
    /// </summary>
    internal static double LargestFilteredTimeStep(Sphere sphere, IShallowWaterFlow flow)
    {
        var wavenumber = double.Hypot(1 / (PolarFilter.Cosine * sphere.LongitudeStep), 1 / sphere.LatitudeStep) / Sphere.Radius;
        return Math.Sqrt(3) / ((2 * (Math.Sqrt(Sphere.Gravity * flow.Level) + flow.Speed) * wavenumber) + (2 * Sphere.Rotation));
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
