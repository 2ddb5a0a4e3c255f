using System.Diagnostics;
using System.Text.RegularExpressions;
using Pipeline.Grid.Applications.Modules;
using Wasmtime;

namespace Pipeline.Embedded.Volunteer.Sandbox;

/// <summary>A module that runs on a work unit, in the child process. One thread runs the module, and another may read its
/// progress.</summary>
internal sealed partial class ModuleRun
{
    private const int MaxReportedFiles = 10;
    private const int MaxTables = 16;
    private const int MaxTableElements = 1 << 20;

    private readonly ModuleTask _task;
    private readonly WasiCalls _calls;
    private readonly Stopwatch _watch = new();
    private long _memoryBytes;

    public ModuleRun(ModuleTask task, ModuleCheckpoint? saved)
    {
        var unit = (_task = task).Unit;
        _calls = new WasiCalls([ModuleFiles.NameOf(unit.Module), .. unit.Arguments], unit.StandardInput, task.UnitName, task.MaxResultBytes)
        {
            Saved = saved,
        };
        _calls.Advance(unit.ClockOffset);
        Worked = saved?.Worked ?? default;
    }

    public double FractionDone => _calls.FractionDone;

    /// <summary>What the module last wrote to its checkpoint file, if it has one: a program's stack cannot be saved.</summary>
    public ModuleCheckpoint? Checkpoint => _calls.Saved;

    /// <summary>The time that counts against the time limit so far, which goes into checkpoints.</summary>
    public TimeSpan Worked { get; set; }

    /// <summary>Runs the module to its end. The result is empty if the report has a failure.</summary>
    public (ModuleReport Report, byte[] Result) Run(ModuleCompiler compiler)
    {
        try
        {
            using var disk = _task.Unit.Files is null ? null : new ModuleDisk(_task);
            if (Execute(compiler.Compile(_task.ModulePath), disk) is { } failure)
                return (Report(failure), []);
            var stdout = StandardOutput(disk);
            var result = _task.Unit.Files?.Outputs is { } folder ? OutputFiles(disk!, folder, stdout) : OutputRows(stdout);
            return (Report(null) with { DiscardedFiles = disk is null ? [] : DiscardedFiles(disk) }, result);
        }
        catch (Exception e) when (e is WasmtimeException or InvalidDataException or IOException or UnauthorizedAccessException)
        {
            return (Report(e.Message.ReplaceLineEndings(" ")), []);
        }
    }

    private ModuleReport Report(string? failure) =>
        new(failure, _calls.ErrorOutput.ToString(), _watch.Elapsed.TotalSeconds, _memoryBytes, _calls.MissingFiles);

    private byte[] StandardOutput(ModuleDisk? disk)
    {
        if (_task.Unit.Files?.Stdout is not { } name
            || disk!.FilesOf(name).FirstOrDefault(file => file.Path == name) is not { Read: not null } file)
            return [.. _calls.Output];
        return file.Length > _task.MaxResultBytes - _calls.Output.Length
            ? throw new InvalidDataException($"The module exceeded its maxResultSize of {ByteSize.Format(_task.MaxResultBytes)}.")
            : [.. _calls.Output, .. file.Read()];
    }

    private List<string> DiscardedFiles(ModuleDisk disk)
    {
        var files = _task.Unit.Files!;
        var written = disk.Root.Children!.Where(child => !child.Value.IsReadOnly).Select(child => child.Key)
            .Except([ModuleFiles.TempFolder, files.Outputs, files.Stdout, files.Checkpoint]);
        return [.. written.SelectMany(name => disk.FilesOf(name!)).Select(file => file.Path).Take(MaxReportedFiles)];
    }

    private byte[] OutputRows(byte[] stdout)
    {
        byte[] result = [.. ModuleColumn.Header(_task.Unit.Columns), .. stdout];
        // What the server could not read is better said here, where the reason goes along.
        ModuleColumn.Read(_task.Unit.Columns, result);
        return result;
    }

    private byte[] OutputFiles(ModuleDisk disk, string folder, byte[] stdout)
    {
        var files = disk.FilesOf(folder);
        return ModuleOutputs.Write(
            stdout.Length == 0 ? files : files.Append((ModuleOutputs.Stdout, stdout.Length, () => stdout)), _task.MaxResultBytes);
    }

    // Returns why the module failed, or null.
    private string? Execute(CompiledModule compiled, ModuleDisk? disk)
    {
        using var store = new Store(compiled.Engine);
        store.SetLimits(_task.MemoryBytes, MaxTableElements, instances: 1, MaxTables, memories: 1);
        using var linker = new Linker(compiled.Engine);
        _calls.Define(linker, compiled.Module);
        if (disk is not null)
            _calls.DefineFiles(linker, disk);
        if (_task.Unit.Files?.Checkpoint is { } checkpoint)
            _calls.UseCheckpoint(checkpoint, () => Worked);
        if (Start(linker, store, compiled.Module) is not { } stop || _calls.ExitCode == 0)
            return null;
        var hint = _memoryBytes > _task.MemoryBytes / 10 * 9
            ? $" It used {ByteSize.Format(_memoryBytes)} of memory; the limit is {ByteSize.Format(_task.MemoryBytes)} (memoryBound)." : "";
        return $"{Reason(stop)}{hint}{_calls.LastWords}";
    }

    // Returns what stopped the module before its entry point returned, or null.
    private WasmtimeException? Start(Linker linker, Store store, Module module)
    {
        Instance? instance = null;
        _watch.Start();
        try
        {
            instance = linker.Instantiate(store, module);
            var start = instance.GetAction("_start") ?? throw new InvalidDataException(
                "The module has no function '_start': build it as a program for WASI preview 1, not as a library.");
            start();
            return null;
        }
        catch (WasmtimeException e)
        {
            return e;
        }
        finally
        {
            _watch.Stop();
            _memoryBytes = instance?.GetMemory("memory")?.GetLength() ?? 0;
        }
    }

    private string Reason(WasmtimeException e) => e switch
    {
        _ when _calls.ExitCode is { } code => $"The module exited with code {code}.",
        _ when _calls.Fault is { } fault => fault,
        { InnerException: InvalidDataException limit } => limit.Message,
        TrapException trap => $"The module trapped: {Words().Replace(trap.Type.ToString(), " $1").Trim().ToLowerInvariant()}.",
        _ => $"The module cannot run: {e.Message.ReplaceLineEndings(" ")}",
    };

    [GeneratedRegex("([A-Z])")]
    private static partial Regex Words();
}
