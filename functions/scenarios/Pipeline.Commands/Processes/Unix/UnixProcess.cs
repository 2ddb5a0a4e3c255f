using System.Globalization;
using System.IO.Pipes;

namespace Pipeline.Commands;

/// <summary>A child process on Linux or macOS, in a session of its own.</summary>
internal sealed class UnixProcess : IChildProcess
{
    private const int StatusDescriptor = 3;
    private const int Killed = 137;
    private const string StatusScript = """trap : TERM; (exec "$@" 3>&-); echo $? >&3""";

    private readonly AnonymousPipeServerStream?[] _pipes = new AnonymousPipeServerStream?[StatusDescriptor + 1];
    private readonly Task<(int Code, ResourceUsage Usage)> _exit;

    /// <param name="start">The program.</param>
    /// <param name="reportsThroughShell">Whether a shell between this process and the program reports the exit code.</param>
    public UnixProcess(ProgramStart start, bool reportsThroughShell)
    {
        using var request = new SpawnRequest(start.Folder);
        var command = start.Command;
        try
        {
            foreach (var (descriptor, stream) in start.Streams.Index())
                Connect(request, descriptor, stream);
            if (reportsThroughShell)
            {
                Connect(request, StatusDescriptor, Stdio.Pipe);
                command = [Posix.Shell, "-c", StatusScript, "sh", .. command];
            }
            Id = request.Start(command, start.Environment.Select(variable => $"{variable.Key}={variable.Value}"));
        }
        catch
        {
            Dispose();
            throw;
        }
        finally
        {
            foreach (var pipe in _pipes)
                pipe?.DisposeLocalCopyOfClientHandle();
        }
        _exit = new(Reap, TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public int Id { get; }

    public Stream StandardInput => PipeOf(0);

    public Stream StandardOutput => OutputOf(1);

    public Stream StandardError => OutputOf(2);

    public bool HasExited => _exit.IsCompleted;

    public int ExitCode => Outcome.Code;

    public ResourceUsage Usage => Outcome.Usage;

    private (int Code, ResourceUsage Usage) Outcome =>
        HasExited ? _exit.GetAwaiter().GetResult() : throw new InvalidOperationException("The process has not exited.");

    /// <summary>Starts a shell script whose input ends when this process does, even by SIGKILL.</summary>
    public static UnixProcess StartWatchdog(string script, params string[] arguments)
    {
        string[] command = [Posix.Shell, "-c", script, "pipeline-watchdog", .. arguments];
        var start = new ProgramStart(command, "/", ProgramEnvironment.Minimal(), [Stdio.Pipe, Stdio.Null, Stdio.Null]);
        var watchdog = new UnixProcess(start, reportsThroughShell: false);
        watchdog.Watch(inlineMilliseconds: 0);
        return watchdog;
    }

    /// <summary>
    /// Starts to wait for the exit, at first on this thread. For a short program, a thread of its own and the switches between threads
    /// would cost more than the program does.
    /// </summary>
    public void Watch(int inlineMilliseconds)
    {
        if (Posix.ExitsWithin(Id, inlineMilliseconds))
            _exit.RunSynchronously(TaskScheduler.Default);
        else
            _exit.Start(TaskScheduler.Default);
    }

    public Task WaitForExitAsync() => _exit;

    public void Suspend()
    {
        if (!HasExited)
            Posix.SuspendGroup(Id);
    }

    public void Resume()
    {
        if (!HasExited)
            Posix.ResumeGroup(Id);
    }

    public void Dispose()
    {
        foreach (var pipe in _pipes)
            pipe?.Dispose();
    }

    // The first read of a pipe is costly, as .NET wraps it in a socket.
    private Stream OutputOf(int descriptor) => Posix.IsDrained(PipeOf(descriptor).SafePipeHandle) ? Stream.Null : PipeOf(descriptor);

    private AnonymousPipeServerStream PipeOf(int descriptor) =>
        _pipes[descriptor] ?? throw new InvalidOperationException("The stream is not a pipe.");

    private void Connect(SpawnRequest request, int descriptor, Stdio stream)
    {
        if (stream is Stdio.Redirected file)
        {
            request.Open(descriptor, file.Path);
        }
        else if (stream is Stdio.Piped)
        {
            var pipe = _pipes[descriptor] = new AnonymousPipeServerStream(descriptor == 0 ? PipeDirection.Out : PipeDirection.In);
            request.Connect(descriptor, pipe.ClientSafePipeHandle);
        }
    }

    private (int, ResourceUsage) Reap()
    {
        var exit = Posix.Wait(Id);
        if (_pipes[StatusDescriptor] is not { } status)
        {
            return exit ?? throw new CommandException(
                "The program's exit code is lost, as the app was started with SIGCHLD ignored.", "Start it with: env --default-signal");
        }
        using var reader = new StreamReader(status);
        return (int.TryParse(reader.ReadLine(), CultureInfo.InvariantCulture, out var code) ? code : Killed, exit?.Usage ?? new());
    }
}
