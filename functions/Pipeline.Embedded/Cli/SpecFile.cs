using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli;

/// <summary>A spec as the user gave it: well-formed JSON, not yet checked any further. That is the app's part.</summary>
/// <param name="Json">The text as it is.</param>
/// <param name="Document">The same, read.</param>
/// <param name="Folder">The folder to look for data from.</param>
internal sealed record SpecFile(ReadOnlyMemory<byte> Json, JsonElement Document, string Folder)
{
    /// <summary>Files that a query names as its tables, with the datasets that they become.</summary>
    public IReadOnlyList<(string Dataset, LocalDataset Local)> LocalTables { get; init; } = [];

    /// <summary>What the files that it reads do not say by themselves.</summary>
    public TextOptions Text { get; init; } = TextOptions.None;

    /// <summary>What the command may replace with the contents of a <c>data</c> folder.</summary>
    public DataUpdates Updates { get; init; }

    /// <summary>The specs of a workflow's jobs; empty for other kinds.</summary>
    public IReadOnlyList<SpecFile> Steps { get; init; } = [];

    /// <summary>Whether it was made of a query alone.</summary>
    public bool IsQuery { get; init; }

    /// <summary>Its statements, if it was made of several; null otherwise.</summary>
    public QueryScript? Script { get; init; }

    /// <summary>Whether the query is over the events of a hub, and goes on as they come.</summary>
    public bool IsLive { get; init; }

    /// <summary>Whether the query's plan is wanted, and not its rows.</summary>
    public bool IsExplained { get; init; }

    /// <summary>Reads a spec, or makes one of a <c>.sql</c> file or a folder of them.</summary>
    /// <param name="argument">A path, or <c>-</c> for standard input.</param>
    /// <param name="context">The command, with its working folder and standard input.</param>
    /// <param name="parameters">Values for the parameters of its query, before those that it has itself.</param>
    /// <param name="lines">Whether a query reads files as lines of text.</param>
    /// <exception cref="CliException">There is no such file, it is too large or not well-formed.</exception>
    public static Task<SpecFile> ReadAsync(string argument, CliContext context, JsonObject? parameters = null, bool lines = false) =>
        ReadAsync(argument, QueryFile.Is(argument), context, parameters ?? [], lines);

    /// <summary>Reads a query, whatever its file is called.</summary>
    /// <inheritdoc cref="ReadAsync(string, CliContext, JsonObject, bool)"/>
    public static Task<SpecFile> ReadQueryAsync(string argument, CliContext context, JsonObject parameters, bool lines = false) =>
        ReadAsync(argument, isQuery: true, context, parameters, lines);

    private static async Task<SpecFile> ReadAsync(string argument, bool isQuery, CliContext context, JsonObject parameters, bool lines)
    {
        var (environment, cancellationToken) = (context.Environment, context.Interrupted);
        var standardInput = argument == "-";
        var path = Path.GetFullPath(argument, environment.WorkingFolder);
        try
        {
            var isProject = !standardInput && !isQuery && SqlProject.Is(path);
            await using var stream = isProject ? null : standardInput ? environment.OpenInput() : Open(argument, path);
            var json = await (stream is null ? SqlProject.ReadAsync(path, cancellationToken)
                : ReadBoundedAsync(stream, cancellationToken, isQuery ? Sql.SqlParser.MaxBytes : SpecJson.MaxBytes));
            var folder = isProject ? path : standardInput ? environment.WorkingFolder : Path.GetDirectoryName(path)!;
            if (isQuery)
            {
                var name = standardInput ? "query" : Path.GetFileNameWithoutExtension(path);
                return await QueryFile.ToSpecAsync(
                    SpecJson.TextOf(json), name, parameters, folder, context.Owner, cancellationToken, lines);
            }

            if (parameters.Count > 0)
                json = WithParameters(json, parameters);
            return await WorkflowFile.ResolveAsync(new SpecFile(json, SpecJson.Parse(json), folder), context.Owner, cancellationToken);
        }
        catch (SpecException e)
        {
            throw new CliException(
                new CliFault(e.Type, "Invalid spec.", $"{(standardInput ? "Standard input" : argument)}: {e.Faults[0].Detail}", ExitCode.InvalidInput), e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot read {argument}: {e.Message}"), e);
        }
    }

    /// <summary>What it says it is; null where it does not say.</summary>
    public string? Kind => Member(Document, "kind") is { ValueKind: JsonValueKind.String } kind ? kind.GetString() : null;

    /// <summary>Whether it is a stream's: those are no jobs, and name a hub instead of a kind.</summary>
    public bool IsStream => Kind is "stream" || (Kind is null && (Member(Document, "hub") ?? Member(Document, "topic")) is not null);

    /// <summary>Whether it trains a model or asks one.</summary>
    public bool UsesModel => Kind is "training"
        || (Kind is not "command" && (Member(Document, "model") ?? Member(Document, "score")) is not null)
        || Steps.Any(step => step.UsesModel);

    /// <summary>The preset that it trains; null for none.</summary>
    public string? TrainedPreset => Kind is "training"
        && (Member(Member(Document, "model"), "preset") ?? Member(Document, "model")) is { ValueKind: JsonValueKind.String } preset
        ? preset.GetString()
        : null;

    /// <summary>The model that it scores with; null for none.</summary>
    public string? ScoringModel =>
        (Member(Member(Document, "score"), "model") ?? Member(Document, "score") ?? Member(Document, "model"))
            is { ValueKind: JsonValueKind.String } name ? name.GetString() : null;

    /// <summary>Whether its job runs by itself, again and again.</summary>
    public bool HasSchedule => JobSchedule.IsIn(Document);

    /// <summary>The spec of one run: without its schedule.</summary>
    public SpecFile Once()
    {
        if (!HasSchedule)
            return this;
        var spec = JsonObject.Create(Document)!;
        spec.Remove("schedule");
        spec.Remove("catchUp");
        return this with { Json = Encoding.UTF8.GetBytes(spec.ToJsonString()) };
    }

    /// <summary>Refuses what a verb cannot do with a spec of this kind.</summary>
    /// <param name="stream">Whether the verb is for streams; false for jobs.</param>
    /// <exception cref="CliException">It is of the other kind.</exception>
    public void Expect(bool stream)
    {
        if (stream && !IsStream && Kind is not null)
            throw new CliException(CliFault.InvalidInput($"This is a {Kind} job spec, not a stream spec.", "Run it with 'run SPEC', or start it with 'submit SPEC'."));
        if (!stream && IsStream)
            throw new CliException(CliFault.InvalidInput("This is a stream spec, not a job spec.", "Create the stream with 'stream apply FILE', or run it over given events with 'run SPEC --events FILE'."));
    }

    /// <summary>The datasets that the spec names, as tables, input or data, each once, in order; empty where there are none to be seen.</summary>
    public IReadOnlyList<string> Datasets()
    {
        var names = new List<string>();
        if (Member(Document, "tables") is { ValueKind: JsonValueKind.Object } tables)
        {
            foreach (var table in tables.EnumerateObject())
                Add(table.Value.ValueKind == JsonValueKind.Object ? Member(table.Value, "dataset") : table.Value);
        }
        Add(Member(Document, "dataset"));
        Add(Member(Member(Document, "data"), "dataset"));
        Add(Member(Member(Member(Document, "data"), "validation"), "dataset"));
        Add(Member(Document, "input"));
        Add(Member(Member(Document, "input"), "dataset"));
        foreach (var parameter in SimulationParameters())
            Add(Member(parameter, "dataset"));
        return [.. names.Distinct(StringComparer.Ordinal)];

        void Add(JsonElement? name)
        {
            if (name is { ValueKind: JsonValueKind.String } text)
                names.Add(text.GetString()!);
        }
    }

    /// <summary>Its <see cref="Datasets"/>, and those that its query names without <c>tables</c>.</summary>
    public async Task<IReadOnlyList<string>> DatasetsAsync(CancellationToken cancellationToken)
    {
        if (Kind is not "batch" || IsQuery)
            return Datasets();
        var job = new JobNode(JsonObject.Create(Document)!);
        return [.. Datasets().Union((await job.TablesAsync(cancellationToken)).Where(name => !job.Maps(name)))];
    }

    /// <summary>The files that programs read by name and that the spec names: its input and parameters. Each is <c>folder/…/file</c>.</summary>
    public IReadOnlyList<string> Files() =>
        [.. new[] { Member(Member(Document, "input"), "file"), Parameter("module"), Parameter("reference") }
            .Append(Member(Member(Document, "model"), "weights"))
            .Concat(SimulationParameters().Select(parameter => (JsonElement?)(Member(parameter, "file") ?? parameter)))
            .Where(name => name is { ValueKind: JsonValueKind.String }).Select(name => name!.Value.GetString()!).Where(name => name.Contains('/', StringComparison.Ordinal))];

    /// <summary>Whether it is a grid job with a WebAssembly module.</summary>
    public bool RunsModule => Member(Document, "application")?.ToString() == "wasm";

    /// <summary>The paths in a parameter of a WebAssembly job, which is a string or a list of them.</summary>
    public IEnumerable<string> ModulePaths(string parameter)
    {
        if (!RunsModule || Member(Member(Document, "parameters"), parameter) is not { } value)
            return [];
        JsonElement[] paths = value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [value];
        return paths.Where(path => path.ValueKind == JsonValueKind.String).Select(path => path.GetString()!);
    }

    private static byte[] WithParameters(ReadOnlyMemory<byte> json, JsonObject parameters)
    {
        var spec = JsonObject.Create(SpecJson.Parse(json)) ?? throw new SpecException("", "A spec must be a JSON object.");
        var all = spec["parameters"] as JsonObject ?? [];
        foreach (var (name, value) in parameters)
            all[name] = value?.DeepClone();
        spec["parameters"] = all;
        return Encoding.UTF8.GetBytes(spec.ToJsonString());
    }

    private JsonElement? Parameter(string name) => Member(Member(Document, "parameters"), name);

    // The parameters of the built-in programs that name files or datasets.
    private IEnumerable<JsonElement> SimulationParameters() => Kind is "simulation"
        ? ((string[])["matrix", "right", "initial", "source", "topography", "height", "u", "v"]).Select(Parameter).OfType<JsonElement>()
        : [];

    private static JsonElement? Member(JsonElement? parent, string name) =>
        parent is { ValueKind: JsonValueKind.Object } found && found.TryGetProperty(name, out var value) ? value : null;

    internal static FileStream Open(string argument, string path)
    {
        if (File.Exists(path))
            return PortableFile.OpenRead(path, 1, FileOptions.Asynchronous);
        if (Directory.Exists(path))
            throw new CliException(CliFault.NotFound($"{argument} is a folder, not a spec.", MissingFile.Hint("", path, "*.json")));
        throw MissingFile.Of($"There is no file {argument}.", path, "*.json", $"Try: new batch {argument}");
    }

    // One byte more than allowed is enough to know that it is too large; the rest, however long, stays unread.
    internal static async Task<ReadOnlyMemory<byte>> ReadBoundedAsync(
        Stream stream, CancellationToken cancellationToken, int limit = SpecJson.MaxBytes)
    {
        var buffer = new byte[16 * 1024];
        var length = 0;
        int read;
        while ((read = await stream.ReadAsync(buffer.AsMemory(length), cancellationToken)) > 0)
        {
            length += read;
            if (length > limit)
                throw new SpecException(
                    "", $"Exceeds the limit of {ByteSize.Format(limit)}. Put data in a dataset and reference it.", ProblemTypes.TooLarge);
            if (length == buffer.Length)
                Array.Resize(ref buffer, buffer.Length * 2);
        }
        return buffer.AsMemory(0, length);
    }
}
