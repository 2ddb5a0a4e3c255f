using System.Diagnostics.CodeAnalysis;

namespace Pipeline.Storage;

/// <summary>Copies a table to another name, on the server or by links. Each method may run twice.</summary>
/// <param name="datasets">The datasets.</param>
/// <param name="table">The table.</param>
/// <param name="name">The name of the copy.</param>
/// <param name="run">Identifies the statement or the transaction.</param>
internal sealed class TableCopy(DatasetCatalog datasets, DeltaSnapshot table, string name, string run)
{
    /// <summary>With the run, it marks a copy. Unlike a commit's id, it outlives the log's cleanup.</summary>
    public const string AppId = "pipeline.rename/";

    private const string Container = DatasetFolders.Container;

    private readonly IObjectStore _store = datasets.Store;

    /// <summary>The names of the files with a dataset's pseudonymised columns and its retention.</summary>
    public static IReadOnlyList<string> Settings { get; } = [DatasetPseudonyms.FileName, RowRetention.FileName];

    /// <summary>The name of the copy's commit in its history.</summary>
    public string Operation { get; init; } = "CLONE";

    /// <summary>The earliest version that the copy gets.</summary>
    public long FirstVersion { get; init; }

    /// <summary>A committed version whose files are pinned instead of copied, where that is possible; null to copy all.</summary>
    public DeltaSnapshot? Deferred { get; init; }

    /// <summary>Identifies the commit of <see cref="CopyAsync(CancellationToken)"/>; null if the name is used only once.</summary>
    public IdempotencyKey? Key { get; init; }

    public LogCopy Log => new(datasets.Log, table, name, run) { FirstVersion = FirstVersion };

    /// <summary>The action by which <see cref="IsOf"/> knows a run's copy of a version.</summary>
    public static DeltaAction MarkOf(string run, long version) => new() { Txn = new() { AppId = AppId + run, Version = version } };

    /// <summary>Whether a copy would have all that a table's log has.</summary>
    public static bool IsPossible(DeltaSnapshot table) =>
        TableRules.IsMaintained(table) && table.Files.Values.All(file => file.DeletionVector is null);

    /// <summary>Whether a version was written by a run's copy.</summary>
    public static bool IsOf([NotNullWhen(true)] DeltaSnapshot? copy, string run) => copy?.Transactions.ContainsKey(AppId + run) == true;

    /// <summary>A file in a table's folder that a copy would not have; null if there is none.</summary>
    /// <remarks>Those of an open upload do not count. They stay, and join whichever table has the name when it is completed.</remarks>
    public static async Task<string?> FindForeignFileAsync(IObjectStore store, DeltaSnapshot table, CancellationToken ct)
    {
        var logged = table.LoggedObjects();
        return (await CopyPins.Of(store).ListOwnAsync(table.Dataset, table, ct)).Select(file => file.Path).FirstOrDefault(
            path => !logged.Contains(path) && !DatasetFolders.IsHiddenFile(path)
                && (!DatasetFolders.IsTableFile(path) || (DatasetUploads.IsRenamed(path) && DatasetUploads.UploadOf(path) is null)));
    }

    /// <summary>Those of the <see cref="Settings"/> that a dataset has.</summary>
    public static async Task<List<string>> SettingsOfAsync(IObjectStore store, string dataset, CancellationToken ct)
    {
        var found = await Concurrent.SelectAsync(Settings, setting => store.FindAsync(Container, $"{dataset}/{setting}", ct), ct);
        return [.. Settings.Where((_, i) => found[i] is not null)];
    }

    /// <summary>Copies the table with its history and its settings, and returns the copy.</summary>
    /// <exception cref="StorageException">The name is taken.</exception>
    public async Task<DeltaSnapshot> CopyAsync(CancellationToken ct)
    {
        // If anybody uses the name from now on, the commit finds its entry taken. In the recycle bin, no log outlives its table.
        var start = DroppedNames.Contains(name) ? 0 : await DeltaLogListing.StartAsync(_store, name, ct);
        if (Key is not null) await Key.EnsureIsNewAsync(_store, datasets.Log, start, ct);
        if (start > 0) await datasets.Log.Copies.ClearAsync(name, ct, undropped: table.Dataset);
        await CopyFilesAsync(ct);
        await CopyCountersAsync(ct);
        await CopySettingsAsync(ct);
        await IndexAsync(ct);
        var info = await datasets.Log.InfoOfUserAsync(table, Operation, Key?.Id, ct);
        List<DeltaAction> created = [.. Log.Latest(), MarkOf(run, table.Version)];
        var copy = await datasets.Names.CreateAsync(name, async () =>
        {
            await Log.WriteHistoryAsync(info, created, ct);
            List<DeltaAction> actions = [.. created.Where(action => action.MetaData is null), .. Log.Attach(info, created)];
            return await datasets.Log.Transitions.TryCommitAsync(name, null, info, actions, start, ct) is CommitResult.Committed(var own)
                ? own : await datasets.Log.FindAsync(name, ct);
        }, ct);
        return IsOf(copy, run) ? copy : throw TableRename.Taken(name);
    }

    /// <summary>Copies the files of the latest version.</summary>
    public async Task CopyLatestFilesAsync(CancellationToken ct)
    {
        var deferred = await DeferAsync(table.Files.Values, ct);
        await Concurrent.ForEachAsync(table.Files.Values, file => CopyAsync(file, deferred, ct), ct);
    }

    /// <summary>Copies the identity counters, and returns the actions that make a new table of those files.</summary>
    public async Task<List<DeltaAction>> PrepareLatestAsync(CancellationToken ct)
    {
        await CopyCountersAsync(ct);
        await IndexAsync(ct);
        // To the incremental readers of a table that it replaces, all its rows are new.
        return Log.Latest().ConvertAll(action => action.Add is { } file ? new DeltaAction { Add = RewriteMarks.AsNew(file) } : action);
    }

    public async Task CopySettingsAsync(CancellationToken ct)
    {
        foreach (var setting in await SettingsOfAsync(_store, table.Dataset, ct))
            await ObjectCopies.StreamAsync(_store, Container, $"{table.Dataset}/{setting}", $"{name}/{setting}", ct);
    }

    /// <summary>Copies the files of all versions that are retained.</summary>
    public async Task CopyFilesAsync(CancellationToken ct)
    {
        var removed = table.Departed().Select(file => new DeltaAdd { Path = file.Path, Size = file.Size ?? -1, Tags = file.Tags });
        var deferred = await DeferAsync(table.Files.Values.Concat(removed), ct);
        await Concurrent.ForEachAsync(table.Files.Values, file => CopyAsync(file, deferred, ct), ct);
        await Concurrent.ForEachAsync(removed, file => CopyIfRetainedAsync(file, deferred, ct), ct);
    }

    // Returns the files that it has pinned. A blob under a user's own name cannot stay: it would be read, or overwritten by the next.
    private async Task<HashSet<string>> DeferAsync(IEnumerable<DeltaAdd> files, CancellationToken ct)
    {
        if (Deferred is null || DeletionMark.RemovesLogOf(Deferred) || !DeferredCopyStore.Defers(_store)) return [];
        var pins = CopyPins.Of(_store);
        // The table may have deferred copies itself. Their originals are pinned too, because the bytes may be at either path.
        var further =
            (await pins.ForAsync(table.Dataset, ct)).SelectMany(pin => pin.Pairs()).ToLookup(one => one.Copy, one => one.Original);
        // Those lie in the folder of the table that has replaced it, whose VACUUM must not reach a dropped table.
        if (further.Count > 0 && DroppedNames.Contains(name)) return [];
        var stored = await _store.ListAsync(Container, $"{table.Dataset}/", ct).Select(file => file.Path).ToListAsync(ct);
        var possible = Deferred.LoggedObjects();
        possible.IntersectWith(stored.Where(DatasetFolders.IsTableFile).Concat(further.Select(copy => copy.Key)));
        var pairs = files.Select(PathsOf).Where(file => possible.Contains(file.Original)).ToList();
        await pins.AddAsync(name, pairs.SelectMany(file => further[file.Original].Select(path => (file.Copy, path)).Append(file)), ct);
        return possible;
    }

    private (string Copy, string Original) PathsOf(DeltaAdd file) =>
        (DeltaPath.ToObject(name, Log.PathOf(file.Path)), DeltaPath.ToObject(table.Dataset, file.Path));

    private Task IndexAsync(CancellationToken ct) => Task.WhenAll(
        ViewIndex.IsView(table.Metadata) ? new ViewIndex(_store).AddViewAsync(name, ct) : new ViewIndex(_store).AddTableAsync(name, ct),
        new LinkIndex(_store).AddAsync(name, TableDefinition.Of(table), null, ct));

    private async Task CopyCountersAsync(CancellationToken ct)
    {
        if (!IdentityCounters.AreIn(table)) return;
        foreach (var counter in await _store.ListAsync(Container, $"{table.Dataset}/{IdentityCounters.Folder}/", ct).ToListAsync(ct))
            await ObjectCopies.StreamAsync(_store, Container, counter.Path, name + counter.Path[table.Dataset.Length..], ct);
    }

    private async Task CopyIfRetainedAsync(DeltaAdd file, HashSet<string> deferred, CancellationToken ct)
    {
        try
        {
            await CopyAsync(file, deferred, ct);
        }
        catch (ObjectNotFoundException)
        {
            // It was vacuumed or erased, so its versions cannot be read under either name.
        }
    }

    private async Task CopyAsync(DeltaAdd file, HashSet<string> deferred, CancellationToken ct)
    {
        var (target, source) = PathsOf(file);
        // A copy that is still pending on the server has no bytes.
        if (!deferred.Contains(source) && (await CopyPins.Of(_store).Store.FindAsync(Container, target, ct))?.Length != file.Size)
            await _store.CopyAsync(Container, source, target, ct);
        if (FileOrigin.WriterOf(file) is null) return;
        await _store.CopyAsync(Container, DatasetFolders.OriginsOf(table.Dataset, source), DatasetFolders.OriginsOf(name, target), ct);
    }
}
