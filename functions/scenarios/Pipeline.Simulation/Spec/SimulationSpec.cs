using Pipeline.Jobs;
using Pipeline.Simulation.Planning;

namespace Pipeline.Simulation.Spec;

/// <summary>The spec of a simulation, as far as it does not depend on the program.</summary>
/// <param name="Program">The program's name.</param>
/// <param name="Ranks">How many ranks.</param>
/// <param name="Hosts">Over how many hosts the ranks are spread.</param>
/// <param name="InnerSteps">Time steps within a superstep.</param>
/// <param name="From">The job from whose last checkpoint this one goes on; null to start anew.</param>
/// <param name="Checkpoints">When checkpoints are written.</param>
/// <param name="Outputs">What is put out.</param>
/// <param name="PeerTimeout">How long a host waits for another's messages before all go back to the last checkpoint.</param>
/// <param name="Plan">What the program makes of its parameters.</param>
internal sealed record SimulationSpec(
    string Program,
    int Ranks,
    int Hosts,
    int InnerSteps,
    string? From,
    CheckpointSpec Checkpoints,
    OutputSpec Outputs,
    TimeSpan PeerTimeout,
    ProgramPlan Plan)
{
    /// <summary>Ranks where the spec names none. Not the processors: hosts may differ in them, and must agree in ranks.</summary>
    public const int DefaultRanks = 2;

    /// <summary>The most ranks that a simulation may have.</summary>
    public const int MaxRanks = 1024;

    /// <summary>The most hosts.</summary>
    public const int MaxHosts = 256;

    /// <summary>Whether the spec sets no checkpoint interval in seconds.</summary>
    internal bool HasDefaultCheckpointSeconds { get; private init; }

    /// <summary>What the job chooses. Until it has, these have their defaults.</summary>
    internal AutoFields Auto { get; private init; } = new(false, false, false);

    /// <summary>The datasets that it is computed from, with those of the jobs that it continues.</summary>
    internal IReadOnlyList<string> Sources { get; init; } = [];

    internal Layout Layout => new(Ranks, Hosts, InnerSteps);

    /// <summary>The time step with which a superstep ends.</summary>
    internal long StepOf(long superstep) => Math.Min(superstep * InnerSteps, Plan.TotalSteps ?? long.MaxValue);

    internal sealed class Fields(SpecTable table, IReadOnlyCollection<ProgramDefinition> programs)
    {
        public readonly SpecField<string?> Program = table.Choice("program", [.. programs.Select(p => p.Name).Order(StringComparer.Ordinal)], "The program.", required: true);
        public readonly SpecField<int> Ranks = table.Integer("ranks", 1, MaxRanks, DefaultRanks, "Number of ranks (subdomains); the fields are bit-identical for any number.");
        public readonly SpecField<int> Hosts = table.CountOrAuto("hosts", MaxHosts,
            "Number of activities that the ranks are distributed across, or auto.");
        public readonly SpecField<int> InnerSteps = table.CountOrAuto("innerSteps", 1_000,
            "Time steps per superstep, or auto; the halo width grows by the same factor.");
        public readonly SpecField<int?> Steps = table.Integer("steps", 1, int.MaxValue,
            "Total number of time steps, for programs that use them.");
        public readonly SpecField<string?> From = table.Text("from", "A job whose last checkpoint this one resumes from.", maxLength: JobId.MaxLength);
        public readonly SpecField<SpecReader> Checkpoints = table.SectionOrEmpty("checkpoints", CheckpointSpec.Fields.Table, "When checkpoints are written, by steps or by seconds.");
        public readonly SpecField<int> PeerTimeout = table.Integer("peerTimeoutSeconds", 1, 3_600, 300,
            "Timeout in seconds for messages from another host, after which all hosts roll back to the last checkpoint.");
        public readonly SpecField<SpecReader> Outputs = table.SectionOrEmpty("outputs", OutputSpec.OutputFields.Table, "Outputs during the run. Metrics are always written.");
    }

    /// <summary>The fields of such specs: each program has parameters of its own.</summary>
    internal static SpecTable TableOf(IReadOnlyCollection<ProgramDefinition> programs)
    {
        var table = JobSpec.Fields("simulation", "A simulation: a program whose ranks exchange messages at every step.");
        var fields = new Fields(table, programs);
        foreach (var program in programs.OrderBy(p => p.Name, StringComparer.Ordinal))
            table.When(fields.Program, program.Name).SectionOrEmpty("parameters", program.Parameters, "Parameters of the program.");
        return table;
    }

    /// <summary>Reads the fields of kind <c>simulation</c>.</summary>
    /// <exception cref="SpecException">It is not valid; all faults at once.</exception>
    public static async Task<SimulationSpec> ReadAsync(JobSpec spec, IReadOnlyCollection<ProgramDefinition> programs, ProgramInputs inputs, CancellationToken cancellationToken)
    {
        var faults = new List<SpecFault>();
        var reader = spec.Read(faults);
        var fields = new Fields(new SpecTable(), programs);
        var program = reader.Read(fields.Program);
        var (ranks, hosts, inner, steps) = (reader.Read(fields.Ranks), reader.Read(fields.Hosts), reader.Read(fields.InnerSteps), reader.Read(fields.Steps));
        var auto = new AutoFields(hosts == SpecTable.Auto && !reader.Has("ranks"), hosts == SpecTable.Auto, inner == SpecTable.Auto);
        (ranks, hosts, inner) =
            inputs.Recall<LayoutChoice>(LayoutChoice.Name)?.Layout ?? new(ranks, Math.Max(1, hosts), Math.Max(1, inner));
        if (hosts > ranks)
            reader.Fault("hosts", $"Cannot distribute {ranks} ranks across {hosts} hosts. Use at most {ranks} hosts.");
        var from = reader.Read(fields.From);
        if (from is not null && JobId.Fault(from) is { } fault)
            reader.Fault("from", fault);
        var checkpoints = CheckpointSpec.Read(reader.Read(fields.Checkpoints), inner, out var hasDefaultSeconds);
        var timeout = reader.Read(fields.PeerTimeout);
        var parameters = reader.SectionOrEmpty("parameters");
        ProgramPlan? plan = null;
        if (programs.FirstOrDefault(p => p.Name == program) is { } definition)
        {
            var run = new RunShape(ranks, steps, inner, reader) { EndsExactly = auto.InnerSteps };
            plan = await definition.PlanAsync(parameters, run, inputs, cancellationToken);
            parameters.End();
        }
        var outputs = OutputSpec.Read(reader.Read(fields.Outputs), inner, plan);
        reader.End();
        if (faults.Count > 0)
            throw new SpecException(faults);
        return new SimulationSpec(program!, ranks, hosts, inner, from, checkpoints, outputs, TimeSpan.FromSeconds(timeout), plan!)
        {
            HasDefaultCheckpointSeconds = hasDefaultSeconds,
            Auto = auto,
        };
    }

    /// <summary>The ranks of a host: the first and how many.</summary>
    public (int First, int Count) RanksOf(int host)
    {
        var (start, end) = Pipeline.Simulation.Ranks.CartesianTopology.Split(Ranks, Hosts, host);
        return (start, end - start);
    }
}
