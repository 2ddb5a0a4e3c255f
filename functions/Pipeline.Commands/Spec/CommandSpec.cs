using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>The spec of a command job. <see cref="CommandFields"/> describes each field.</summary>
/// <param name="Command">The program and its arguments.</param>
internal sealed record CommandSpec(IReadOnlyList<string> Command)
{
    public const string Kind = "command";

    /// <summary>The dataset folder to which the command line uploads bundles.</summary>
    public const string BundleFolder = "command-files";

    public IReadOnlyList<string> Bundles { get; init; } = [];

    public IReadOnlyList<string> Files { get; init; } = [];

    [JsonIgnore]
    public IReadOnlyList<KeyValuePair<string, DatasetVersion>> Tables { get; init; } = [];

    public string? Model { get; init; }

    [JsonIgnore]
    public EachSpec Each { get; init; } = new(null, null, [], null);

    public IReadOnlyDictionary<string, string> Parameters { get; init; } = new Dictionary<string, string>();

    public IReadOnlyDictionary<string, string> Env { get; init; } = new Dictionary<string, string>();

    public string? Stdout { get; init; }

    public IReadOnlyList<string> Artifacts { get; init; } = [];

    public OutputSpec? Output { get; init; }

    public TimeSpan Timeout { get; init; }

    public int Retries { get; init; }

    public double ToleratedFailures { get; init; }

    public int? Parallel { get; init; }

    public int? Cpus { get; init; }

    public long? Memory { get; init; }

    public GangSpec? Gang { get; init; }

    public IReadOnlyList<string> Requires { get; init; } = [];

    public string? From { get; init; }

    /// <summary>The program's path in the working folder, if the job brings it along.</summary>
    [JsonIgnore]
    public string? ProgramFile => IsProgramFile(Command[0]) ? FileGlob.Normalize(Command[0]) : null;

    /// <summary>The globs of the files that every task gets.</summary>
    [JsonIgnore]
    public IEnumerable<string> SharedFiles => ProgramFile is { } program ? Files.Append(program) : Files;

    public static bool IsProgramFile(string program) => program.Contains('/', StringComparison.Ordinal) && program[0] != '/';
}

/// <summary>What the tasks of an array job differ in. There is one task for each combination.</summary>
internal sealed record EachSpec(string? File, string? Partition, IReadOnlyList<KeyValuePair<string, string[]>> Values, int? Count);

/// <summary>The files that become rows of a dataset, or a version of a model.</summary>
internal sealed record OutputSpec(string Files, string? Dataset, string Mode, string? Model)
{
    public const string Fail = "fail";
    public const string Append = "append";
    public const string Replace = "replace";

    public IReadOnlyList<string>? Features { get; init; }

    public IReadOnlyList<string>? Classes { get; init; }
}

/// <summary>Ranks that start together.</summary>
internal sealed record GangSpec(string Launcher, int Ranks, int Hosts, string? Checkpoint)
{
    public const string Mpi = "mpi";
    public const string Torch = "torch";

    public int RanksOf(int host) => (Ranks / Hosts) + (host < Ranks % Hosts ? 1 : 0);
}
