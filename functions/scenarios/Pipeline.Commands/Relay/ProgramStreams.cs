using System.Collections.Concurrent;

namespace Pipeline.Commands;

/// <summary>Connects the standard streams of one attempt to the command that has submitted its job.</summary>
/// <param name="jobId">The job.</param>
/// <param name="task">The task, as the log calls it.</param>
/// <param name="mode">See <see cref="CommandSpec.Stdin"/>; null if it gets no input.</param>
/// <param name="input">Has its input, if that is relayed.</param>
/// <param name="output">Takes its output; null if nobody follows the job.</param>
internal sealed class ProgramStreams(string jobId, string task, string? mode, InputRelay input, OutputRelay? output) : IAsyncDisposable
{
    public const string Terminal = "terminal";
    public const string Inherited = "inherited";
    public const string Relayed = "relayed";

    private static readonly ConcurrentDictionary<string, bool> s_ownJobs = new();

    private readonly string _attempt = Guid.NewGuid().ToString("n")[..12];
    private bool _isInputTaken;
    private volatile bool _hasOutput;

    public InputRelay Input => input;

    public bool RelaysOutput => output is not null;

    /// <summary>Whether the program should have had an input that is no longer there.</summary>
    public bool LacksInput { get; private set; }

    /// <summary>Lets a job read the standard input of this process. No spec can bring that about.</summary>
    public static void ShareInputWith(string jobId) => s_ownJobs[jobId] = true;

    /// <summary>The input of a process. Only the attempt's first one gets any: the program, or its launcher.</summary>
    public Stdio TakeInput()
    {
        if (mode is null || Interlocked.Exchange(ref _isInputTaken, true))
            return Stdio.Null;
        if (mode == Relayed)
            return Stdio.Pipe;
        if (mode == Terminal)
            return s_ownJobs.ContainsKey(jobId) ? Stdio.Inherit : Stdio.Null;
        LacksInput = !s_ownJobs.TryRemove(jobId, out _);
        return LacksInput ? Stdio.Null : Stdio.Inherit;
    }

    public Task WriteAsync(string stream, byte[] data)
    {
        _hasOutput = true;
        return output?.WriteAsync(new OutputFrame(_attempt, task, stream, data)) ?? Task.CompletedTask;
    }

    public ValueTask DisposeAsync() => _hasOutput ? new(WriteAsync(OutputFrame.End, [])) : default;
}
