using System.Diagnostics;
using Pipeline.Grid.Applications.Modules;

namespace Pipeline.Embedded.Volunteer.Sandbox.Isolation;

/// <summary>The client's side of a module's run. The sandbox process computes during a step, and is suspended between two steps.</summary>
internal sealed class IsolatedRun(ModuleTask task, ReadOnlyMemory<byte> checkpoint) : IModuleComputation, ITimedComputation
{
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(200);

    private TimeSpan _worked = ModuleCheckpoint.Parse(checkpoint)?.Worked ?? default;
    private ReadOnlyMemory<byte> _checkpoint = checkpoint;
    private TimeSpan _stepped;
    private SandboxProcess? _process;
    private byte[] _result = [];

    /// <inheritdoc/>
    public double FractionDone { get; private set; }

    /// <inheritdoc/>
    public ModuleReport? Report { get; private set; }

    /// <summary>The time of all steps less the module's own: starting the process, compiling, and passing data. It is known at the end. The
    /// module's clock runs on during a pause, so a run that was paused for long has none.</summary>
    public TimeSpan Overhead => Report is null ? default : TimeSpan.FromSeconds(Math.Max(0, _stepped.TotalSeconds - Report.Seconds));

    /// <summary>The id of the process in which the module runs; null before the first step and after the last.</summary>
    public int? ProcessId => _process?.Id;

    /// <inheritdoc/>
    public bool Step(CancellationToken ct)
    {
        var began = Stopwatch.GetTimestamp();
        if (Report is null && !ct.IsCancellationRequested)
            Compute();
        _stepped += Stopwatch.GetElapsedTime(began);
        if (Report?.Failure is { } failure)
            throw new InvalidDataException(failure);
        if (Report is null && _worked.TotalSeconds > task.Unit.Seconds)
            throw new InvalidDataException(
                $"The module exceeded its timeLimit of {Duration.Format(TimeSpan.FromSeconds(task.Unit.Seconds))}.");
        return Report is not null;
    }

    /// <summary>What the module last wrote to its checkpoint file, if it has one. If the process has died, the last that was
    /// fetched.</summary>
    public ReadOnlyMemory<byte> Checkpoint()
    {
        if (_process is not { } process || task.Unit.Files?.Checkpoint is null)
            return _checkpoint;
        try
        {
            process.Resume();
            process.Channel.Writer.Write((byte)SandboxRequest.Checkpoint);
            process.Channel.Writer.Flush();
            _checkpoint = process.Channel.ReadBytes();
            process.Suspend();
        }
        catch (IOException)
        {
            // The next step reports the crash.
        }
        return _checkpoint;
    }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Result() =>
        Report is { Failure: null } ? _result : throw new InvalidOperationException("The module has not finished.");

    /// <summary>Kills a module that has not ended, and deletes its files.</summary>
    public void Dispose()
    {
        if (_process is null)
            return;
        _process.Dispose();
        _process = null;
        if (task.ScratchFolder is { } folder && Directory.Exists(folder))
            PortableFile.DeleteFolder(folder);
    }

    private void Compute()
    {
        var isNew = _process is null;
        var process = _process ??= SandboxPool.Rent();
        var began = Stopwatch.GetTimestamp();
        try
        {
            process.Resume();
            if (isNew)
                Start(process.Channel);
            Poll(process.Channel);
        }
        catch (IOException)
        {
            throw new InvalidDataException(process.DescribeCrash());
        }
        if (Report is null)
        {
            process.Suspend();
            _worked += Stopwatch.GetElapsedTime(began);
            return;
        }
        _process = null;
        SandboxPool.Return(process);
    }

    private void Start(SandboxChannel channel)
    {
        channel.Writer.Write((byte)SandboxRequest.Start);
        channel.WriteJson(task);
        channel.WriteBytes(task.Unit.Input.Span);
        channel.WriteBytes(_checkpoint.Span);
    }

    private void Poll(SandboxChannel channel)
    {
        channel.Writer.Write((byte)SandboxRequest.Poll);
        channel.Writer.Write(_worked.Ticks);
        channel.Writer.Write(s_step.Ticks);
        channel.Writer.Flush();
        if ((SandboxResponse)channel.Reader.ReadByte() == SandboxResponse.Running)
        {
            FractionDone = channel.Reader.ReadDouble();
            return;
        }
        var report = channel.ReadJson<ModuleReport>();
        (_result, Report, FractionDone) = (channel.ReadBytes(), report, 1);
    }
}
