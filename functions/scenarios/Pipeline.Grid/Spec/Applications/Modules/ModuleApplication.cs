using System.Globalization;
using System.Runtime.CompilerServices;
using Pipeline.Storage;

namespace Pipeline.Grid.Applications.Modules;

/// <summary>
/// Runs a program that the project's people bring along, as a WebAssembly module: it reads a work unit from standard input, and what it writes to
/// standard output is the result. Volunteers run it in a sandbox, which gives every one of them the same random numbers and the same time.
/// </summary>
/// <param name="sandbox">Runs modules; null on the server.</param>
internal sealed class ModuleApplication(IModuleSandbox? sandbox = null) : IGridApplication
{
    private const long MaxModuleBytes = 64 << 20;

    // What a unit takes, nobody knows but who wrote the module: the spec's bounds say it.
    private const double UsualFlops = 1e10;
    private const long UsualMemory = 256 << 20;
    private const long UsualScratch = 256 << 20;

    /// <summary>The version that has files. Jobs without files keep version 1, which every client runs.</summary>
    public const int FilesVersion = 2;

    /// <summary>The version that returns files.</summary>
    public const int OutputsVersion = 3;

    /// <summary>The version whose clock starts at another time for each unit. Only modules that read the clock need it.</summary>
    public const int ClockVersion = 4;

    /// <summary>The version that has a file of mates. Clients that lack this version show the standard streams as terminals.</summary>
    public const int PipesVersion = 5;

    // Both the seconds and their fractions differ. The clock of the millionth unit starts before 2038.
    private const long ClockNanosecondsPerUnit = 1_009_001_001_000;

    // A module's imports follow its types, at its start.
    private const int ImportBytes = 1 << 20;

    private IReadOnlyList<ModuleColumn> Columns { get; init; } = [ModuleColumn.Line];

    private bool ReturnsFiles { get; init; }

    private string? RowNumber { get; init; }

    /// <inheritdoc/>
    public string Name => "wasm";

    /// <inheritdoc/>
    public int Version { get; init; } = 1;

    /// <inheritdoc/>
    public bool FailsAlike => true;

    /// <inheritdoc/>
    public SpecTable Parameters => ModuleParameters.Fields.Table;

    /// <inheritdoc/>
    public IResultValidator Validator { get; } = new ExactValidator();

    /// <inheritdoc/>
    public void Check(GridSource source, ICollection<SpecFault> faults) => ModuleParameters.Read(source, faults);

    /// <inheritdoc/>
    public IGridApplication For(GridSource source)
    {
        var parameters = ModuleParameters.Read(source, []);
        return new ModuleApplication(sandbox)
        {
            Columns = parameters.Columns,
            ReturnsFiles = parameters.Files?.Outputs is not null,
            RowNumber = parameters.RowNumber,
            Version = VersionOf(parameters),
        };
    }

    /// <summary>The version that splits a new job: a later one than the spec needs only if the module could tell the two apart.</summary>
    /// <param name="source">What the spec says.</param>
    /// <param name="maxVersion">The spec's version, which keeps a job open to older clients.</param>
    /// <param name="store">Where the module is.</param>
    /// <param name="ct">Stops the reading.</param>
    public async Task<ModuleApplication> ForNewJobAsync(GridSource source, int maxVersion, IObjectStore store, CancellationToken ct)
    {
        var parameters = ModuleParameters.Read(source, []);
        var module = parameters.Module;
        var start = new byte[Math.Min(ImportBytes, await CheckModuleAsync(store, module, ct))];
        await store.ReadRangeAsync(DatasetFolders.Container, module, 0, start, null, ct);
        var version = Version;
        if (maxVersion >= ClockVersion && Imports("clock_time_get"u8))
            version = Math.Max(version, ClockVersion);
        // A module that reads ranges was written for the grid, and does not ask for a terminal as a ported tool may.
        if (maxVersion >= PipesVersion && parameters.Range is null && (Imports("fd_fdstat_get"u8) || Imports("fd_filestat_get"u8)))
            version = PipesVersion;
        return new ModuleApplication(sandbox) { Columns = Columns, ReturnsFiles = ReturnsFiles, RowNumber = RowNumber, Version = version };

        bool Imports(ReadOnlySpan<byte> function) => start.AsSpan().IndexOf(function) >= 0;
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> FilesOf(GridSource source)
    {
        var parameters = ModuleParameters.Read(source, []);
        List<string> files = [parameters.Module, .. parameters.Files?.Shared ?? []];
        if (parameters.Records.Mates is { } mates)
            files.Add(mates);
        return parameters.Folder is { } folder ? [.. files, folder + "/"] : files;
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<UnitDraft> SplitAsync(GridSource source, IObjectStore store, [EnumeratorCancellation] CancellationToken ct)
    {
        var faults = new List<SpecFault>();
        var parameters = ModuleParameters.Read(source, faults);
        if (faults.Count > 0)
            throw new SpecException(faults);
        var disk = await CheckModuleAsync(store, parameters.Module, ct) + (parameters.Files is null ? 0 : UsualScratch);
        List<string> shared = [parameters.Module];
        foreach (var path in parameters.Files?.Shared ?? [])
        {
            var file = await ModuleInputs.FindAsync(store, path, ct);
            shared.Add(file.Path);
            disk += file.Length;
        }
        var template = new ModuleUnit(parameters.Module, parameters.Arguments, parameters.Columns, parameters.TimeLimit.TotalSeconds)
        {
            Files = parameters.Files is { } files ? files with { Shared = [.. files.Shared.Select(AsIsFiles.PlainPath)] } : null,
        };
        var (inputs, number) = (new ModuleInputs(source, parameters, store), 0);
        var matesName = parameters.HasMatesFile ? inputs.MatesName : null;
        await foreach (var input in inputs.ReadAsync(ct))
        {
            var unit = UnitOf(template, number, input.Content);
            unit = parameters.HasInputFile ? WithInputFiles(unit, input, matesName) : unit;
            var bytes = (unit.Files is null ? unit : unit with { Arguments = FileArguments.Fill(unit.Arguments, unit.Files) }).Write();
            var name = string.Create(CultureInfo.InvariantCulture, $"u{number++:D6}{input.UnitSuffix}");
            yield return new UnitDraft(name, bytes, shared, UsualFlops, UsualMemory, disk + 2L * bytes.Length);
        }
    }

    /// <inheritdoc/>
    public IGridComputation Open(UnitPayload payload, ReadOnlyMemory<byte> checkpoint)
    {
        ArgumentNullException.ThrowIfNull(payload);
        var unit = ModuleUnit.Parse(payload.Input);
        if (!payload.SharedFilePaths.TryGetValue(unit.Module, out var path))
            throw new InvalidDataException($"The work unit '{payload.UnitName}' is missing its module '{unit.Module}'.");
        return (sandbox ?? throw new NotSupportedException("Modules run on volunteers' machines only."))
            .Open(path, unit, payload, checkpoint);
    }

    /// <inheritdoc/>
    public ResultTable Read(ReadOnlyMemory<byte> result)
    {
        var table = ReturnsFiles ? ModuleOutputs.Read(result.Span) : ModuleColumn.Read(Columns, result.Span);
        return RowNumber is null ? table : new ResultTable(
            [new ResultField(RowNumber, typeof(long)), .. table.Fields],
            [.. table.Rows.Select(object?[] (row, index) => [index + 1L, .. row])]);
    }

    /// <summary>Checks that a file is a module, and returns its length.</summary>
    public static async Task<long> CheckModuleAsync(IObjectStore store, string path, CancellationToken ct)
    {
        var info = await store.FindAsync(DatasetFolders.Container, path, ct)
            ?? throw new InvalidDataException($"There is no file '{path}' in '{DatasetFolders.Container}'. Upload the module.");
        if (info.Length > MaxModuleBytes)
            throw new InvalidDataException($"The module '{path}' is {ByteSize.Format(info.Length)}; the limit is {ByteSize.Format(MaxModuleBytes)}. Build it with optimisation and without debug information.");
        var start = new byte[Math.Min(ModuleFile.StartBytes, info.Length)];
        var read = await store.ReadRangeAsync(DatasetFolders.Container, path, 0, start, null, ct);
        return ModuleFile.Fault(start.AsSpan(0, read)) is { } fault ? throw new InvalidDataException($"'{path}': {fault}") : info.Length;
    }

    private ModuleUnit UnitOf(ModuleUnit template, int number, UnitInput content) => template with
    {
        ClockOffset = Version >= ClockVersion ? number * ClockNanosecondsPerUnit : 0,
        Input = content.Mates.Length == 0 ? content.Input : [.. content.Input, .. content.Mates],
    };

    private static ModuleUnit WithInputFiles(ModuleUnit unit, NamedInput input, string? matesName)
    {
        var files = unit.Files! with
        {
            Input = $"{ModuleFiles.InputFolder}/{input.FileName}",
            Mates = matesName is null ? null : new MatesFile($"{ModuleFiles.InputFolder}/{matesName}", input.Content.Input.Length),
        };
        return unit with { Files = files };
    }

    // The earliest version that has what the spec asks for.
    private static int VersionOf(ModuleParameters parameters) => parameters switch
    {
        { HasMatesFile: true } or { HasOutputFile: true } => PipesVersion,
        { Files.Outputs: not null } => OutputsVersion,
        { Files: not null } => FilesVersion,
        _ => 1,
    };
}
