using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Keeps the states of places. A state is one object, replaced on condition of its version; what it refers to is written before
/// it under names that no other attempt uses.</summary>
internal sealed class StateStore(IObjectStore store, TimeProvider time)
{
    /// <summary>The container of states.</summary>
    public const string Container = "stream-state";

    /// <summary>Part of the name of a file that is written in the background, before a commit refers to it.</summary>
    public const string Compacted = "-compacted-";

    // Small files go into the state itself: one write less a commit.
    private const int InlineBytes = 32 * 1024;

    // A file that nothing refers to may be one that a slow owner has just written and is about to commit.
    private static readonly TimeSpan OrphanAge = TimeSpan.FromHours(1);

    /// <summary>How many bytes of results a state holds itself: a file for each would take as long as the commit.</summary>
    public int HeldResults { get; init; } = 32 * 1024;

    /// <summary>How states, and the files beside them, are written.</summary>
    public static JsonSerializerOptions Json { get; } =
        new(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    /// <summary>The state of a place and its version; a new state without a version where there is none.</summary>
    public async Task<(PartitionState State, string? ETag)> LoadAsync(StreamPlace place, CancellationToken cancellationToken) =>
        await store.FindJsonAsync<PartitionState>(Container, PathOf(place), Json, cancellationToken) is var (state, etag) ? (state, etag) : (new PartitionState(), null);

    /// <summary>Commits a state.</summary>
    /// <returns>Its version.</returns>
    /// <exception cref="StreamFencedException">The version before is no longer the current one.</exception>
    public async Task<string> SaveAsync(StreamPlace place, PartitionState state, string? etag, CancellationToken cancellationToken)
    {
        using var content = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(state, Json));
        try
        {
            return (await store.WriteAsync(Container, PathOf(place), content, etag is null ? WriteCondition.IfAbsent : WriteCondition.IfMatch(etag), cancellationToken)).ETag;
        }
        catch (ConditionFailedException e)
        {
            throw Fenced(place, e);
        }
    }

    /// <summary>The version of a place's state now; null where there is none.</summary>
    public async Task<string?> VersionAsync(StreamPlace place, CancellationToken cancellationToken) =>
        (await store.FindAsync(Container, PathOf(place), cancellationToken))?.ETag;

    /// <summary>Keeps a local file for a commit.</summary>
    /// <param name="place">Whose it is.</param>
    /// <param name="name">What it is, for people who look into the store.</param>
    /// <param name="localFile">The file.</param>
    /// <param name="inlineLeft">How many bytes the state still takes within itself.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<StateBlob> PutAsync(StreamPlace place, string name, string localFile, int inlineLeft, CancellationToken cancellationToken)
    {
        await using var content = PortableFile.OpenRead(localFile, 1, FileOptions.Asynchronous);
        return await PutAsync(place, name, System.IO.Path.GetExtension(localFile), content, inlineLeft, cancellationToken);
    }

    /// <summary>Keeps the content of a seekable stream for a commit, like a local file with that extension.</summary>
    public async Task<StateBlob> PutAsync(
        StreamPlace place, string name, string extension, Stream content, int inlineLeft, CancellationToken cancellationToken)
    {
        if (content.Length <= Math.Min(inlineLeft, InlineBytes))
        {
            var bytes = new byte[content.Length];
            await content.ReadExactlyAsync(bytes, cancellationToken);
            return new StateBlob(null, bytes.Length, bytes);
        }
        return await WriteAsync(NewPath(place, name, extension), content, cancellationToken);
    }

    /// <summary>
    /// Writes rows for a partition of the shuffle, outside the sender's folder: they may wait there after it has moved on.
    /// </summary>
    public Task<StateBlob> HandOverAsync(StreamPlace place, long commit, int target, Stream content, CancellationToken cancellationToken) =>
        WriteAsync($"{HandoverPrefix(place, commit)}{target}-{Guid.NewGuid():N}.parquet", content, cancellationToken);

    /// <summary>The files that attempts at a commit have written with <see cref="HandOverAsync"/>.</summary>
    public async Task<List<string>> HandedOverAsync(StreamPlace place, long commit, CancellationToken cancellationToken) =>
        await store.ListSortedAsync(Container, HandoverPrefix(place, commit), cancellationToken).Select(file => file.Path)
            .ToListAsync(cancellationToken);

    /// <summary>Moves bytes that a state holds itself into one file.</summary>
    /// <param name="place">Whose they are.</param>
    /// <param name="name">What they are.</param>
    /// <param name="held">The bytes.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Where each of them is then, in their order.</returns>
    public async Task<IReadOnlyList<StateBlob>> PackAsync(StreamPlace place, string name, IReadOnlyList<StateBlob> held, CancellationToken cancellationToken)
    {
        using var content = new MemoryStream();
        var path = NewPath(place, name, PackExtension);
        var packed = new List<StateBlob>();
        foreach (var blob in held)
        {
            packed.Add(new StateBlob(path, blob.Bytes, null) { Offset = content.Length });
            content.Write(blob.Content);
        }
        content.Position = 0;
        await store.WriteAsync(Container, path, content, WriteCondition.IfAbsent, cancellationToken);
        return packed;
    }

    /// <summary>The files that an owner writes between its commits, also those that no state refers to.</summary>
    public async Task<IReadOnlyList<string>> PacksAsync(StreamPlace place, CancellationToken cancellationToken) =>
        await store.ListAsync(Container, place.Folder, cancellationToken).Select(file => file.Path)
            .Where(path => path.EndsWith(PackExtension, StringComparison.Ordinal) || IsCompacted(path)).ToListAsync(cancellationToken);

    /// <summary>Whether the bytes are there. Those of a changelog's entry expire.</summary>
    public async Task<bool> ExistsAsync(StateBlob blob, CancellationToken cancellationToken) =>
        blob.Path is null || await store.FindAsync(Container, blob.Path, cancellationToken) is not null;

    /// <summary>Opens what a state refers to.</summary>
    public async Task<Stream> OpenAsync(StateBlob blob, CancellationToken cancellationToken)
    {
        if (blob is { Content: null, Offset: null })
            return await store.OpenReadAsync(Container, blob.Path!, cancellationToken);
        var bytes = blob.Content ?? new byte[blob.Bytes];
        if (blob.Offset is { } offset && await store.ReadRangeAsync(Container, blob.Path!, offset, bytes, ifMatch: null, cancellationToken) < bytes.Length)
            throw new DamagedObjectException(Container, blob.Path!, new EndOfStreamException());
        return new MemoryStream(bytes, writable: false);
    }

    /// <summary>Makes what a state refers to a local file, which must not be changed.</summary>
    public async Task<string> FetchAsync(StateBlob blob, TaskFolder folder, CancellationToken cancellationToken)
    {
        return blob is { Path: not null, Offset: null } && store.LocalPath(Container, blob.Path) is { } inPlace ? inPlace : await CopyAsync(blob, folder, cancellationToken);
    }

    /// <summary>Makes a local copy of what a state refers to.</summary>
    public async Task<string> CopyAsync(StateBlob blob, TaskFolder folder, CancellationToken cancellationToken)
    {
        var local = folder.File($"{Guid.NewGuid():N}.parquet");
        await using var from = await OpenAsync(blob, cancellationToken);
        await using var to = File.Create(local);
        await from.CopyToAsync(to, cancellationToken);
        return local;
    }

    /// <summary>Makes local copies, in the same order.</summary>
    public async Task<List<string>> CopyAsync(IEnumerable<StateBlob> blobs, TaskFolder folder, CancellationToken cancellationToken)
    {
        var files = new List<string>();
        foreach (var blob in blobs)
            files.Add(await CopyAsync(blob, folder, cancellationToken));
        return files;
    }

    /// <summary>Removes files that a state no longer refers to. One that is gone already is no fault.</summary>
    public async Task RemoveAsync(IEnumerable<string> paths, CancellationToken cancellationToken)
    {
        foreach (var path in paths)
            await store.DeleteAsync(Container, path, cancellationToken);
    }

    /// <summary>Removes what attempts left that failed before their commit.</summary>
    /// <returns>Recent compacted files that the state does not refer to. Their writer may still commit, until the caller has.</returns>
    public async Task<List<string>> SweepAsync(StreamPlace place, PartitionState state, CancellationToken cancellationToken)
    {
        var used = state.Files().Append(PathOf(place)).ToHashSet(StringComparer.Ordinal);
        var before = time.GetUtcNow() - OrphanAge;
        var recent = new List<string>();
        await foreach (var file in store.ListAsync(Container, place.Folder, cancellationToken).Where(file => !used.Contains(file.Path)))
        {
            if (file.LastModified < before)
                await store.DeleteAsync(Container, file.Path, cancellationToken);
            else if (IsCompacted(file.Path))
                recent.Add(file.Path);
        }
        return recent;
    }

    /// <summary>Removes all states of a stream, or of some generations. States go first: who still writes is fenced.</summary>
    public async Task RemoveStreamAsync(string stream, Func<int, bool> generations, CancellationToken cancellationToken)
    {
        var paths = new List<string>();
        await foreach (var file in store.ListAsync(Container, $"{stream}/", cancellationToken))
        {
            if (int.TryParse(file.Path.Split('/')[1], NumberStyles.None, CultureInfo.InvariantCulture, out var generation)
                && generations(generation))
                paths.Add(file.Path);
        }
        await RemoveAsync(paths.OrderByDescending(p => p.EndsWith(StateFile, StringComparison.Ordinal)), cancellationToken);
    }

    /// <summary>Records that somebody was erased whose events a stream's hub may still have.</summary>
    public Task NoteErasureAsync(string stream, CancellationToken ct) =>
        store.WriteAsync(Container, ErasurePath(stream), new MemoryStream(), WriteCondition.None, ct);

    /// <summary>When that last happened; null for never.</summary>
    public async Task<DateTimeOffset?> LastErasureAsync(string stream, CancellationToken ct) =>
        (await store.FindAsync(Container, ErasurePath(stream), ct))?.LastModified;

    /// <summary>The file that records it.</summary>
    public static string ErasurePath(string stream) => $"{stream}/erased";

    /// <summary>The places of a generation that have a state.</summary>
    public async Task<IReadOnlyList<StreamPlace>> PlacesAsync(string stream, int generation, CancellationToken cancellationToken)
    {
        var places = new List<StreamPlace>();
        await foreach (var file in store.ListSortedAsync(Container, $"{stream}/{generation}/", cancellationToken))
        {
            var segments = file.Path.Split('/');
            if (segments.Length != 4 || segments[3] != StateFile)
                continue;
            var at = segments[2].LastIndexOf('-');
            var stage = segments[2][..at] == "input" ? StreamStage.Input : StreamStage.Shuffle;
            places.Add(new StreamPlace(stream, generation, stage, int.Parse(segments[2][(at + 1)..], CultureInfo.InvariantCulture)));
        }
        return places;
    }

    /// <summary>Another owner has the place.</summary>
    public static StreamFencedException Fenced(StreamPlace place, Exception? inner = null) =>
        new($"Another host has taken over partition {place.Origin(0).Place} of stream '{place.Stream}'; this host is releasing it.", inner);

    private const string StateFile = "state.json";
    private const string PackExtension = ".pack";

    private async Task<StateBlob> WriteAsync(string path, Stream content, CancellationToken cancellationToken) =>
        new(path, (await store.WriteAsync(Container, path, content, WriteCondition.IfAbsent, cancellationToken)).Length, null);

    private static bool IsCompacted(string path) => System.IO.Path.GetFileName(path).Contains(Compacted, StringComparison.Ordinal);

    private static string HandoverPrefix(StreamPlace place, long commit) =>
        $"{place.Stream}/{place.Generation}/handover/{place.Partition}-{commit:D12}-";

    private static string NewPath(StreamPlace place, string name, string extension) =>
        $"{place.Folder}{name}-{Guid.NewGuid().ToString("N", CultureInfo.InvariantCulture)[..12]}{extension}";

    private static string PathOf(StreamPlace place) => $"{place.Folder}{StateFile}";
}
