using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>What is known of a file that waits to become rows of a dataset.</summary>
/// <param name="Options">What the file does not say.</param>
/// <param name="IsHeld">Whether it waits until somebody closes its upload, however long nothing comes.</param>
/// <param name="Started">The version of the file that a job was started for; null while there is none.</param>
public sealed record WaitingFile(TextOptions Options, bool IsHeld = false, string? Started = null)
{
    /// <summary>The id in the spec of that job; null before version 1.4.</summary>
    [JsonInclude]
    internal string? Job { get; init; }

    /// <summary>How that job has ended without an outcome for the file; null if it has not.</summary>
    [JsonInclude]
    internal string? Failure { get; init; }

    /// <summary>Whether it was copied into the folder, and not sent by a client.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsCopy { get; init; }

    /// <summary>What its sender says; null for a copied file, and before version 1.7.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal UploadTerms? Terms { get; init; }

    internal static WaitingFile Copy { get; } = new(TextOptions.None) { IsCopy = true };

    internal WaitingFile StartedBy(string? job, ObjectInfo file) => this with { Started = file.ETag, Job = job, Failure = null };
}

/// <summary>What became of a file.</summary>
/// <param name="ETag">Its version.</param>
/// <param name="Error">Why it has not become rows; null where it has.</param>
public sealed record ImportedFile(string ETag, string? Error = null)
{
    /// <summary>Whether it was uploaded as a raw file, which never becomes rows.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsRaw { get; init; }

    /// <inheritdoc cref="UnloadedEntry.Revision"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Revision { get; init; }

    /// <inheritdoc cref="UnloadedEntry.Statistics"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Statistics { get; init; }
}

/// <summary>
/// Remembers which files of a dataset's folder are to become rows, and which have: a note for each, in the dataset's folder <c>_imports</c>. The files themselves stay
/// as they came, and are no part of the table.
/// </summary>
/// <remarks>A receipt is a cache while its file has a record in the ledger. It decides only for a file without a record.</remarks>
public sealed class ImportReceipts(IObjectStore store)
{
    private const string Waiting = "_imports/waiting/";
    private const string Done = "_imports/done/";

    // What the names of a file's receipts and of its Parquet files add to its own.
    private const int SuffixLength = 40;

    private static readonly TimeSpan s_new = TimeSpan.FromMinutes(10);

    /// <summary>The lists of waiting files as this instance has last seen them.</summary>
    internal WaitingLists Lists { get; } = new(store);

    /// <summary>Notes a file that is about to come with an upload of which somebody tells the end.</summary>
    /// <param name="file">Its path in the container.</param>
    /// <param name="options">What the file does not say.</param>
    /// <param name="isHeld">Whether it must not count before that end.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public Task ExpectAsync(string file, TextOptions options, bool isHeld, CancellationToken cancellationToken) =>
        ExpectAsync(file, new WaitingFile(options, isHeld), cancellationToken);

    /// <summary>Stores the note of a file that is about to come with an upload.</summary>
    internal Task ExpectAsync(string file, WaitingFile note, CancellationToken ct) =>
        WriteAsync(Waiting, file, note, WriteCondition.None, ct);

    /// <summary>Notes a file that has come.</summary>
    /// <param name="file">Its path in the container.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Whether it is to become rows without more being said: it is new or has changed, and is not held.</returns>
    public async Task<bool> NoteAsync(string file, CancellationToken cancellationToken)
    {
        if (await FindOutcomeAsync(file, cancellationToken) is { } done && (await store.FindAsync(DatasetFolders.Container, file, cancellationToken))?.ETag == done.ETag) return false;
        if (TxtFiles.Is(file) && !await TxtFiles.IsDelimitedAsync(store, file, cancellationToken)) return false;
        try
        {
            await WriteAsync(Waiting, file, WaitingFile.Copy, WriteCondition.IfAbsent, cancellationToken);
            return true;
        }
        catch (ConditionFailedException)
        {
            return await FindWaitingAsync(file, cancellationToken) is not { IsHeld: true };
        }
    }

    /// <summary>Lets a rejected file wait again, unless its receipt has changed since it was listed.</summary>
    internal async Task ReopenAsync(string file, ObjectInfo receipt, CancellationToken ct)
    {
        if (await store.DeleteIfMatchAsync(receipt.Container, receipt.Path, receipt.ETag, ct)) await NoteAsync(file, ct);
    }

    /// <summary>Lets a copied file stop waiting. Returns false for one that a client has sent.</summary>
    internal async Task<bool> TryIgnoreAsync(string file, CancellationToken ct)
    {
        if (await FindWaitingAsync(file, ct) is { IsCopy: false }) return false;
        await store.DeleteAsync(DatasetFolders.Container, WaitingPathOf(file), ct);
        return true;
    }

    /// <summary>Notes that the API has stored a file, if it would otherwise be taken for a copied table.</summary>
    internal async Task NoteRawAsync(ObjectInfo file, CancellationToken cancellationToken)
    {
        if (TxtFiles.Is(file.Path) && CanNote(file.Path))
            await CloseAsync(file.Path, new ImportedFile(file.ETag) { IsRaw = true }, cancellationToken);
    }

    /// <summary>Notes the files that have just come to a dataset: the marker of an upload's end may be noticed before them.</summary>
    public async Task NoteNewAsync(string dataset, CancellationToken cancellationToken)
    {
        var listing = await store.ListAsync(DatasetFolders.Container, $"{dataset}/", cancellationToken).ToListAsync(cancellationToken);
        var manifests = await CommitManifests.ReadAsync(store, listing, cancellationToken);
        var unloaded = await UnloadedList.ReadAsync(store, dataset, cancellationToken);
        var all = listing.Where(f => manifests.IsVisible(f) && unloaded.Find(f) is null).ToDictionary(f => f.Path, f => f.LastModified);
        var newest = all.Values.DefaultIfEmpty().Max();
        foreach (var (file, at) in all.Where(f => TableFile.Is(f.Key) && !DatasetFolders.IsHiddenFile(f.Key) && CanNote(f.Key)))
        {
            // What has been there for long was never meant to become rows.
            if (at > newest - s_new && !all.ContainsKey(PathOf(Waiting, file)) && !(all.TryGetValue(PathOf(Done, file), out var done) && done >= at)) await NoteAsync(file, cancellationToken);
        }
    }

    /// <summary>Lets the files count that are held: their upload is closed.</summary>
    public async Task ReleaseAsync(string dataset, CancellationToken cancellationToken)
    {
        await foreach (var (file, note) in WaitingAsync(dataset, cancellationToken))
        {
            if (note.IsHeld) await WriteAsync(Waiting, file, note with { IsHeld = false }, WriteCondition.None, cancellationToken);
        }
    }

    /// <summary>The files of a dataset that wait and are not held, each with what is known of it.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="alsoStarted">Whether those count, too, for which a job was started.</param>
    public async Task<IReadOnlyList<(ObjectInfo File, WaitingFile Note)>> FindAsync(string dataset, CancellationToken cancellationToken, bool alsoStarted = true)
    {
        var waiting = new List<(ObjectInfo, WaitingFile)>();
        await foreach (var (path, note) in WaitingAsync(dataset, cancellationToken))
        {
            if (!note.IsHeld && await store.FindAsync(DatasetFolders.Container, path, cancellationToken) is { } file && (alsoStarted || note.Started != file.ETag)
                && (await FindOutcomeAsync(path, cancellationToken))?.ETag != file.ETag)
                waiting.Add((file, note));
        }

        return waiting;
    }

    /// <summary>The path of a file that waits, held or not; null if there is none.</summary>
    internal async Task<string?> FindFirstWaitingAsync(string dataset, CancellationToken ct)
    {
        await foreach (var (path, _) in WaitingAsync(dataset, ct))
        {
            if (await store.FindAsync(DatasetFolders.Container, path, ct) is { } file && !await IsDoneAsync(file, ct)) return path;
        }

        return null;
    }

    /// <summary>Notes that a job was started for a file, unless the job has ended by now.</summary>
    public Task NoteStartAsync(ObjectInfo file, CancellationToken cancellationToken) => NoteStartAsync(file, null, cancellationToken);

    /// <summary>The same with the job's id. Returns false if the file has a job already.</summary>
    internal Task<bool> NoteStartAsync(ObjectInfo file, string? job, CancellationToken ct) => TryChangeAsync(
        file.Path, note => note.Started == file.ETag ? null : note.StartedBy(job, file), ct);

    /// <summary>Changes the note of a waiting file, unless the change is null or somebody else is quicker.</summary>
    internal async Task<bool> TryChangeAsync(string file, Func<WaitingFile, WaitingFile?> change, CancellationToken ct)
    {
        var stored = await store.FindJsonAsync<WaitingFile>(DatasetFolders.Container, WaitingPathOf(file), StoredJson.Options, ct);
        return stored is var (note, etag) && change(note) is { } changed && await TryWriteAsync(file, changed, etag, ct);
    }

    /// <summary>Replaces one version of the note of a waiting file. Returns false if the note has changed or gone.</summary>
    internal async Task<bool> TryWriteAsync(string file, WaitingFile note, string etag, CancellationToken ct)
    {
        try
        {
            await WriteAsync(Waiting, file, note, WriteCondition.IfMatch(etag), ct);
            return true;
        }
        catch (ConditionFailedException)
        {
            return false;
        }
    }

    /// <summary>Whether a file's name leaves room for those that are derived from it.</summary>
    internal bool CanNote(string file) =>
        file.Length + SuffixLength <= ObjectName.MaxPathLength
        && (store.Innermost() is not DirectoryObjectStore
            || Encoding.UTF8.GetByteCount(Path.GetFileName(file)) + SuffixLength <= ObjectName.MaxSegmentBytes);

    internal static string WaitingPathOf(string file) => PathOf(Waiting, file);

    internal static string WaitingFolderOf(string dataset) => $"{dataset}/{Waiting}";

    /// <summary>The file that a note in <see cref="WaitingFolderOf"/> is about.</summary>
    internal static string FileOfNote(string note) => note[..^".json".Length].Remove(note.IndexOf('/') + 1, Waiting.Length);

    internal static string DonePathOf(string file) => PathOf(Done, file);

    /// <summary>The note of a waiting file, in one request; null if it has none.</summary>
    internal async Task<WaitingFile?> FindWaitingAsync(string file, CancellationToken ct)
    {
        try
        {
            return await store.ReadJsonAsync<WaitingFile>(DatasetFolders.Container, WaitingPathOf(file), StoredJson.Options, ct);
        }
        catch (ObjectNotFoundException)
        {
            return null;
        }
    }

    internal async Task<ImportedFile?> FindOutcomeAsync(string file, CancellationToken ct) =>
        (await store.FindJsonAsync<ImportedFile>(DatasetFolders.Container, DonePathOf(file), StoredJson.Options, ct))?.Value;

    /// <summary>Whether a file has become rows, or was refused, as it is.</summary>
    public async Task<bool> IsDoneAsync(ObjectInfo file, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(file);
        return (await FindOutcomeAsync(file.Path, cancellationToken))?.ETag == file.ETag;
    }

    /// <summary>Notes what became of a file: it no longer waits.</summary>
    public async Task CloseAsync(string file, ImportedFile outcome, CancellationToken cancellationToken)
    {
        await WriteAsync(Done, file, outcome, WriteCondition.None, cancellationToken);
        await store.DeleteAsync(DatasetFolders.Container, PathOf(Waiting, file), cancellationToken);
    }

    /// <summary>Removes the files of a dataset that have become rows, or could not.</summary>
    public async Task RemoveOriginalsAsync(string dataset, CancellationToken cancellationToken)
    {
        var prefix = $"{dataset}/{Done}";
        foreach (var note in await store.ListAsync(DatasetFolders.Container, prefix, cancellationToken).Select(f => f.Path).ToListAsync(cancellationToken))
        {
            var file = $"{dataset}/{note[prefix.Length..^".json".Length]}";
            if (await FindOutcomeAsync(file, cancellationToken) is { IsRaw: false } done
                && (await store.FindAsync(DatasetFolders.Container, file, cancellationToken))?.ETag == done.ETag)
                await store.DeleteAsync(DatasetFolders.Container, file, cancellationToken);
        }
    }

    private async IAsyncEnumerable<(string File, WaitingFile Note)> WaitingAsync(string dataset, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var found in store.ListSortedAsync(DatasetFolders.Container, WaitingFolderOf(dataset), cancellationToken))
        {
            var file = FileOfNote(found.Path);
            if (await FindWaitingAsync(file, cancellationToken) is { } note) yield return (file, note);
        }
    }

    private Task<ObjectInfo> WriteAsync<T>(string folder, string file, T note, WriteCondition condition, CancellationToken cancellationToken) =>
        store.WriteAsync(DatasetFolders.Container, PathOf(folder, file), new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(note, StoredJson.Options)), condition, cancellationToken);

    private static string PathOf(string folder, string file)
    {
        var slash = file.IndexOf('/', StringComparison.Ordinal) + 1;
        return $"{file[..slash]}{folder}{file[slash..]}.json";
    }
}
