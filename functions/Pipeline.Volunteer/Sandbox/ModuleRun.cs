using System.Text.RegularExpressions;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;
using Wasmtime;

namespace Pipeline.Embedded.Volunteer.Sandbox;

/// <summary>A module that runs on a work unit. Its thread computes during a step, and waits at the next loop or call between two.</summary>
internal sealed partial class ModuleRun : IGridComputation
{
    private const int ThreadStackBytes = 8 << 20;
    private const int MostTables = 16;
    private const int MostTableElements = 1 << 20;

    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(200);

    private readonly Engine _engine;
    private readonly Func<Module> _compile;
    private readonly ModuleUnit _unit;
    private readonly UnitPayload _payload;
    private readonly WasiCalls _calls;
    private readonly SemaphoreSlim _go = new(0);
    private readonly SemaphoreSlim _rested = new(0);
    private readonly Thread _thread;
    private volatile bool _mustRest;
    private volatile bool _isLeft;
    private TimeSpan _worked;
    private bool _isDone;
    private string? _failure;
    private ReadOnlyMemory<byte> _result;

    public ModuleRun(Engine engine, Func<Module> compile, ModuleUnit unit, UnitPayload payload, ModuleCheckpoint? saved)
    {
        (_engine, _compile, _unit, _payload) = (engine, compile, unit, payload);
        _calls = new WasiCalls([unit.Module[(unit.Module.LastIndexOf('/') + 1)..], .. unit.Arguments], unit.Input, payload.UnitName, payload.MaxResultBytes);
        _calls.Advance(unit.ClockOffset);
        (_calls.Saved, _worked) = (saved, saved?.Worked ?? default);
        _thread = new Thread(Run, ThreadStackBytes) { IsBackground = true, Name = "WebAssembly" };
    }

    /// <inheritdoc/>
    public double FractionDone => _isDone ? 1 : _calls.FractionDone;

    /// <inheritdoc/>
    public bool Step(CancellationToken ct)
    {
        if (_isDone)
            return true;
        var began = TimeProvider.System.GetTimestamp();
        _mustRest = false;
        if (_thread.ThreadState.HasFlag(ThreadState.Unstarted))
            _thread.Start();
        else
            _go.Release();
        using (ct.Register(Rest))
        {
            if (!_rested.Wait(s_step, CancellationToken.None))
            {
                Rest();
                _rested.Wait(CancellationToken.None);
            }
        }
        _worked += TimeProvider.System.GetElapsedTime(began);
        if (_failure is not null)
            throw new InvalidDataException(_failure);
        if (!_isDone && _worked.TotalSeconds > _unit.Seconds)
            throw new InvalidDataException($"The module exceeded its timeLimit of {Duration.Format(TimeSpan.FromSeconds(_unit.Seconds))}.");
        return _isDone;
    }

    /// <summary>What the module last wrote to its checkpoint file, if it has one: a program's stack cannot be saved.</summary>
    public ReadOnlyMemory<byte> Checkpoint() => _calls.Saved?.Write();

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Result() => _isDone ? _result : throw new InvalidOperationException("The module has not finished.");

    /// <inheritdoc/>
    public void Dispose()
    {
        _isLeft = true;
        if (!_thread.ThreadState.HasFlag(ThreadState.Unstarted))
        {
            _go.Release();
            _thread.Join();
        }
        _go.Dispose();
        _rested.Dispose();
    }

    // All modules look up at this; those that may go on do.
    private void Rest()
    {
        _mustRest = true;
        _engine.IncrementEpoch();
    }

    private void Run()
    {
        try
        {
            using var disk = _unit.Files is null ? null : new ModuleDisk(_unit, _payload);
            _failure = Execute(disk);
            if (_failure is null)
                _result = _unit.Files?.Outputs is { } folder ? OutputFiles(disk!, folder) : OutputRows();
            _isDone = _failure is null;
        }
        catch (Exception e) when (e is WasmtimeException or InvalidDataException or IOException or UnauthorizedAccessException)
        {
            _failure = e.Message.ReplaceLineEndings(" ");
        }
        catch (Exception e)
        {
            // In a thread of its own, it would end the process.
            _failure = $"{e.GetType().Name}: {e.Message}";
        }
        _rested.Release();
    }

    private byte[] OutputRows()
    {
        byte[] result = [.. ModuleColumn.Header(_unit.Columns), .. _calls.Output];
        // What the server could not read is better said here, where the reason goes along.
        ModuleColumn.Read(_unit.Columns, result);
        return result;
    }

    private byte[] OutputFiles(ModuleDisk disk, string folder)
    {
        byte[] stdout = [.. _calls.Output];
        var files = disk.FilesOf(folder);
        return ModuleOutputs.Write(
            stdout.Length == 0 ? files : files.Append((ModuleOutputs.Stdout, stdout.Length, () => stdout)), _payload.MaxResultBytes);
    }

    private string? Execute(ModuleDisk? disk)
    {
        using var store = new Store(_engine);
        store.SetLimits(_payload.MemoryBytes, MostTableElements, instances: 1, MostTables, memories: 1);
        store.SetEpochDeadline(1);
        store.SetEpochDeadlineCallback(_ => LookUp());
        using var linker = new Linker(_engine);
        var module = _compile();
        _calls.Define(linker, module);
        if (disk is not null)
            _calls.DefineFiles(linker, disk);
        if (_unit.Files?.Checkpoint is { } checkpoint)
            _calls.UseCheckpoint(checkpoint, () => _worked);
        Instance? instance = null;
        try
        {
            instance = linker.Instantiate(store, module);
            var start = instance.GetAction("_start") ?? throw new InvalidDataException("The module has no function '_start': build it as a program for WASI preview 1, not as a library.");
            start();
            return null;
        }
        catch (WasmtimeException) when (_calls.ExitCode == 0)
        {
            return null;
        }
        catch (WasmtimeException e)
        {
            var memory = instance?.GetMemory("memory")?.GetLength() ?? 0;
            var hint = memory > _payload.MemoryBytes / 10 * 9
                ? $" It used {ByteSize.Format(memory)} of memory; the limit is {ByteSize.Format(_payload.MemoryBytes)} (memoryBound)." : "";
            return $"{Reason(e)}{hint}{_calls.LastWords}";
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

    private ulong LookUp()
    {
        if (_mustRest)
        {
            _rested.Release();
            _go.Wait();
            if (_isLeft)
                throw new OperationCanceledException("The module run was abandoned.");
        }
        return 1;
    }

    [GeneratedRegex("([A-Z])")]
    private static partial Regex Words();
}
