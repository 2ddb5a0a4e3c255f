using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>The spec of a command job. <see cref="CommandFields"/> describes each field.</summary>
/// <param name="Command">The program and its arguments.</param>
internal sealed record CommandSpec(IReadOnlyList<string> Command)
{
    public const string Kind = "command";

    public bool InPlace { get; init; }

    public bool SendFolder { get; init; }

    public bool ReturnChanges { get; init; }

    public string? Snapshot { get; init; }

    public IReadOnlyList<string> FilesFrom { get; init; } = [];

    /// <summary>One of the constants of <see cref="ProgramStreams"/>; null for an empty input.</summary>
    public string? Stdin { get; init; }

    public bool RelayOutput { get; init; }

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

    public IReadOnlyList<string> RequiredArtifacts { get; init; } = [];

    [JsonIgnore]
    public IEnumerable<string> NamedOutputs => Artifacts.Union(RequiredArtifacts);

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

    /// <summary>The globs of the files that tasks get, other than by <see cref="Each"/>.</summary>
    [JsonIgnore]
    public IEnumerable<string> SharedFiles => ProgramFile is { } program && !InPlace ? Files.Append(program) : Files;

    public static bool IsProgramFile(string program) => program.Contains('/', StringComparison.Ordinal) && !Path.IsPathRooted(program);
}

/// <summary>What the tasks of an array job differ in. There is one task for each combination.</summary>
internal sealed record EachSpec(string? File, string? Partition, IReadOnlyList<KeyValuePair<string, string[]>> Values, int? Count)
{
    public string? Result { get; init; }
}

/// <summary>The files that become rows of a dataset, or a version of a model.</summary>
internal sealed record OutputSpec(string Files, string? Dataset, string Mode, string? Model)
{
    public const string Fail = DatasetTarget.Fail;
    public const string Append = DatasetTarget.Append;
    public const string Replace = DatasetTarget.Replace;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SameColumns { get; init; }

    public IReadOnlyList<string>? Features { get; init; }

    public IReadOnlyList<string>? Classes { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImageSteps? Image { get; init; }
}

/// <summary>Ranks that start together.</summary>
internal sealed record GangSpec(string Launcher, int Ranks, int Hosts, string? Checkpoint)
{
    public const string Mpi = "mpi";
    public const string Torch = "torch";

    private static readonly string[] s_fileExtensions =
        [".pt", ".pth", ".cpt", ".restart", ".h5", ".pkl", ".npz", ".safetensors", ".json"];

    public bool? CheckpointIsFile { get; init; }

    /// <summary>Whether the checkpoint is a folder to create, unless a local file has its name.</summary>
    [JsonIgnore]
    public bool HasCheckpointFolder => !(CheckpointIsFile ?? s_fileExtensions.Contains(Path.GetExtension(Checkpoint ?? "")));

    public int RanksOf(int host) => (Ranks / Hosts) + (host < Ranks % Hosts ? 1 : 0);
}
