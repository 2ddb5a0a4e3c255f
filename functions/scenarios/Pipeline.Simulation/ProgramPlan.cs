using Pipeline.Simulation.Imaging;
using Pipeline.Simulation.Planning;

namespace Pipeline.Simulation;

/// <summary>What a program's definition makes of a spec.</summary>
/// <param name="Create">Makes a rank's program.</param>
/// <param name="Supersteps">How many supersteps it takes at most.</param>
/// <param name="Notes">What a person should know, for instance the time step that was chosen.</param>
public sealed record ProgramPlan(Func<SimulationProgram> Create, long Supersteps, IReadOnlyList<string> Notes)
{
    /// <summary>The unit of <see cref="SimulationProgram.Time"/>: <c>s</c>, or what a program without time counts.</summary>
    public string TimeUnit { get; init; } = "s";

    /// <summary>Name and coordinate of the rows of fields; null for their numbers.</summary>
    public FieldAxis? Rows { get; init; }

    /// <summary>Name and coordinate of the columns of fields; null for their numbers.</summary>
    public FieldAxis? Columns { get; init; }

    /// <summary>How images of the program are drawn; null where there are none.</summary>
    public FrameStyle? Frame { get; init; }

    /// <summary>The units of fields and axes by their names, as UDUNITS strings such as <c>m s-1</c>, for NetCDF output.</summary>
    public IReadOnlyDictionary<string, string> Units { get; init; } = new Dictionary<string, string>();

    /// <summary>The bytes that all ranks hold together, in equal shares; null if unknown. A job that cannot fit is then rejected.</summary>
    public long? MemoryBytes { get; init; }

    /// <summary>Those of the notes that the finished job repeats, because they say how an input was changed.</summary>
    internal IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>What a program on a grid costs in any layout; null for other programs.</summary>
    internal GridCost? Grid { get; init; }

    /// <summary>The time steps of the whole run if the last superstep is cut short to end there; otherwise null.</summary>
    internal long? TotalSteps { get; init; }

    /// <summary>The fields that lie on the lower edges of the cells along an axis, with that axis's name.</summary>
    internal IReadOnlyDictionary<string, string> Staggered { get; init; } = new Dictionary<string, string>();

    /// <summary>The time at which the spec wants the run to end; null if it gives the steps instead.</summary>
    internal TargetTime? Target { get; init; }

    /// <summary>The vector of the final state that is the program's result; null if the diagnostics are.</summary>
    internal string? Solution { get; init; }
}

/// <summary>A time from which a plan's steps were counted, as if the run started at 0.</summary>
/// <param name="Parameter">The parameter that gives it.</param>
/// <param name="End">The time, in seconds.</param>
/// <param name="Step">The time step, in seconds.</param>
internal sealed record TargetTime(string Parameter, double End, double Step)
{
    /// <summary>Why a run that continues from a checkpoint would end at another time; null if it would not.</summary>
    public string? FindMismatch(long step, double time, int innerSteps)
    {
        if (Math.Abs((step * Step) - time) < Step / 2) return null;
        if (time >= End) return $"The checkpoint is already at or beyond the end of this job. Raise '{Parameter}'.";
        var steps = step + ((long)Math.Ceiling((End - time) / (Step * innerSteps)) * innerSteps);
        return $"The checkpoint was reached with another time step, so '{Parameter}' does not tell the number of steps. "
            + $"To end at that time, remove '{Parameter}' and set \"steps\": {steps}.";
    }
}
