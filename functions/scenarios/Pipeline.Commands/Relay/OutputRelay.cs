using System.Threading.Channels;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>A piece of a program's output.</summary>
/// <param name="Attempt">Identifies the attempt that wrote it.</param>
/// <param name="Task">The task, as the log calls it.</param>
/// <param name="Kind">stdout, stderr, note for a message of the app, or end when the attempt is over.</param>
/// <param name="Data">The bytes.</param>
internal sealed record OutputFrame(string Attempt, string Task, string Kind, byte[] Data)
{
    public const string Note = "note";
    public const string End = "end";
}

/// <summary>Consecutive frames of one activity.</summary>
/// <param name="Writer">Identifies the activity.</param>
/// <param name="Number">Counts its batches, from 0.</param>
/// <param name="Frames">The frames.</param>
internal sealed record OutputBatch(string Writer, int Number, IReadOnlyList<OutputFrame> Frames)
{
    public string FileName() => $"{Writer}-{Number:D10}{JobFiles.StreamExtension}";
}

/// <summary>Carries the exact output of an activity's programs to <c>exec</c>, which deletes what it has shown.</summary>
internal sealed class OutputRelay : IAsyncDisposable
{
    private const int MaxBatchBytes = 4 << 20;
    private const int MaxWaitingFrames = 256;

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(250);

    private readonly Channel<OutputFrame> _frames = Channel.CreateBounded<OutputFrame>(MaxWaitingFrames);
    private readonly Task _storing;

    public OutputRelay(IObjectStore store, string jobId, TimeProvider time) => _storing = StoreAsync(store, jobId, time);

    public static string FolderOf(string jobId) => $"{jobId}/stdout/";

    public Task WriteAsync(OutputFrame frame) => _frames.Writer.WriteAsync(frame).AsTask();

    /// <summary>Stores the rest.</summary>
    public async ValueTask DisposeAsync()
    {
        _frames.Writer.TryComplete();
        await _storing;
    }

    private async Task StoreAsync(IObjectStore store, string jobId, TimeProvider time)
    {
        var writer = $"{time.GetUtcNow().UtcTicks:x16}{Guid.NewGuid():n}";
        try
        {
            for (var number = 0; await _frames.Reader.WaitToReadAsync(); number++)
            {
                var batch = new OutputBatch(writer, number, await ReadBatchAsync(time));
                await store.PutAsync(FolderOf(jobId) + batch.FileName(), batch, CancellationToken.None);
            }
        }
        finally
        {
            // After a failure, no program may wait for room.
            _frames.Writer.TryComplete();
        }
    }

    private async Task<List<OutputFrame>> ReadBatchAsync(TimeProvider time)
    {
        var frames = new List<OutputFrame>();
        using var due = new CancellationTokenSource(s_interval, time);
        try
        {
            var bytes = 0;
            while (bytes < MaxBatchBytes && await _frames.Reader.WaitToReadAsync(due.Token) && _frames.Reader.TryRead(out var frame))
            {
                frames.Add(frame);
                bytes += frame.Data.Length;
            }
        }
        catch (OperationCanceledException)
        {
            // The batch is due.
        }
        return frames;
    }
}
