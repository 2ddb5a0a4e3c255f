using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>A dataset's folder at one moment, and what the inspections have found is to be done with its files.</summary>
internal sealed class ArrivalFolder
{
    private readonly Dictionary<string, UnloadedEntry> _unloaded = new(StringComparer.Ordinal);

    public string Dataset => Stored.Dataset;

    /// <summary>The table; null for a plain folder.</summary>
    public required DeltaSnapshot? Table { get; init; }

    /// <summary>Whether <see cref="Objects"/> has the whole folder, and not only its <see cref="OpenFiles"/> and their receipts.</summary>
    public required bool IsListed { get; init; }

    /// <summary>The objects by path, found after <see cref="Table"/> and <see cref="Stored"/> were read.</summary>
    public required IReadOnlyDictionary<string, ObjectInfo> Objects { get; init; }

    /// <summary>The files that were found not to be loaded last time.</summary>
    public required UnloadedList Stored { get; init; }

    public required DateTimeOffset Now { get; init; }

    /// <summary>See <see cref="ArrivalState.CutoffAsync"/>.</summary>
    public required DateTimeOffset Cutoff { get; init; }

    /// <summary>The files that are to be committed or imported now.</summary>
    public HashSet<ObjectInfo> Ready { get; } = [];

    /// <summary>The notes of the files that wait for an import, by the files' paths. They were read after <see cref="Objects"/>.</summary>
    public Dictionary<string, WaitingFile> Notes { get; } = new(StringComparer.Ordinal);

    /// <summary>The files that an import job was started for.</summary>
    public List<(ObjectInfo File, WaitingFile Note)> Importing { get; } = [];

    public Overwrite Overwrite { get; set; } = Overwrite.None;

    /// <summary>Whether files wait for a client to complete their upload.</summary>
    public bool HasHeldFiles { get; set; }

    /// <summary>The files that stay out.</summary>
    public IReadOnlyDictionary<string, UnloadedEntry> Unloaded => _unloaded;

    public bool HasWork => Ready.Count > 0 || !Overwrite.IsEmpty;

    /// <summary>The files and markers that other writers or uploads have delivered, without those that stay out.</summary>
    public IEnumerable<ObjectInfo> Delivered => Objects.Values.Where(file => IsDelivery(file.Path) && !_unloaded.ContainsKey(file.Path));

    /// <summary>Whether an object may be data that somebody has brought, in any format.</summary>
    public static bool IsCandidate(string path) =>
        !path.EndsWith('/') && !DatasetFolders.IsHiddenFile(path) && !DatasetFolders.IsTableFile(path) && !DeltaPath.IsOfLog(path)
        && !DatasetFolders.IsOfOldStream(path) && (!DatasetFolders.IsFileByName(path) || TxtFiles.Is(path));

    /// <summary>Whether an object is such data, or a writer's mark of its commit.</summary>
    public static bool IsDelivery(string path) => IsCandidate(path) || SuccessMarkers.Is(path) || CommitManifests.Is(path);

    /// <summary>Keeps a file out. If it was listed for the same cause before, that entry stays.</summary>
    public void Exclude(ObjectInfo file, UnloadedCause cause, string? error = null)
    {
        Ready.Remove(file);
        Keep(Stored.Find(file) is { } known && known.Cause == cause ? known : new(file.Path, file.ETag, cause, Now) { Error = error });
    }

    /// <summary>The entry of a file that the table's present rules have rejected; null for another file.</summary>
    public UnloadedEntry? FindRejection(ObjectInfo file) => Stored.Find(file) is { Cause: UnloadedCause.Rejected, IsDeleted: false } entry
        && !LoadOptions.HaveChanged(Table, entry.Revision) ? entry : null;

    /// <summary>Keeps a file out until it or the table's rules change.</summary>
    public void Reject(ObjectInfo file, string? error, string? statistics = null)
    {
        Exclude(file, UnloadedCause.Rejected, error);
        if (FindRejection(file) is null)
            Keep(_unloaded[file.Path] with { Error = error, Revision = LoadOptions.RevisionOf(Table), Statistics = statistics });
    }

    public void Keep(UnloadedEntry entry) => _unloaded[entry.Path] = entry;

    /// <summary>The entries of the new <see cref="UnloadedList"/>: the files that stay out, and those that a table waits for.</summary>
    public List<UnloadedEntry> ToEntries()
    {
        // An upload's client knows that its files are not loaded yet.
        var copies = Ready.Where(file => !DatasetUploads.IsRenamed(file.Path))
            .Concat(Importing.Where(one => one.Note.IsCopy).Select(one => one.File));
        return [.. _unloaded.Values.UnionBy(Table is null ? [] : copies.Select(AsWaiting), entry => entry.Path)];
    }

    private UnloadedEntry AsWaiting(ObjectInfo file) =>
        Stored.Entries.GetValueOrDefault(file.Path) is { IsWaiting: true } known && known.ETag == file.ETag
            ? known : new UnloadedEntry(file.Path, file.ETag, UnloadedCause.Waiting, Now);
}
