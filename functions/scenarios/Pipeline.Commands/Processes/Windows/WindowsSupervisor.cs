using System.ComponentModel;
using System.Runtime.Versioning;

namespace Pipeline.Commands;

/// <summary>Supervises programs on Windows, each by a job object.</summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsSupervisor : IProcessSupervisor
{
    private const int BadFormat = 193;
    private const int OtherMachineType = 216;

    private readonly Lock _gate = new();
    private readonly List<WindowsProcess> _processes = [];

    public IChildProcess Start(ProgramStart start)
    {
        var process = Create(start);
        lock (_gate)
        {
            _processes.RemoveAll(earlier => earlier.IsDisposed);
            _processes.Add(process);
        }
        return process;
    }

    public async Task<long?> WatchMemoryAsync(IChildProcess process)
    {
        await process.WaitForExitAsync();
        return process.Usage.PeakMemory;
    }

    // Windows has no signal that asks a program to end.
    public Task StopAsync(IChildProcess process, TimeSpan gracePeriod)
    {
        KillLeftovers(process);
        return process.WaitForExitAsync();
    }

    public void KillLeftovers(IChildProcess process) => ((WindowsProcess)process).Kill();

    public void KillAll()
    {
        lock (_gate)
            _processes.ForEach(process => process.Kill());
    }

    private static WindowsProcess Create(ProgramStart start)
    {
        var path = Path.GetFullPath(start.Command[0], start.Folder);
        var program = ProgramFiles.Complete(path, start.Environment.GetValueOrDefault("PATHEXT")) ?? path;
        if (!File.Exists(program))
            throw new CommandException($"There is no program '{start.Command[0]}' in {start.Folder}.");
        try
        {
            var shell = Path.Combine(Environment.SystemDirectory, "cmd.exe");
            return new WindowsProcess(WindowsCommandLine.Of(program, start.Command[1..], shell), start);
        }
        catch (Win32Exception e) when (e.NativeErrorCode is BadFormat or OtherMachineType)
        {
            throw new CommandException(
                $"'{start.Command[0]}' is not a Windows program.", "Start a script through its interpreter, as in: python script.py");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"The program cannot be started: {e.Message}");
        }
    }
}
