using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Carries standard input to a program as numbered blobs, of which an empty one is the last. Each attempt reads all.</summary>
internal sealed class InputRelay(IObjectStore store, string jobId)
{
    public const int MaxPartBytes = 4 << 20;

    private const int MinPollMilliseconds = 20;
    private const int MaxPollMilliseconds = 2_000;

    private string Folder => FolderOf(jobId);

    public static string FolderOf(string jobId) => $"{jobId}/stdin/";

    public Task AddAsync(int part, ReadOnlyMemory<byte> content, CancellationToken ct) =>
        store.CommitAsync(JobFiles.Container, PathOf(part), new MemoryStream(content.ToArray()), ct);

    public Task DeleteAsync(CancellationToken ct) => store.DeleteAllAsync(JobFiles.Container, Folder, _ => true, ct);

    /// <summary>Writes the input to a program's pipe, and closes that at its end.</summary>
    public async Task FeedAsync(Stream pipe, TimeProvider time, CancellationToken ct)
    {
        for (var part = 0; await WaitForAsync(part, time, ct) is { Length: > 0 } content; part++)
        {
            try
            {
                await pipe.WriteAsync(content, ct);
            }
            catch (IOException)
            {
                return; // The program has closed its input.
            }
        }
        await pipe.DisposeAsync();
    }

    private string PathOf(int part) => $"{Folder}{CommandFiles.Number(part)}{JobFiles.StreamExtension}";

    private async Task<byte[]> WaitForAsync(int part, TimeProvider time, CancellationToken ct)
    {
        for (var pause = MinPollMilliseconds; ; pause = Math.Min(2 * pause, MaxPollMilliseconds))
        {
            if (await store.FindAsync(JobFiles.Container, PathOf(part), ct) is not null)
                return await store.ReadAllAsync(JobFiles.Container, PathOf(part), ct);
            await Task.Delay(TimeSpan.FromMilliseconds(pause), time, ct);
        }
    }
}
