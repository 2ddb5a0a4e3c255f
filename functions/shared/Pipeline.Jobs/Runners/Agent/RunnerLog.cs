using System.Threading.Channels;

namespace Pipeline.Jobs;

/// <summary>A runner's <see cref="IJobObserver"/>. The app records when a task starts and ends, so it only carries lines.</summary>
internal sealed class RunnerLog : IJobObserver
{
    public Task AcceptedAsync(string jobId, string kind, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<T> ObserveAsync<T>(string jobId, string name, Func<Action<JobError>, Task<T>> run) => run(_ => { });

    public Task WriteAsync(string jobId, string task, string? stream, string text, string? instance) =>
        RunnerLease.Current.Log.AddAsync(new RunnerLogLine(task, stream, text));

    // The runner sends the remaining lines before it reports the task's end.
    public Task FlushAsync(string jobId) => Task.CompletedTask;
}

/// <summary>Sends the lines of one task in batches. A program waits while the buffer is full.</summary>
internal sealed class RunnerLogBuffer
{
    private const int MaxLineLength = 4_000;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private readonly Channel<RunnerLogLine> _lines = Channel.CreateBounded<RunnerLogLine>(4 * RunnerProtocol.MaxLogLines);
    private readonly TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async Task AddAsync(RunnerLogLine line)
    {
        if (line.Text.Length > MaxLineLength)
            line = line with { Text = line.Text[..MaxLineLength] + " …" };
        while (!_lines.Writer.TryWrite(line) && await _lines.Writer.WaitToWriteAsync())
        {
            // There is room again.
        }
    }

    /// <summary>Lets <see cref="SendAsync"/> end after the remaining lines.</summary>
    public void Complete()
    {
        _lines.Writer.TryComplete();
        _completed.TrySetResult();
    }

    public async Task SendAsync(RunnerLease lease, TimeProvider time)
    {
        try
        {
            while (await _lines.Reader.WaitToReadAsync())
            {
                if (_lines.Reader.Count < RunnerProtocol.MaxLogLines)
                    await _completed.Task.CompletesWithinAsync(s_interval, time);
                var batch = new List<RunnerLogLine>();
                while (batch.Count < RunnerProtocol.MaxLogLines && _lines.Reader.TryRead(out var line))
                    batch.Add(line);
                await lease.SendAsync(HttpMethod.Post, "log", RunnerClient.Format(batch), CancellationToken.None);
            }
        }
        finally
        {
            // After a failure, no program may wait for room.
            Complete();
        }
    }
}
