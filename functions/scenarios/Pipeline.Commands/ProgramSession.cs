using System.Text;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>What the programs of one activity share: their streams, and a marker that they have yet to store their files.</summary>
internal sealed class ProgramSession : IAsyncDisposable
{
    /// <summary>The end of a program that was stopped from outside.</summary>
    public static readonly ProgramExit Stopped = new(null, "The program was stopped.");

    private readonly IObjectStore _store;
    private readonly string _jobId;
    private readonly string _marker;
    private readonly TaskLog _log;
    private readonly OutputRelay? _output;

    private ProgramSession(IObjectStore store, string jobId, string marker, TaskLog log, OutputRelay? output)
    {
        _store = store;
        _jobId = jobId;
        _marker = marker;
        _log = log;
        _output = output;
        if (output is not null)
            log.OnNote = (task, text) => output.WriteAsync(new OutputFrame("", task, OutputFrame.Note, Encoding.UTF8.GetBytes(text)));
    }

    /// <summary>Starts the session of a range's first task, or of a gang's host.</summary>
    public static async Task<ProgramSession> StartAsync(
        IObjectStore store, JobRun run, int number, CommandSpec spec, TaskLog log, TimeProvider time, CancellationToken ct)
    {
        var marker = run.Running() + CommandFiles.Number(number);
        await store.PutAsync(marker, number, ct);
        return new ProgramSession(store, run.JobId, marker, log, spec.RelayOutput ? new OutputRelay(store, run.JobId, time) : null);
    }

    /// <summary>The streams of an attempt.</summary>
    public ProgramStreams OpenStreams(string task, string? stdin) => new(_jobId, task, stdin, new InputRelay(_store, _jobId), _output);

    /// <summary>Stores the remaining output. Call this before storing a result, which may end the job.</summary>
    public async Task FlushAsync()
    {
        _log.OnNote = null;
        if (_output is not null)
            await _output.DisposeAsync();
    }

    /// <summary>After a cancellation, the files are stored. If the instance is stopping instead, the activity will run again.</summary>
    public async Task ThrowIfInterruptedAsync(CancellationToken ct)
    {
        if (ct.IsCancellationRequested && !await JobCancellation.IsMarkedAsync(_store, _jobId, CancellationToken.None))
            throw new OperationCanceledException(ct);
    }

    public async ValueTask DisposeAsync()
    {
        await FlushAsync();
        await _store.DeleteAsync(JobFiles.Container, _marker, CancellationToken.None);
    }
}
