using Pipeline.Grid.Applications;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Grid.Spec;

/// <summary>The spec of a grid job.</summary>
/// <param name="Project">Whose job it is: projects share the volunteers fairly, whatever the number of their jobs.</param>
/// <param name="Application">The application, which volunteers have built in.</param>
/// <param name="Source">What it works on.</param>
/// <param name="Policy">How many results a unit gets, and when they are believed.</param>
/// <param name="Bounds">What a unit takes, where that is not left to the application.</param>
/// <param name="Priority">Jobs of a project with a higher one go first.</param>
/// <param name="Seed">What spot checks are drawn from; null for a number that nobody knows.</param>
internal sealed record GridSpec(
    string Project, IGridApplication Application, GridSource Source, UnitPolicy Policy, UnitBounds Bounds, int Priority, long? Seed)
{
    /// <summary>The project of a spec that names none.</summary>
    public const string DefaultProject = "default";

    /// <summary>How many units may fail before the job does; null for all but one.</summary>
    internal int? MaxFailedUnits { get; init; }

    /// <summary>How many units are sent before one is valid; 0 for all.</summary>
    internal int TrialUnits { get; init; }

    /// <summary>The version of the application that the spec asks for; null for the latest.</summary>
    internal int? Version { get; init; }

    /// <summary>The table that gets the validated rows while the job runs; null for none.</summary>
    internal DatasetTarget? Output { get; init; }

    /// <summary>The datasets that volunteers get data of, as <see cref="DataUse.Inputs"/> names them.</summary>
    internal IReadOnlyList<string> Inputs()
    {
        var files = Application.FilesOf(Source).Append(Source.File).OfType<string>();
        var folders = files.Select(file => file.Split('/')).Where(segments => segments.Length > 1).Select(segments => segments[0]);
        return [.. folders.Append(Source.Dataset).OfType<string>().Distinct(StringComparer.Ordinal).Select(DataUse.Dataset)];
    }

    internal sealed class Fields(SpecTable table, IReadOnlyCollection<IGridApplication> applications)
    {
        public readonly SpecField<string?> Project = table.Text("project",
            "The job's project: letters, digits, '-' and '_'. Projects share the volunteers equally; 'default' by default.", maxLength: 64);
        public readonly SpecField<string?> Application = table.Choice("application", [.. applications.Select(a => a.Name).Distinct().Order(StringComparer.Ordinal)],
            "The application that volunteers run; it is built into their client.", required: true);
        public readonly SpecField<int?> Version = table.Integer("version", 1, int.MaxValue, "The application's version; the latest by default.");
        public readonly SpecField<SpecReader?> Input = table.Section("input", InputTable,
            "The input, a dataset or a file, unless the parameters provide it.", shorthand: "dataset");
        public readonly SpecField<SpecReader?> Output = table.Section("output", GridOutput.Table,
            "A table that gets the validated rows while the job runs.", shorthand: "dataset");
        public readonly UnitPolicy.Fields Policy = new(table);
        public readonly UnitBounds.Fields Bounds = new(table);
        public readonly SpecField<int?> MaxFailedUnits = table.Integer("maxFailedUnits", 0, int.MaxValue,
            "The job fails if more work units do. By default it fails at its end if any has failed.");
        public readonly SpecField<int> TrialUnits = table.Integer("trialUnits", 0, 1_000, Scheduling.Trial.DefaultUnits,
            "How many work units are sent before one is valid. If they all fail, so does the job. 0 sends all at once.");
        public readonly SpecField<long?> Seed = table.Integer("seed", 0, long.MaxValue,
            "Random seed of spot checks; secret by default. Volunteers who know it can predict which work units are not checked.");
    }

    private static readonly SpecTable InputTable = new();
    private static readonly SpecField<string?> InputDataset = InputTable.Text("dataset", "A dataset.", maxLength: ObjectName.MaxSegmentBytes);
    private static readonly SpecField<string?> InputFile = InputTable.Text("file", "A path in the datasets container.", maxLength: ObjectName.MaxPathLength);

    /// <summary>The fields of such specs: each application has parameters of its own, those of its newest version.</summary>
    internal static SpecTable TableOf(IReadOnlyCollection<IGridApplication> applications)
    {
        var table = JobSpec.Fields("grid", "A grid job: volunteers' machines compute its work units.");
        var fields = new Fields(table, applications);
        foreach (var application in applications.GroupBy(a => a.Name, StringComparer.Ordinal).OrderBy(g => g.Key, StringComparer.Ordinal).Select(g => g.MaxBy(a => a.Version)!))
            table.When(fields.Application, application.Name).SectionOrEmpty("parameters", application.Parameters, "Parameters of the application.");
        return table;
    }

    /// <summary>Reads the fields of kind <c>grid</c>.</summary>
    /// <param name="spec">The spec.</param>
    /// <param name="applications">The applications that there are.</param>
    /// <exception cref="SpecException">It is not valid; all faults at once.</exception>
    public static GridSpec Read(JobSpec spec, IReadOnlyCollection<IGridApplication> applications)
    {
        ArgumentNullException.ThrowIfNull(spec);
        var faults = new List<SpecFault>();
        var reader = spec.Read(faults);
        var fields = new Fields(new SpecTable(), applications);
        var project = reader.Read(fields.Project) ?? DefaultProject;
        if (JobId.Fault(project) is not null)
            reader.Fault("project", "A project name must contain only letters, digits, '-' and '_', and start with a letter or a digit.");
        var (name, version) = (reader.Read(fields.Application), reader.Read(fields.Version));
        var application = FindApplication(reader, name, version, applications);
        var (maxFailedUnits, trialUnits) = (reader.Read(fields.MaxFailedUnits), reader.Read(fields.TrialUnits));
        var source = ReadSource(reader, reader.Read(fields.Input), faults);
        var (priority, policy, bounds, seed) = (spec.Priority ?? 0, fields.Policy.Read(reader), fields.Bounds.Read(reader), reader.Read(fields.Seed));
        var output = GridOutput.Read(reader.Read(fields.Output));
        application?.Check(source, faults);
        reader.End();
        if (faults.Count > 0)
            throw new SpecException(faults);
        policy = policy with { FailuresMayAgree = application!.FailsAlike };
        return new GridSpec(project, application.For(source), source, policy, bounds, priority, seed)
        {
            MaxFailedUnits = maxFailedUnits,
            TrialUnits = trialUnits,
            Version = version,
            Output = output,
        };
    }

    private static IGridApplication? FindApplication(SpecReader reader, string? name, int? version, IReadOnlyCollection<IGridApplication> applications)
    {
        if (name is null)
            return null;
        var versions = applications.Where(a => a.Name == name).OrderBy(a => a.Version).ToList();
        var found = version is null ? versions[^1] : versions.Find(a => a.Version == version);
        if (found is null)
            reader.Fault("version",
                $"There is no version {version} of '{name}'. Available versions: {string.Join(", ", versions.Select(a => a.Version))}.");
        return found;
    }

    private static GridSource ReadSource(SpecReader reader, SpecReader? input, List<SpecFault> faults)
    {
        var (dataset, file) = (input?.Read(InputDataset), input?.Read(InputFile));
        if (dataset is not null && file is not null)
            input!.Fault("file", "Set either 'dataset' or 'file', not both.");
        Check(dataset, "/input/dataset", ObjectName.CheckSegment, faults);
        Check(file, "/input/file", ObjectName.CheckPath, faults);
        input?.End();
        return new GridSource(dataset, file, reader.SectionOrEmpty("parameters").Element);
    }

    /// <summary>Notes a name that no object can have.</summary>
    internal static void Check(string? name, string pointer, Action<string> check, List<SpecFault> faults)
    {
        try
        {
            if (name is not null)
                check(name);
        }
        catch (InvalidObjectNameException e)
        {
            faults.Add(new SpecFault(pointer, e.Message));
        }
    }
}
