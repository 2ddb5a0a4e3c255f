using System.ComponentModel;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Starts programs and kills what descends from them.</summary>
internal sealed class ProcessScope(IReadOnlyDictionary<string, string> variables) : IDisposable
{
    /// <summary>The environment variable with the scope's tag.</summary>
    public const string Variable = "PIPELINE_TASK_TAG";

    private readonly string _tag = $"{HostTag}-{Guid.NewGuid():n}";
    private readonly Dictionary<string, string> _found = [];
    private readonly Lock _usageGate = new();
    private readonly Lazy<TaskFolder> _temporary = new(TaskFolder.CreateShort);
    private IProcessSupervisor? _supervisor;
    private ResourceUsage _usage = new();

    /// <summary>The start of the tags of all scopes in this process.</summary>
    public static string HostTag { get; } = Guid.NewGuid().ToString("n");

    /// <summary>The environment to which the scope's variables are added; null for a few harmless variables of the app.</summary>
    public IReadOnlyDictionary<string, string>? BaseEnvironment { get; init; }

    /// <summary>Variables that replace those of <see cref="BaseEnvironment"/>, but not the scope's own.</summary>
    public Dictionary<string, string> Defaults { get; } = [];

    /// <summary>The runner's name; null in the app. On a runner, the programs' temporary folder is deleted with the scope.</summary>
    public string? Runner { get; init; }

    /// <summary>The time between SIGTERM and SIGKILL.</summary>
    public TimeSpan GracePeriod { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>As process 1 of a container, .NET reaps every child, and so may take an exit code away.</summary>
    public bool ReportsThroughShell { get; init; } = Environment.ProcessId == 1;

    /// <summary>Chooses how programs are supervised. The way of macOS works on Linux too.</summary>
    public AppPlatform Platform { get; init; } = AppPlatform.Current;

    private IProcessSupervisor Supervisor => LazyInitializer.EnsureInitialized(ref _supervisor, CreateSupervisor);

    /// <summary>The path of an installed program.</summary>
    /// <exception cref="CommandException">There is none.</exception>
    public string Find(string program)
    {
        if (_found.TryGetValue(program, out var known))
            return known;
        var path = $"{ProgramEnvironment.ValueOf("PATH", variables)}{Path.PathSeparator}{Inherited("PATH")}";
        var pathExt = ProgramEnvironment.ValueOf("PATHEXT", variables) ?? Inherited("PATHEXT");
        return _found[program] = ProgramFiles.Search(program, path, pathExt) ?? throw NotInstalled(program);
    }

    /// <summary>Starts a program that a terminal's Ctrl-C does not reach. By default, it has no input, and its outputs are pipes.</summary>
    public IChildProcess Start(IEnumerable<string> command, string folder, Stdio? input = null, Stdio? output = null, Stdio? error = null)
    {
        string[] arguments = [.. command];
        if (!arguments[0].Contains('/', StringComparison.Ordinal))
            arguments[0] = Find(arguments[0]);
        var inherited = BaseEnvironment ?? ProgramEnvironment.Minimal();
        var environment = ProgramEnvironment.Merge([.. inherited, .. Defaults, .. TemporaryVariables(), .. variables, new(Variable, _tag)]);
        Stdio[] streams = [input ?? Stdio.Null, output ?? Stdio.Pipe, error ?? Stdio.Pipe];
        try
        {
            return Supervisor.Start(new ProgramStart(arguments, folder, environment, streams));
        }
        catch (Win32Exception e)
        {
            throw new CommandException($"The program cannot be started: {new Win32Exception(e.NativeErrorCode).Message.TrimEnd('.')}.");
        }
    }

    /// <summary>Waits until a process has exited, and measures what it uses.</summary>
    /// <param name="process">The process.</param>
    /// <param name="stop">Kills it and its descendants; on Unix <see cref="GracePeriod"/> after a SIGTERM.</param>
    /// <returns>Whether it was stopped. Its exit code may be 0 even so.</returns>
    public async Task<bool> WaitAsync(IChildProcess process, CancellationToken stop)
    {
        var peak = Supervisor.WatchMemoryAsync(process);
        await process.WaitForExitAsync().WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isStopped = !process.HasExited;
        if (isStopped)
            await Supervisor.StopAsync(process, GracePeriod);
        var bytes = await peak;
        lock (_usageGate)
            _usage = _usage.Add(process.Usage with { PeakMemory = bytes });
        return isStopped;
    }

    /// <summary>What the processes have used that were waited for since the last call.</summary>
    public ResourceUsage TakeUsage()
    {
        lock (_usageGate)
        {
            var usage = _usage;
            _usage = new ResourceUsage();
            return usage;
        }
    }

    /// <inheritdoc cref="LinuxSupervisor.HasOpenFile"/>
    public bool HasOpenFile(string folder) => Supervisor is LinuxSupervisor linux
        ? linux.HasOpenFile(folder)
        : throw new PlatformNotSupportedException("Only Linux lists the open files of a process.");

    /// <inheritdoc cref="IProcessSupervisor.KillLeftovers"/>
    public void KillLeftovers(IChildProcess process) => Supervisor.KillLeftovers(process);

    /// <inheritdoc cref="IProcessSupervisor.KillAll"/>
    public void KillAll() => Supervisor.KillAll();

    public void Dispose()
    {
        KillAll();
        if (_temporary.IsValueCreated)
            _temporary.Value.Dispose();
    }

    private CommandException NotInstalled(string program)
    {
        var (place, owner) = Runner is null ? (Environment.MachineName, "app") : ($"runner {Runner} ({Environment.MachineName})", "runner");
        return new CommandException(
            $"The program '{program}' is not installed on {place}.",
            $"Add it to the {owner}'s PATH, or write ./{Path.GetFileName(program)} for a file that the job sends.");
    }

    private Dictionary<string, string> TemporaryVariables()
    {
        string[] names = OperatingSystem.IsWindows() ? ["TMPDIR", "TEMP", "TMP"] : ["TMPDIR"];
        return Runner is null ? [] : names.ToDictionary(name => name, _ => _temporary.Value.Path);
    }

    private string? Inherited(string name) => ProgramEnvironment.ValueOf(name, BaseEnvironment) ?? Environment.GetEnvironmentVariable(name);

    private IProcessSupervisor CreateSupervisor()
    {
        if (OperatingSystem.IsWindows())
            return new WindowsSupervisor();
        return Platform == AppPlatform.Linux ? new LinuxSupervisor(_tag, ReportsThroughShell) : new SessionSupervisor();
    }
}
