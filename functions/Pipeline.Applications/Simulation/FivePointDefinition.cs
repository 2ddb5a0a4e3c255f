using System.Globalization;
using Pipeline.Simulation.Imaging;

namespace Pipeline.Simulation.Programs;

/// <summary>What the programs <c>heat</c> and <c>advection-diffusion</c> share.</summary>
internal abstract class FivePointDefinition : ProgramDefinition
{
    public sealed override SpecTable Parameters => Grid.Table;

    /// <summary>The fields of the parameters, with those of its own.</summary>
    protected abstract GridFields Grid { get; }

    public override Task<ProgramPlan?> PlanAsync(SpecReader parameters, RunShape run, ProgramInputs inputs, CancellationToken cancellationToken)
    {
        var (cells, amplitude) = (parameters.Read(Grid.Cells), parameters.Read(Grid.Amplitude));
        var problem = Read(parameters, cells) with { Amplitude = amplitude, InnerSteps = run.InnerSteps };
        var largest = problem.LargestTimeStep;
        var timeStep = parameters.Read(Grid.TimeStep) ?? 0.9 * largest;
        if (timeStep > largest)
            parameters.Fault("timeStep", string.Create(CultureInfo.InvariantCulture, $"A time step of {timeStep:g6} s is unstable: waves would grow without bound. The stability limit is {largest:g6} s."));
        GridChecks.Check(run, cells, cells, problem.InnerSteps, problem.Periodic);
        problem = problem with { TimeStep = timeStep };
        return Task.FromResult<ProgramPlan?>(new ProgramPlan(() => new FivePointProgram(problem), run.Supersteps(),
            [string.Create(CultureInfo.InvariantCulture, $"{cells} × {cells} cells, time step {timeStep:g6} s, stability limit {largest:g6} s")])
        {
            Rows = new FieldAxis("y", problem.Coordinate(0), problem.Spacing),
            Columns = new FieldAxis("x", problem.Coordinate(0), problem.Spacing),
            Frame = new FrameStyle("u", MapProjection.Plane),
        });
    }

    /// <summary>Reads the parameters of its own.</summary>
    protected abstract FivePointProblem Read(SpecReader parameters, int cells);

    /// <summary>The fields that both have.</summary>
    protected sealed class GridFields(SpecTable table)
    {
        public SpecTable Table => table;

        public SpecField<int> Cells { get; } = table.Integer("cells", 4, 32_768, 128, "Cells along each side.");

        public SpecField<double> Amplitude { get; } = table.Number("amplitude", -1e300, 1e300, 1, "The initial amplitude.");

        public SpecField<double?> TimeStep { get; } = table.Number("timeStep", 1e-300, 1e300, "Time step in seconds; 90% of the stability limit by default.");
    }
}
