using Pipeline.Simulation.Ranks;

namespace Pipeline.Simulation.Planning;

/// <summary>The memory, work and messages of a program that steps fields with halos on a grid.</summary>
/// <param name="Rows">The grid's rows.</param>
/// <param name="Columns">Its columns.</param>
/// <param name="Reach">How many cells far one time step reads.</param>
/// <param name="Fields">How many fields have halos.</param>
/// <param name="Arrays">How many doubles a rank holds for each cell.</param>
/// <param name="CreateSample">Makes the same program for some rows and columns, with one inner step and no inputs, to be timed.</param>
internal sealed record GridCost(int Rows, int Columns, int Reach, int Fields, double Arrays, Func<int, int, SimulationProgram> CreateSample)
{
    /// <summary>Whether each rank has whole rows.</summary>
    public bool HasWholeRows { get; init; }

    /// <summary>The fewest rows and columns of a rank, whatever its halo.</summary>
    public int MinSide { get; init; } = 1;

    public double Cells => (double)Rows * Columns;

    /// <summary>The fewest rows and columns of a rank.</summary>
    public int SideFor(int innerSteps) => Math.Max(Reach * innerSteps, MinSide);

    public bool Allows(int ranks, int innerSteps)
    {
        var (down, across) = Split(ranks);
        return Math.Min(Rows / down, Columns / across) >= SideFor(innerSteps);
    }

    /// <summary>A rank's memory. A halo is also held in two generations of messages in each direction.</summary>
    public double RankBytes(Layout layout) =>
        (sizeof(double) * Arrays * RankCells(layout, Reach * layout.InnerSteps)) + (4 * HaloBytes(layout));

    /// <summary>The cells that a rank computes in an average time step, with those of its halo.</summary>
    public double RankWork(Layout layout) => RankCells(layout, Reach * (layout.InnerSteps - 1) / 2.0);

    /// <summary>What a rank sends to other ranks in a superstep.</summary>
    public double SentBytes(Layout layout)
    {
        var (down, across) = Split(layout.Ranks);
        var border = (down > 1 ? 2.0 * Columns / across : 0) + (across > 1 ? 2.0 * Rows / down : 0);
        return sizeof(double) * Fields * border * Reach * layout.InnerSteps;
    }

    private double HaloBytes(Layout layout) =>
        sizeof(double) * Fields * (RankCells(layout, Reach * layout.InnerSteps) - RankCells(layout, 0));

    private double RankCells(Layout layout, double margin)
    {
        var (down, across) = Split(layout.Ranks);
        return (Math.Ceiling((double)Rows / down) + (2 * margin)) * (Math.Ceiling((double)Columns / across) + (2 * margin));
    }

    private (int Down, int Across) Split(int ranks)
    {
        var down = HasWholeRows ? ranks : CartesianTopology.Balanced(ranks, Rows, Columns, false, false).Rows;
        return (down, ranks / down);
    }
}
