using System.Diagnostics;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Commands;

/// <summary>A child process on Windows, in a job object of its own. It starts suspended, so it joins before it can start others.</summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsProcess : IChildProcess
{
    private readonly Lock _gate = new();
    private readonly JobObject _job = new();
    private readonly WindowsStreams _streams = new();
    private readonly SafeProcessHandle _process;
    private readonly Task _exit;

    public WindowsProcess(WindowsCommandLine command, ProgramStart start)
    {
        try
        {
            _process = SafeProcessHandle.Start(Describe(command, start));
            _streams.CloseChildEnds();
            Id = _process.ProcessId;
            _job.Add(_process);
            _process.Resume();
            _exit = WatchExitAsync();
        }
        catch
        {
            _process?.Kill();
            _process?.Dispose();
            Dispose();
            throw;
        }
    }

    public int Id { get; }

    public Stream StandardInput => _streams.PipeOf(0);

    public Stream StandardOutput => _streams.PipeOf(1);

    public Stream StandardError => _streams.PipeOf(2);

    public bool HasExited => _exit.IsCompleted;

    public bool IsDisposed => _job.Handle.IsClosed;

    public int ExitCode { get => HasExited ? field : throw new InvalidOperationException("The process has not exited."); private set; }

    public ResourceUsage Usage { get; private set; } = new();

    public Task WaitForExitAsync() => _exit;

    public void Suspend() => WhileRunning(Ntdll.NtSuspendProcess);

    public void Resume() => WhileRunning(Ntdll.NtResumeProcess);

    /// <summary>Kills it and its descendants.</summary>
    public void Kill()
    {
        lock (_gate)
        {
            if (!IsDisposed)
                _job.Kill();
        }
    }

    public void Dispose()
    {
        lock (_gate)
            _job.Dispose();
        _streams.Dispose();
    }

    private ProcessStartInfo Describe(WindowsCommandLine command, ProgramStart start)
    {
        var info = new ProcessStartInfo(command.Program, command.Arguments)
        {
            WorkingDirectory = start.Folder,
            StandardInputHandle = _streams.Open(0, start.Streams[0]),
            StandardOutputHandle = _streams.Open(1, start.Streams[1]),
            StandardErrorHandle = _streams.Open(2, start.Streams[2]),
            // It inherits only its three streams, and not the pipes of programs that start at the same time.
            InheritedHandles = [],
            // A new group ignores Ctrl-C.
            CreateNewProcessGroup = true,
            StartSuspended = true,
            // For the moment before it is in its job object.
            KillOnParentExit = true,
        };
        info.Environment.Clear();
        foreach (var (name, value) in start.Environment)
            info.Environment[name] = value;
        return info;
    }

    private void WhileRunning(Func<SafeProcessHandle, int> call)
    {
        lock (_gate)
        {
            if (!_process.IsClosed)
                _ = call(_process);
        }
    }

    private async Task WatchExitAsync()
    {
        ExitCode = (await _process.WaitForExitAsync()).ExitCode;
        lock (_gate)
        {
            _process.Dispose();
            if (!IsDisposed)
                Usage = _job.ReadUsage();
        }
    }
}
