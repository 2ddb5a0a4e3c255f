namespace Pipeline.Simulation.Programs;

/// <summary>Advection and diffusion on a rectangle. Without a user's fields it is one sine wave each way on the unit square.</summary>
/// <param name="Grid">The cells.</param>
/// <param name="VelocityX">To the right, in length units per second.</param>
/// <param name="VelocityY">Upwards.</param>
/// <param name="Diffusivity">In length units² per second.</param>
internal sealed record FivePointProblem(PlaneGrid Grid, double VelocityX, double VelocityY, double Diffusivity)
{
    /// <summary>The amplitude of the wave at the start.</summary>
    public double Amplitude { get; init; }

    /// <summary>In seconds.</summary>
    public double TimeStep { get; init; }

    /// <summary>Time steps within a superstep.</summary>
    public int InnerSteps { get; init; }

    /// <inheritdoc cref="ProgramPlan.TotalSteps"/>
    public long? TotalSteps { get; init; }

    /// <summary>The value beyond the edges of a grid that is not periodic.</summary>
    public double Boundary { get; init; }

    /// <summary>The user's initial field.</summary>
    public FieldData? Initial { get; init; }

    /// <summary>What is added to each cell per second.</summary>
    public FieldData? Source { get; init; }

    /// <summary>Whether <see cref="Exact"/> is the solution.</summary>
    public bool IsWave => Initial is null && Source is null;

    public FivePointWeights Weights
    {
        get
        {
            var (dx, dy) = (Grid.X.Spacing, Grid.Y.Spacing);
            var (spreadX, spreadY) = (Diffusivity * TimeStep / (dx * dx), Diffusivity * TimeStep / (dy * dy));
            var (x, y) = (VelocityX * TimeStep / (2 * dx), VelocityY * TimeStep / (2 * dy));
            return new FivePointWeights(1 - 2 * (spreadX + spreadY), spreadX + x, spreadX - x, spreadY + y, spreadY - y);
        }
    }

    /// <summary>The largest time step for which no wave grows: von Neumann's condition for both terms.</summary>
    public double LargestTimeStep
    {
        get
        {
            var (dx, dy) = (Grid.X.Spacing, Grid.Y.Spacing);
            var spreading = dx * dx / (2 * (1 + dx * dx / (dy * dy)) * Diffusivity);
            var speed = VelocityX * VelocityX + VelocityY * VelocityY;
            return speed == 0 ? spreading : Math.Min(spreading, 2 * Diffusivity / speed);
        }
    }

    /// <summary>The cell Péclet number. Above 2, central differences oscillate at sharp gradients.</summary>
    public double Peclet => Math.Max(Math.Abs(VelocityX) * Grid.X.Spacing, Math.Abs(VelocityY) * Grid.Y.Spacing) / Diffusivity;

    public double Exact(int row, int column, double time)
    {
        var k = Grid.Periodic ? 2 * Math.PI : Math.PI;
        var wave = Amplitude * Math.Exp(-2 * k * k * Diffusivity * time)
            * Math.Sin(k * (Coordinate(column) - VelocityX * time)) * Math.Sin(k * (Coordinate(row) - VelocityY * time));
        return Boundary == 0 ? wave : wave + Boundary;
    }

    private double Coordinate(int index) => (Grid.Periodic ? index : index + 1) * Grid.X.Spacing;
}
