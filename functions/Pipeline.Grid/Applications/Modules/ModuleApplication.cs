using System.Data.Common;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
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

    // The units of a dataset's file are in memory together.
    private const long MaxFileBytes = 512 << 20;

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

    // Both the seconds and their fractions differ. The clock of the millionth unit starts before 2038.
    private const long ClockNanosecondsPerUnit = 1_009_001_001_000;

    // A module's imports follow its types, at its start.
    private const int ImportBytes = 1 << 20;

    private IReadOnlyList<ModuleColumn> Columns { get; init; } = [ModuleColumn.Line];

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
        var version = parameters.Files is null ? 1 : parameters.Files.Outputs is null ? FilesVersion : OutputsVersion;
        return new ModuleApplication(sandbox) { Columns = parameters.Columns, Version = version };
    }

    /// <summary>The version that splits a new job.</summary>
    public async Task<ModuleApplication> ForNewJobAsync(GridSource source, IObjectStore store, CancellationToken ct)
    {
        var module = ModuleParameters.Read(source, []).Module;
        var start = new byte[Math.Min(ImportBytes, await CheckModuleAsync(store, module, ct))];
        await store.ReadRangeAsync(DatasetFolders.Container, module, 0, start, null, ct);
        return start.AsSpan().IndexOf("clock_time_get"u8) < 0 ? this : new ModuleApplication(sandbox) { Version = ClockVersion };
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> FilesOf(GridSource source)
    {
        var parameters = ModuleParameters.Read(source, []);
        List<string> files = [parameters.Module, .. parameters.Files?.Shared ?? []];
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
        List<string> shared = [parameters.Module, .. parameters.Files?.Shared ?? []];
        foreach (var path in shared.Skip(1))
        {
            disk += (await store.FindAsync(DatasetFolders.Container, path, ct))?.Length
                ?? throw new InvalidDataException($"There is no file '{path}' in '{DatasetFolders.Container}'. Upload it.");
        }
        var unit = new ModuleUnit(parameters.Module, parameters.Arguments, parameters.Columns, parameters.TimeLimit.TotalSeconds)
        {
            Files = parameters.Files,
        };
        var number = 0;
        var units = parameters.Folder is { } folder
            ? FolderAsync(folder, unit, [.. shared, .. parameters.Exclude.Select(name => $"{folder}/{name}")], store, ct)
            : InputsAsync(source, parameters, store, ct).Select(input => (Suffix: "", Unit: unit with { Input = input }));
        await foreach (var (suffix, next) in units)
        {
            var bytes = (next with { ClockOffset = Version == ClockVersion ? number * ClockNanosecondsPerUnit : 0 }).Write();
            var name = string.Create(CultureInfo.InvariantCulture, $"u{number++:D6}{suffix}");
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
    public ResultTable Read(ReadOnlyMemory<byte> result) =>
        Version == OutputsVersion ? ModuleOutputs.Read(result.Span) : ModuleColumn.Read(Columns, result.Span);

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

    // A unit's name ends in its file's path, so that the rows of the result say where they come from.
    private static async IAsyncEnumerable<(string Suffix, ModuleUnit Unit)> FolderAsync(
        string folder, ModuleUnit unit, HashSet<string> excluded, IObjectStore store, [EnumeratorCancellation] CancellationToken ct)
    {
        var files = await store.ListAsync(DatasetFolders.Container, folder + "/", ct)
            .Where(file => !DatasetFolders.IsHiddenFile(file.Path) && !excluded.Contains(file.Path))
            .OrderBy(file => file.Path, StringComparer.Ordinal).ToListAsync(ct);
        if (files.Count == 0)
            throw new InvalidDataException($"There are no files in the folder '{folder}' of '{DatasetFolders.Container}'. Upload them.");
        if (files.Exists(file => ModuleFiles.IsOfTable(file.Path)))
            throw new InvalidDataException($"The folder '{folder}' holds a table. Use 'input.dataset', or a folder of other files.");
        if (files.Find(file => file.Length > RecordReader.MaxBytes) is { } large)
        {
            throw new InvalidDataException($"'{large.Path}' is {ByteSize.Format(large.Length)}; "
                + $"the work unit limit is {ByteSize.Format(RecordReader.MaxBytes)}. Split it.");
        }
        foreach (var file in files)
        {
            var path = $"{ModuleFiles.InputFolder}/{ModuleFiles.NameOf(file.Path)}";
            var suffix = string.Concat(file.Path[(folder.Length + 1)..].TakeLast(100).Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));
            yield return ("-" + suffix, unit with
            {
                Arguments = [.. unit.Arguments.Select(text => text.Replace(ModuleFiles.InputPlaceholder, path, StringComparison.Ordinal))],
                Files = unit.Files! with { Input = path },
                Input = await store.ReadAllAsync(DatasetFolders.Container, file.Path, ct),
            });
        }
    }

    private static IAsyncEnumerable<byte[]> InputsAsync(GridSource source, ModuleParameters parameters, IObjectStore store, CancellationToken ct)
    {
        if (parameters.Range is { } range)
            return range.Units().Select(unit => Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{unit.First} {unit.Last}\n"))).ToAsyncEnumerable();
        return source.File is { } file ? FileAsync(file, parameters, store, ct) : RowsAsync(source.Dataset!, parameters, store, ct);
    }

    private static async IAsyncEnumerable<byte[]> FileAsync(string file, ModuleParameters parameters, IObjectStore store, [EnumeratorCancellation] CancellationToken ct)
    {
        if (parameters.Records == ModuleParameters.WholeFile)
        {
            var length = (await store.FindAsync(DatasetFolders.Container, file, ct))?.Length ?? throw new InvalidDataException($"There is no file '{file}' in '{DatasetFolders.Container}'. Upload it.");
            if (length > RecordReader.MaxBytes)
                throw new InvalidDataException($"'{file}' is {ByteSize.Format(length)}; "
                    + $"the work unit limit is {ByteSize.Format(RecordReader.MaxBytes)}. Split it with 'records'.");
            yield return await store.ReadAllAsync(DatasetFolders.Container, file, ct);
            yield break;
        }
        await using var content = await store.OpenReadAsync(DatasetFolders.Container, file, ct);
        await foreach (var piece in RecordReader.ReadAsync(content, file, parameters.Records, parameters.RecordsPerUnit, ct))
            yield return piece;
    }

    private static async IAsyncEnumerable<byte[]> RowsAsync(string dataset, ModuleParameters parameters, IObjectStore store, [EnumeratorCancellation] CancellationToken ct)
    {
        var columns = parameters.InputColumns.Select(column => (column, "VARCHAR")).ToList();
        await foreach (var units in DatasetRows.ReadAsync(store, dataset, columns, (rows, path) => Units(rows, path, columns.Count, parameters.RecordsPerUnit), ct))
        {
            foreach (var unit in units)
                yield return unit;
        }
    }

    private static List<byte[]> Units(DbDataReader reader, string path, int columns, int rowsPerUnit)
    {
        var (units, text, rows, total) = (new List<byte[]>(), new MemoryStream(), 0, 0L);
        while (reader.Read())
        {
            text.Write(RowText.Line(Enumerable.Range(0, columns).Select(i => reader.IsDBNull(i) ? null : reader.GetString(i))));
            if (++rows == rowsPerUnit || text.Length > RecordReader.FullBytes)
                Close();
            if (total > MaxFileBytes)
                throw new InvalidDataException($"{path} has more than {ByteSize.Format(MaxFileBytes)} in these columns. Split it into more files.");
        }
        if (text.Length > 0)
            Close();
        return units;

        void Close()
        {
            units.Add(text.ToArray());
            text.SetLength(0);
            total += units[^1].Length;
            rows = 0;
        }
    }
}
