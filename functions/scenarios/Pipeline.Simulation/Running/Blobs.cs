using System.Buffers;
using System.IO.Pipelines;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Simulation.Running;

/// <summary>Reads and writes the blobs of a job.</summary>
internal static class Blobs
{
    private const int MaxBufferedBytes = 8 << 20;
    private const int SegmentBytes = 64 << 10;

    /// <summary>Stores what is written to a stream, which may exceed memory and disk. If the writer fails, nothing is stored.</summary>
    public static async Task StreamAsync(
        this IObjectStore store, string container, string path, Func<Stream, Task> write, CancellationToken ct)
    {
        var pipe = new Pipe(new PipeOptions(
            pauseWriterThreshold: MaxBufferedBytes, resumeWriterThreshold: MaxBufferedBytes / 2, minimumSegmentSize: SegmentBytes,
            useSynchronizationContext: false));
        var writing = Task.Run(ProduceAsync, CancellationToken.None);
        try
        {
            // A small blob takes one request, which the store can repeat.
            var start = await pipe.Reader.ReadAtLeastAsync(MaxBufferedBytes, ct);
            await using var content = start.IsCompleted ? new MemoryStream(start.Buffer.ToArray()) : pipe.Reader.AsStream(leaveOpen: true);
            pipe.Reader.AdvanceTo(start.Buffer.Start);
            await store.WriteAsync(container, path, content, WriteCondition.None, ct);
        }
        finally
        {
            await pipe.Reader.CompleteAsync(new IOException("The upload has ended."));
            await writing;
        }

        async Task ProduceAsync()
        {
            try
            {
                await write(pipe.Writer.AsStream(leaveOpen: true));
                await pipe.Writer.CompleteAsync();
            }
            catch (Exception e)
            {
                await pipe.Writer.CompleteAsync(e);
            }
        }
    }

    /// <summary>The same in the container of jobs, for a writer that blocks while the upload is behind.</summary>
    public static Task StreamAsync(this IObjectStore store, string path, Action<Stream> write, CancellationToken ct) =>
        store.StreamAsync(JobFiles.Container, path, stream => Task.Run(() => write(stream), ct), ct);

    public static Task<byte[]?> TryReadAsync(this IObjectStore store, string path, CancellationToken cancellationToken) =>
        store.TryReadAllAsync(JobFiles.Container, path, cancellationToken);

    public static Task WriteAsync(this IObjectStore store, string path, byte[] bytes, CancellationToken cancellationToken) =>
        store.WriteAsync(JobFiles.Container, path, new MemoryStream(bytes), WriteCondition.None, cancellationToken);

    /// <summary>Removes the blobs below a folder whose paths come before <paramref name="before"/> in ordinal order, all where that is
    /// null; but for those below <paramref name="keep"/>.</summary>
    public static Task RemoveAsync(
        this IObjectStore store, string folder, string? before, CancellationToken cancellationToken, string? keep = null)
    {
        var blobs = store.ListAsync(JobFiles.Container, folder, cancellationToken)
            .Where(blob => before is null || string.CompareOrdinal(blob.Path, before) < 0)
            .Where(blob => keep is null || !blob.Path.StartsWith(keep, StringComparison.Ordinal));
        return store.DeleteAllAsync(blobs, cancellationToken);
    }
}
