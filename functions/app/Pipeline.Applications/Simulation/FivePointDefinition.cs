using System.Globalization;
using Pipeline.Simulation.Imaging;
using Pipeline.Simulation.Planning;

namespace Pipeline.Simulation.Programs;

/// <summary>What the programs <c>heat</c> and <c>advection-diffusion</c> share.</summary>
internal abstract class FivePointDefinition : ProgramDefinition
{
    public sealed override SpecTable Parameters => Grid.Table;

    /// <summary>The fields of the parameters, with those of its own.</summary>
    protected abstract GridFields Grid { get; }

    /// <summary>Whether opposite edges are joined.</summary>
    protected abstract bool Periodic { get; }

    public override async Task<ProgramPlan?> PlanAsync(
        SpecReader parameters, RunShape run, ProgramInputs inputs, CancellationToken cancellationToken)
    {
        var initial = await Grid.Initial.ReadAsync(parameters, inputs, cancellationToken);
        var source = await Grid.Source.ReadAsync(parameters, inputs, cancellationToken);
        var grid = ReadGrid(parameters, initial, source);
        var problem = Read(parameters, grid) with
        {
            Amplitude = parameters.Read(Grid.Amplitude),
            InnerSteps = run.InnerSteps,
            TotalSteps = run.EndsExactly ? run.Steps : null,
            Initial = initial,
            Source = source,
        };
        var largest = problem.LargestTimeStep;
        var timeStep = parameters.Read(Grid.TimeStep) ?? 0.9 * largest;
        if (timeStep > largest)
            parameters.Fault("timeStep", string.Create(CultureInfo.InvariantCulture, $"A time step of {timeStep:g6} s is unstable: waves would grow without bound. The stability limit is {largest:g6} s."));
        // A rank has the field in two generations and the source.
        var cost = new GridCost(grid.Rows, grid.Columns, Reach: 1, Fields: 1, Arrays: source is null ? 2 : 3, Sample);
        GridChecks.Check(run, cost);
        problem = problem with { TimeStep = timeStep };
        var field = initial ?? source;
        return new ProgramPlan(() => new FivePointProgram(problem), run.Supersteps(), [.. Notes(problem)])
        {
            Grid = cost,
            TotalSteps = problem.TotalSteps,
            Rows = grid.Y,
            Columns = grid.X,
            Frame = new FrameStyle("u", MapProjection.Plane) { WidensScale = true },
            Units = new Dictionary<string, string>
            {
                ["u"] = initial?.Units ?? "1",
                ["y"] = parameters.Has("spacing") ? "m" : field?.Y.Units ?? "1",
                ["x"] = parameters.Has("spacing") ? "m" : field?.X.Units ?? "1",
            },
        };
    }

    /// <summary>Reads the parameters of its own.</summary>
    protected abstract FivePointProblem Read(SpecReader parameters, PlaneGrid grid);

    private static FivePointProgram Sample(int rows, int columns) =>
        new(new FivePointProblem(PlaneGrid.Of(rows, columns, periodic: false), 0, 0, 1) { InnerSteps = 1 });

    private static IEnumerable<string> Notes(FivePointProblem problem)
    {
        var (grid, limit) = (problem.Grid, problem.LargestTimeStep);
        yield return string.Create(CultureInfo.InvariantCulture,
            $"{grid.Rows} × {grid.Columns} cells, time step {problem.TimeStep:g6} s, stability limit {limit:g6} s");
        if (!problem.IsWave && problem.Peclet > 2)
        {
            yield return string.Create(CultureInfo.InvariantCulture,
                $"The cell Péclet number is {problem.Peclet:g3}; above 2, sharp gradients oscillate. Use a finer grid.");
        }
    }

    private PlaneGrid ReadGrid(SpecReader parameters, FieldData? initial, FieldData? source)
    {
        var (cells, spacing) = (parameters.Read(Grid.Cells), parameters.Read(Grid.Spacing));
        var hasFields = parameters.Has("initial") || parameters.Has("source");
        string[] unused = hasFields ? ["cells", "amplitude"] : ["spacing"];
        foreach (var name in unused.Where(parameters.Has))
            parameters.Fault(name, $"'{name}' applies only {(hasFields ? "without" : "with")} 'initial' or 'source'. Remove it.");
        var (grid, other) = (GridOf(initial, "initial"), GridOf(source, "source"));
        if (grid is null || other is null)
            return grid ?? other ?? PlaneGrid.Of(cells, cells, Periodic);
        if ((grid.Rows, grid.Columns) != (other.Rows, other.Columns))
            parameters.Fault("source", $"It has {other.Rows} × {other.Columns} cells; 'initial' has {grid.Rows} × {grid.Columns}.");
        else if (initial!.X.Coordinates is not null && source!.X.Coordinates is not null && !grid.Matches(other))
            parameters.Fault("source", "Its coordinates differ from those of 'initial'. Interpolate both to the same grid.");
        // Without coordinates of its own, the initial field lies on the grid of the source.
        return initial!.X.Coordinates is null ? other : grid;

        PlaneGrid? GridOf(FieldData? field, string name)
        {
            try
            {
                return field is null ? null : PlaneGrid.Of(field, Periodic, spacing);
            }
            catch (FormatException e)
            {
                parameters.Fault(name, e.Message);
                return null;
            }
        }
    }

    /// <summary>The fields that both have.</summary>
    protected sealed class GridFields(SpecTable table)
    {
        public SpecTable Table => table;

        public SpecField<int> Cells { get; } = table.Integer("cells", 4, 32_768, 128, "Cells along each side.");

        public SpecField<double> Amplitude { get; } = table.Number("amplitude", -1e300, 1e300, 1, "The initial amplitude.");

        public SpecField<double?> TimeStep { get; } = table.Number("timeStep", 1e-300, 1e300, "Time step in seconds; 90% of the stability limit by default.");

        public FieldParameter Initial { get; } = new(table, "initial", "The initial field, which also sets the grid.");

        public FieldParameter Source { get; } = new(table, "source", "What is added to each cell per second.");

        public SpecField<double?> Spacing { get; } =
            table.Number("spacing", 1e-12, 1e12, "The distance between the cells of 'initial' and 'source' in metres.");
    }
}
