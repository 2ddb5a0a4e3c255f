using System.Globalization;
using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Stores the entries that have left a writer's checkpoint, in segments of consecutive commits, and the rows that are too large for an
/// entry. The files lie beside the stream's generations, because a reader may still need the entries of a generation that has ended.
/// </summary>
internal sealed class ChangelogStore(IObjectStore store, TimeProvider time)
{
    private const int SegmentCommits = 32;
    private const int MaxInlineBytes = 4 * 1024;

    /// <summary>How often a writer looks for expired files.</summary>
    public static TimeSpan SweepInterval { get; } = TimeSpan.FromHours(1);

    public static long SegmentOf(long commit) => commit / SegmentCommits;

    /// <summary>Stores a local Parquet file for the entry of a commit.</summary>
    public async Task<StateBlob> PutAsync(StreamPlace writer, long commit, string file, CancellationToken ct)
    {
        await using var content = PortableFile.OpenRead(file, 1, FileOptions.Asynchronous);
        if (content.Length > MaxInlineBytes)
        {
            var path = string.Create(CultureInfo.InvariantCulture, $"{FolderOf(writer)}{commit:D12}-{Guid.NewGuid():N}.parquet");
            return new StateBlob(path, (await store.WriteAsync(StateStore.Container, path, content, WriteCondition.None, ct)).Length, null);
        }

        var bytes = new byte[content.Length];
        await content.ReadExactlyAsync(bytes, ct);
        return new StateBlob(null, bytes.Length, bytes);
    }

    /// <summary>Writes committed entries of one segment. Whoever writes that segment again has these entries too.</summary>
    /// <returns>The segment's path.</returns>
    public async Task<string> ArchiveAsync(StreamPlace writer, IReadOnlyList<ChangelogEntry> entries, CancellationToken ct)
    {
        using var content = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(entries, StateStore.Json));
        var path = PathOf(writer, SegmentOf(entries[0].Commit));
        await store.WriteAsync(StateStore.Container, path, content, WriteCondition.None, ct);
        return path;
    }

    /// <summary>
    /// The archived entries of a range of commits, oldest first, without those that have expired or were never published.
    /// </summary>
    public async Task<List<ChangelogEntry>> ReadAsync(StreamPlace writer, long first, long last, CancellationToken ct)
    {
        if (first > last) return [];
        var numbers = Enumerable.Range(0, (int)(SegmentOf(last) - SegmentOf(first)) + 1).Select(step => SegmentOf(first) + step).ToList();
        var segments = await Concurrent.SelectAsync(numbers, number =>
            store.FindJsonAsync<List<ChangelogEntry>>(StateStore.Container, PathOf(writer, number), StateStore.Json, ct), ct);
        return [.. segments.SelectMany(segment => segment?.Value ?? []).Where(entry => entry.Commit >= first && entry.Commit <= last)];
    }

    /// <summary>Deletes the expired files of all of a view's writers.</summary>
    /// <returns>Whether files remain.</returns>
    public Task<bool> SweepAsync(ActiveStream view, CancellationToken ct)
    {
        // A reader of running totals that begins again with a snapshot repeats nothing, and their table has an hour of versions too.
        var before = time.GetUtcNow() - (view.Query.IsTotal ? TimeSpan.FromHours(1) : TimeSpan.FromDays(1));
        return DeleteAsync(view.Name, file => file.LastModified < before, ct);
    }

    /// <summary>Deletes all files of a stream's changelog, except those with given paths.</summary>
    public Task ClearAsync(string stream, IReadOnlySet<string> retained, CancellationToken ct) =>
        DeleteAsync(stream, file => !retained.Contains(file.Path), ct);

    private static string FolderOf(string stream) => $"{stream}/changes/";

    private static string FolderOf(StreamPlace writer) =>
        string.Create(CultureInfo.InvariantCulture, $"{FolderOf(writer.Stream)}{writer.Generation}/{writer.Origin(0).Place}/");

    private static string PathOf(StreamPlace writer, long segment) =>
        string.Create(CultureInfo.InvariantCulture, $"{FolderOf(writer)}{segment * SegmentCommits:D12}.json");

    private async Task<bool> DeleteAsync(string stream, Func<ObjectInfo, bool> isDue, CancellationToken ct)
    {
        var files = await store.ListAsync(StateStore.Container, FolderOf(stream), ct).ToLookupAsync(isDue, cancellationToken: ct);
        await Parallel.ForEachAsync(files[true], new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = ct },
            async (file, token) => await store.DeleteAsync(StateStore.Container, file.Path, token));
        return files.Contains(false);
    }
}
