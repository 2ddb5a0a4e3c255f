namespace Pipeline.Storage;

/// <summary>Lists the data files of a table or of a plain folder.</summary>
public sealed class DatasetListing
{
    private readonly IObjectStore _store;

    /// <summary>Creates the listing of a store.</summary>
    public DatasetListing(IObjectStore store, TimeProvider? time = null, TableRetention? retention = null)
    {
        (_store, Log) = (store, new DeltaLog(store, time ??= TimeProvider.System));
        Upkeep = new TableUpkeep(store, Log, retention ?? TableRetention.Usual, time);
    }

    private DatasetListing(DeltaLog log, TableUpkeep upkeep) => (_store, Log, Upkeep) = (log.Store, log, upkeep);

    /// <summary>The logs of datasets that are Delta tables.</summary>
    internal DeltaLog Log { get; }

    /// <summary>Keeps the logs short.</summary>
    internal TableUpkeep Upkeep { get; }

    /// <summary>The listing of another view of the logs.</summary>
    internal DatasetListing Over(DeltaLog log) => new(log, Upkeep);

    /// <summary>The data files that count, in ordinal order of their paths.</summary>
    /// <param name="dataset">The dataset's name.</param>
    /// <param name="others">Is told the paths of objects that are no data files, nor hidden; null where nobody wants to know.</param>
    /// <param name="ct">Stops the listing.</param>
    public async Task<IReadOnlyList<ObjectInfo>> ReadAsync(string dataset, Action<string>? others, CancellationToken ct)
    {
        var state = await Log.FindStateAsync(dataset, ct);
        if (state is NameState.Unused) return await ReadFolderAsync(dataset, others, ct);
        if (state.Table is not { } table) return [];
        var files = table.Files.Values.Select(f => ObjectOf(dataset, f)).OrderBy(f => f.Path, StringComparer.Ordinal).ToList();
        if (table.HasSchema) return files;
        // Who leaves out the schema is not to be trusted with lengths, either.
        for (var i = 0; i < files.Count; i++) files[i] = await _store.GetAsync(files[i].Container, files[i].Path, ct);
        return files;
    }

    /// <summary>The files of a folder without a log.</summary>
    internal async Task<IReadOnlyList<ObjectInfo>> ReadFolderAsync(string dataset, Action<string>? others, CancellationToken ct)
    {
        var marker = await CompactionFiles.ReadAsync<CompactionMarker>(_store, CompactionFiles.Marker(dataset), ct);
        var files = new List<ObjectInfo>();
        var strangers = new List<string>();
        var manifests = new List<ObjectInfo>();
        await foreach (var file in _store.ListSortedAsync(DatasetFolders.Container, $"{dataset}/", ct))
        {
            if (CommitManifests.Is(file.Path)) manifests.Add(file);
            if (!DatasetFolders.IsDataFile(file.Path)) strangers.Add(file.Path);
            else if (marker is not { Value: var now } || now.Counts(file.Path)) files.Add(file);
        }

        // What lies there may have real values until it has joined the dataset.
        if (strangers.Exists(DatasetPseudonyms.IsSetting)) files.Clear();
        foreach (var path in strangers.Where(path => !DatasetFolders.IsTableFile(path)))
        {
            if (!path.Split('/')[1..].Any(DatasetFolders.IsHidden)) others?.Invoke(path);
        }

        if (manifests.Count > 0) files = files.FindAll((await CommitManifests.ReadAsync(_store, manifests, ct)).IsVisible);
        if (!strangers.Contains(UnloadedList.PathOf(dataset))) return files;
        var unloaded = await UnloadedList.ReadAsync(_store, dataset, ct);
        return files.FindAll(file => unloaded.Find(file) is null);
    }

    /// <summary>A file of a table as an object, at the version that the log means.</summary>
    internal static ObjectInfo ObjectOf(string dataset, DeltaAdd file) => new(
        DatasetFolders.Container, DeltaPath.ToObject(dataset, file.Path), file.Size, FileVersion.OfLength(file.Size), DateTimeOffset.FromUnixTimeMilliseconds(file.ModificationTime));
}
