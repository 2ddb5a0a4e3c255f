using System.Globalization;
using System.IO.Pipes;

namespace Pipeline.Commands;

/// <summary>A process that a <see cref="ProcessScope"/> has started.</summary>
internal sealed class ChildProcess : IDisposable
{
    private const int StatusDescriptor = 3;
    private const int Killed = 137;
    private const string StatusScript = """trap : TERM; (exec "$@" 3>&-); echo $? >&3""";

    private readonly AnonymousPipeServerStream?[] _pipes = new AnonymousPipeServerStream?[StatusDescriptor + 1];
    private readonly Task<(int Code, ResourceUsage Usage)> _exit;

    /// <param name="command">The program's path, and its arguments.</param>
    /// <param name="folder">Its working folder.</param>
    /// <param name="environment">All its variables, as NAME=VALUE.</param>
    /// <param name="streams">Standard input, output and error.</param>
    /// <param name="reportsThroughShell">Whether a shell between this process and the program reports the exit code.</param>
    public ChildProcess(string[] command, string folder, IEnumerable<string> environment, Stdio[] streams, bool reportsThroughShell)
    {
        using var request = new SpawnRequest(folder);
        try
        {
            foreach (var (descriptor, stream) in streams.Index())
                Connect(request, descriptor, stream);
            if (reportsThroughShell)
            {
                Connect(request, StatusDescriptor, Stdio.Pipe);
                command = [Posix.Shell, "-c", StatusScript, "sh", .. command];
            }
            Id = request.Start(command, environment);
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

    /// <summary>Its id, which is also that of its session and process group.</summary>
    public int Id { get; }

    public Stream StandardInput => PipeOf(0);

    public Stream StandardOutput => OutputOf(1);

    public Stream StandardError => OutputOf(2);

    public bool HasExited => _exit.IsCompleted;

    /// <summary>As a shell reports it: 128 plus the number of the signal that killed it.</summary>
    public int ExitCode => Outcome.Code;

    /// <summary>What the kernel has counted for it, and for the descendants that it waited for.</summary>
    public ResourceUsage Usage => Outcome.Usage;

    private (int Code, ResourceUsage Usage) Outcome =>
        HasExited ? _exit.GetAwaiter().GetResult() : throw new InvalidOperationException("The process has not exited.");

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
