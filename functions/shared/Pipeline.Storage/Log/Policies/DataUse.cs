namespace Pipeline.Storage;

/// <summary>What somebody wants to do with data: which data is read, and where what is made of it goes.</summary>
/// <param name="By">Who, for logs: <c>job 20260131-…</c>, <c>stream vwap</c>.</param>
/// <param name="Inputs">What is read, each as container and name: <c>datasets/flights</c>.</param>
/// <param name="Outputs">What is written, in the same form.</param>
public sealed record DataUse(string By, IReadOnlyList<string> Inputs, IReadOnlyList<string> Outputs)
{
    /// <summary>The file, in the folder of some data, that says where the data may be.</summary>
    internal const string PolicyFile = "_policy.json";

    private const string HubFolder = "hubs/";

    /// <summary>Whether some of the data is known to have a policy.</summary>
    internal bool IsConfidential { get; init; }

    /// <summary>For the audit log: the SQL command, such as <c>COPY</c>, or the kind of job.</summary>
    internal string? Action { get; init; }

    /// <summary>Whether it only names the data, as a plan does, or a workflow, whose steps do the reading and writing.</summary>
    internal bool IsMetadataOnly { get; init; }

    /// <summary>Whether the caller receives the rows as a file.</summary>
    internal bool IsDownload { get; init; }

    /// <summary>For what retains values of its inputs, as a model does, the earliest time whose rows it may have.</summary>
    internal DateTimeOffset? ReadAt { get; init; }

    /// <summary>Whether it may read an earlier version of an input.</summary>
    internal bool TravelsInTime { get; init; }

    /// <summary>The inputs that only plain views read, with the rights of their owners.</summary>
    internal IReadOnlyList<string> ViewSources { get; init; } = [];

    /// <summary>The connections that are written to, each as <see cref="Connection"/> names it.</summary>
    internal IReadOnlyList<string> WrittenConnections { get; init; } = [];

    /// <summary>Whether it tells more than its inputs and outputs do, so that with grants only its owner may see it.</summary>
    internal bool IsPrivate { get; init; }

    /// <summary>Whether it sends its inputs to people who are not users of the app.</summary>
    internal bool IsPublic { get; init; }

    /// <summary>
    /// For work that only reads: receives the write of its audit record, which it must await before it reveals anything. With null, or
    /// under a policy, the admission waits for that write.
    /// </summary>
    internal Action<Task>? OnAuditing { get; init; }

    /// <summary>For a query, identifies the versions of all its inputs, which it has resolved already; null if one is unknown.</summary>
    internal string? Versions { get; init; }

    /// <summary>Whether it is a part of a query or a job whose grants have been checked.</summary>
    internal bool IsAdmitted { get; init; }

    /// <summary>For a stored model or stream, the user who created it; null if that is unknown.</summary>
    internal string? Owner { get; init; }

    /// <summary>What it used earlier. A stream's state and alerts, or a spec's literals, may still have values of that.</summary>
    internal IReadOnlyList<string> FormerSubjects { get; init; } = [];

    /// <summary>For a stream that SQL has defined, the view whose rows its other outputs get; otherwise null.</summary>
    internal string? MainOutput { get; init; }

    /// <summary>All that it reads and writes.</summary>
    internal IEnumerable<string> Subjects => Inputs.Union(Outputs).Union(WrittenConnections);

    /// <summary>Ways by which rows leave the app's own store, as errors call them: a webhook, another event hub.</summary>
    public IReadOnlyList<string> LeavesBy { get; init; } = [];

    /// <summary>The names of the datasets that are read.</summary>
    public IEnumerable<string> InputDatasets => Datasets(Inputs);

    /// <summary>The names of the datasets that are written.</summary>
    public IEnumerable<string> OutputDatasets => Datasets(Outputs);

    /// <summary>A dataset, as inputs and outputs write it.</summary>
    public static string Dataset(string name) => $"{DatasetFolders.Container}/{name}";

    /// <summary>A job's result, as inputs and outputs write it.</summary>
    public static string Result(string jobId) => $"results/{jobId}";

    /// <summary>A model, as inputs and outputs write it.</summary>
    public static string Model(string name) => $"models/{name}";

    /// <summary>A stream, as grants name it.</summary>
    internal static string Stream(string name) => $"streams/{name}";

    /// <summary>A schema, as grants name it.</summary>
    internal static string Schema(string name) => $"schemas/{name}";

    /// <summary>A connection, as grants name it.</summary>
    internal static string Connection(string name) => $"connections/{name}";

    /// <summary>An event hub of the app's own, as inputs and outputs write it.</summary>
    internal static string Hub(string name) => $"{HubFolder}{name.ToLowerInvariant()}";

    /// <summary>Whether an input or an output is an event hub.</summary>
    internal static bool IsHub(string subject) => subject.StartsWith(HubFolder, StringComparison.Ordinal);

    /// <summary>Whether an input or an output is a job's result.</summary>
    internal static bool IsResult(string subject) => subject.StartsWith(Result(""), StringComparison.Ordinal);

    /// <summary>The data whose policies an output inherits. A job's result may have the same rows as its other outputs.</summary>
    internal IReadOnlyList<string> SourcesOf(string output) =>
        IsResult(output) ? [.. Inputs.Union(Outputs.Where(other => !IsResult(other)))] : Inputs;

    /// <summary>The names of the datasets among some inputs or outputs.</summary>
    internal static IEnumerable<string> Datasets(IEnumerable<string> subjects) =>
        subjects.Where(s => s.StartsWith(Dataset(""), StringComparison.Ordinal)).Select(s => s[Dataset("").Length..]);
}
