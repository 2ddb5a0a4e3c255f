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

    /// <summary>The program that starts all others.</summary>
    public const string SessionStarter = "setsid";

    private const int MaxSweeps = 10;

    // It waits for the end of its input, which comes when this process ends, even by SIGKILL.
    private const string WatchdogScript = """
        exec >/dev/null 2>&1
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
    private static Process? s_watchdog;

    private readonly string _tag = $"{s_host}-{Guid.NewGuid():n}";
    private readonly Dictionary<string, string> _found = [];
    private bool _hasStarted;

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
        var folders = $"{variables.GetValueOrDefault("PATH")}:{Environment.GetEnvironmentVariable("PATH")}".Split(':');
        var candidates = Path.IsPathRooted(program) ? [program] : folders.Where(Path.IsPathRooted).Select(f => Path.Combine(f, program));
        return _found[program] = candidates.FirstOrDefault(File.Exists) ?? throw new CommandException(
            $"The program '{program}' is not installed on {Environment.MachineName}.",
            program == SessionStarter ? "Command jobs need it: install the package util-linux."
            : $"Add it to the app's PATH, or write ./{Path.GetFileName(program)} for a file beside the spec.");
    }

    /// <summary>Starts a program in a session of its own, which a terminal's signals do not reach, with empty input.</summary>
    public Process Start(IEnumerable<string> command, string folder)
    {
        EnsureWatchdog();
        var start = Describe(command);
        (start.WorkingDirectory, start.RedirectStandardOutput, start.RedirectStandardError) = (folder, true, true);
        start.Environment["PYTHONUNBUFFERED"] = "1";
        foreach (var (name, value) in variables.Append(new(Variable, _tag)))
            start.Environment[name] = value;
        _hasStarted = true;
        s_starting.EnterReadLock();
        try
        {
            var process = Process.Start(start)!;
            process.StandardInput.Close();
            return process;
        }
        catch (Win32Exception e)
        {
            throw new CommandException($"The program cannot be started: {new Win32Exception(e.NativeErrorCode).Message}.");
        }
        finally
        {
            s_starting.ExitReadLock();
        }
    }

    /// <summary>Whether one of the processes has a file below a folder open.</summary>
    public bool HasOpenFile(string folder)
    {
        var prefix = $"{Posix.RealPath(folder) ?? folder}/";
        return Tagged().Any(id => Try(() => new DirectoryInfo($"/proc/{id}/fd").EnumerateFileSystemInfos()
            .Any(descriptor => descriptor.LinkTarget?.StartsWith(prefix, StringComparison.Ordinal) == true)));
    }

    /// <summary>Kills all processes. One may fork meanwhile, so it looks again.</summary>
    public void KillAll()
    {
        for (var sweep = 0; sweep < MaxSweeps && _hasStarted && Tagged() is { Count: > 0 } found; sweep++)
            found.ForEach(Posix.Kill);
    }

    public void Dispose() => KillAll();

    private ProcessStartInfo Describe(IEnumerable<string> command)
    {
        var start = new ProcessStartInfo(Find(SessionStarter), command) { RedirectStandardInput = true };
        foreach (var name in start.Environment.Keys.Except(s_inherited).ToList())
            start.Environment.Remove(name);
        return start;
    }

    private void EnsureWatchdog()
    {
        lock (s_gate)
        {
            if (s_watchdog?.HasExited == false)
                return;
            s_watchdog?.Dispose();
            var start = Describe(["/bin/sh", "-c", WatchdogScript, "pipeline-watchdog", $"{Variable}={s_host}"]);
            start.WorkingDirectory = "/";
            s_watchdog = Process.Start(start);
        }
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
