using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Pipeline.Commands;

/// <summary>
/// Starts programs and kills what descends from them. Launchers put their ranks into sessions of their own, so descendants are found by a
/// tag in their environment.
/// </summary>
internal sealed class ProcessScope(IReadOnlyDictionary<string, string> variables) : IDisposable
{
    /// <summary>The environment variable with the tag.</summary>
    public const string Variable = "PIPELINE_TASK_TAG";

    private const int MaxSweeps = 10;
    private const int InlineWaitMilliseconds = 10;

    // It waits for the end of its input, which comes when this process ends, even by SIGKILL.
    private const string WatchdogScript = """
        read -r line
        for sweep in 1 2 3; do
          for file in $(grep -las "$1" /proc/[0-9]*/environ); do
            id=${file#/proc/}; id=${id%/environ}
            kill -s KILL -- "-$id" "$id"
          done
        done
        """;

    private static readonly string[] s_inherited =
        ["PATH", "HOME", "LANG", "LC_ALL", "TZ", "TMPDIR", "LD_LIBRARY_PATH", "CUDA_VISIBLE_DEVICES"];
    private static readonly string s_host = Guid.NewGuid().ToString("n");
    private static readonly ReaderWriterLockSlim s_starting = new();
    private static readonly Lock s_gate = new();
    private static readonly TimeSpan s_stopPollInterval = TimeSpan.FromMilliseconds(50);
    private static ChildProcess? s_watchdog;

    private readonly string _tag = $"{s_host}-{Guid.NewGuid():n}";
    private readonly Dictionary<string, string> _found = [];
    private readonly Lock _usageGate = new();
    private ResourceUsage _usage = new();
    private bool _hasStarted;

    /// <summary>The environment to which the scope's variables are added; null for a few harmless variables of the app.</summary>
    public IReadOnlyDictionary<string, string>? BaseEnvironment { get; init; }

    /// <summary>Variables that replace those of <see cref="BaseEnvironment"/>, but not the scope's own.</summary>
    public Dictionary<string, string> Defaults { get; } = [];

    /// <summary>The time between SIGTERM and SIGKILL.</summary>
    public TimeSpan GracePeriod { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>As process 1 of a container, .NET reaps every child, and so may take an exit code away.</summary>
    public bool ReportsThroughShell { get; init; } = Environment.ProcessId == 1;

    /// <summary>
    /// Waits for the processes that are being started. Until then they share this process's open files, and Linux does not run a file
    /// that is open for writing.
    /// </summary>
    public static void WaitForStarts()
    {
        s_starting.EnterWriteLock();
        s_starting.ExitWriteLock();
    }

    /// <summary>The path of an installed program.</summary>
    /// <exception cref="CommandException">There is none.</exception>
    public string Find(string program)
    {
        if (_found.TryGetValue(program, out var known))
            return known;
        var inherited = BaseEnvironment?.GetValueOrDefault("PATH") ?? Environment.GetEnvironmentVariable("PATH");
        var folders = $"{variables.GetValueOrDefault("PATH")}:{inherited}".Split(':');
        var candidates = Path.IsPathRooted(program) ? [program] : folders.Where(Path.IsPathRooted).Select(f => Path.Combine(f, program));
        return _found[program] = candidates.FirstOrDefault(File.Exists) ?? throw new CommandException(
            $"The program '{program}' is not installed on {Environment.MachineName}.",
            $"Add it to the app's PATH, or write ./{Path.GetFileName(program)} for a file beside the spec.");
    }

    /// <summary>
    /// Starts a program in a session of its own, which a terminal's signals do not reach. By default, its input is empty and its outputs
    /// are pipes.
    /// </summary>
    public ChildProcess Start(IEnumerable<string> command, string folder, Stdio? input = null, Stdio? output = null, Stdio? error = null)
    {
        string[] arguments = [.. command];
        if (!arguments[0].Contains('/', StringComparison.Ordinal))
            arguments[0] = Find(arguments[0]);
        var environment = new Dictionary<string, string>(BaseEnvironment ?? MinimalEnvironment());
        foreach (var (name, value) in Defaults.Concat(variables).Append(new(Variable, _tag)))
            environment[name] = value;
        _hasStarted = true;
        ChildProcess process;
        s_starting.EnterReadLock();
        try
        {
            EnsureWatchdog();
            Stdio[] streams = [input ?? Stdio.Null, output ?? Stdio.Pipe, error ?? Stdio.Pipe];
            process = new ChildProcess(arguments, folder, Format(environment), streams, ReportsThroughShell);
        }
        catch (Win32Exception e)
        {
            throw new CommandException($"The program cannot be started: {new Win32Exception(e.NativeErrorCode).Message}.");
        }
        finally
        {
            s_starting.ExitReadLock();
        }
        process.Watch(InlineWaitMilliseconds);
        return process;
    }

    /// <summary>Waits until a process has exited, and measures what it uses.</summary>
    /// <param name="process">The process.</param>
    /// <param name="stop">Sends SIGTERM to all processes of the scope, and SIGKILL after <see cref="GracePeriod"/>.</param>
    /// <returns>Whether it was stopped. Its exit code may be 0 even so.</returns>
    public async Task<bool> WaitAsync(ChildProcess process, CancellationToken stop)
    {
        var peak = MemorySampler.WatchAsync(process);
        await process.WaitForExitAsync().WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isStopped = !process.HasExited;
        if (isStopped)
            await StopAsync(process);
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

    /// <summary>Whether one of the processes has a file open, or one below it.</summary>
    public bool HasOpenFile(string folder)
    {
        var prefix = $"{Posix.RealPath(folder) ?? folder}/";
        return Tagged().Any(id => Try(() => new DirectoryInfo($"/proc/{id}/fd").EnumerateFileSystemInfos()
            .Any(descriptor => $"{descriptor.LinkTarget}/".StartsWith(prefix, StringComparison.Ordinal))));
    }

    /// <summary>Kills all processes. One may fork meanwhile, so it looks again.</summary>
    public void KillAll()
    {
        for (var sweep = 0; sweep < MaxSweeps && _hasStarted && Tagged() is { Count: > 0 } found; sweep++)
            found.ForEach(Posix.Kill);
    }

    public void Dispose() => KillAll();

    private static Dictionary<string, string> MinimalEnvironment()
    {
        var environment = new Dictionary<string, string> { ["PYTHONUNBUFFERED"] = "1" };
        foreach (var name in s_inherited)
        {
            if (Environment.GetEnvironmentVariable(name) is { } value)
                environment[name] = value;
        }
        return environment;
    }

    private static IEnumerable<string> Format(Dictionary<string, string> environment) =>
        environment.Select(variable => $"{variable.Key}={variable.Value}");

    private static void EnsureWatchdog()
    {
        lock (s_gate)
        {
            if (s_watchdog?.HasExited == false)
                return;
            s_watchdog?.Dispose();
            s_watchdog = new ChildProcess([Posix.Shell, "-c", WatchdogScript, "pipeline-watchdog", $"{Variable}={s_host}"], "/",
                Format(MinimalEnvironment()), [Stdio.Pipe, Stdio.Null, Stdio.Null], reportsThroughShell: false);
            s_watchdog.Watch(inlineMilliseconds: 0);
        }
    }

    // A shell ends at once on SIGTERM, while the program that it has started still saves its state. So all processes get the time.
    private async Task StopAsync(ChildProcess process)
    {
        var outside = Tagged().FindAll(id => Posix.GroupOf(id) != process.Id);
        Posix.TerminateGroup(process.Id);
        outside.ForEach(Posix.Terminate);
        var started = Stopwatch.GetTimestamp();
        // One look can miss a process that is just starting another program.
        for (var emptyLooks = 0; emptyLooks < 2 && Stopwatch.GetElapsedTime(started) < GracePeriod;)
        {
            await Task.Delay(s_stopPollInterval);
            emptyLooks = process.HasExited && Tagged().Count == 0 ? emptyLooks + 1 : 0;
        }
        Posix.KillGroup(process.Id);
        KillAll();
    }

    private List<int> Tagged()
    {
        var (tag, found) = (Encoding.ASCII.GetBytes($"{Variable}={_tag}"), new List<int>());
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            // Kernel threads have no program, and another user's cannot be read: either would cost an exception.
            if (int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var id) && Posix.Access($"{folder}/exe", 0) == 0
                && Try(() => File.ReadAllBytes($"{folder}/environ").AsSpan().IndexOf(tag) >= 0))
                found.Add(id);
        }
        return found;
    }

    // The process may have ended.
    private static bool Try(Func<bool> look)
    {
        try
        {
            return look();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
