using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Compares a dataset's folder with its log and its receipts, and keeps the list of unloaded files up to date.</summary>
internal sealed class ArrivalInspector(DatasetCatalog catalog, ImportReceipts receipts)
{
    // A writer that is still at work is no failure.
    private static readonly TimeSpan s_commitTimeout = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan s_deletedFileRetention = TimeSpan.FromDays(7);

    private IObjectStore Store => catalog.Store;

    /// <summary>Finds what is to be done, from a listing of the folder. It changes no rows.</summary>
    /// <returns>Null while the dataset is being deleted.</returns>
    public Task<ArrivalFolder?> InspectAsync(string dataset, CancellationToken ct) => InspectAsync(dataset, null, ct);

    /// <summary>Finds what is to be done with the files that are known to be open, or with all files if those are not enough.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="open">Finds the open files; null to list the folder.</param>
    /// <param name="ct">Cancels the inspection.</param>
    public async Task<ArrivalFolder?> InspectAsync(string dataset, OpenFiles? open, CancellationToken ct)
    {
        ObjectName.CheckSegment(dataset);
        while (await ReadAsync(dataset, open, ct) is { } folder)
        {
            FindParquet(folder);
            await new TextArrivals(Store, receipts, folder).InspectAsync(ct);
            if (folder.IsListed) await new WriterCommits(catalog, folder).InspectAsync(ct);
            if (folder.Table is null) await InspectPlainFolderAsync(folder, ct);
            else await RejectArchivedAsync(folder, folder.Table, ct);
            if (folder.IsListed) FindMissing(folder);
            KeepDeleted(folder);
            await NotifyAsync(folder, ct);
            if (await receipts.Lists.TryReplaceAsync(folder.Stored, folder.ToEntries(), ct)) return folder;
        }

        return null;
    }

    private async Task<ArrivalFolder?> ReadAsync(string dataset, OpenFiles? open, CancellationToken ct)
    {
        var stored = await receipts.Lists.ReadAsync(dataset, ct);
        var state = await catalog.RecoverAsync(dataset, ct);
        if (state is NameState.Marked) return null;
        var table = state.Table;
        var now = catalog.Time.GetUtcNow();
        var found = open is null || table is null ? null : await open.FindAsync(Store, table, stored, ct);
        if (found is not null) await RemoveIgnoredAsync(found, table!, ct);
        return new ArrivalFolder
        {
            Now = now,
            Stored = stored,
            Table = table,
            Objects = found ?? await ListAsync(dataset, table, ct),
            IsListed = found is null,
            Cutoff = await new ArrivalState(Store).CutoffAsync(catalog.Time, ct),
        };
    }

    // A file that is gone may take its rows with it, so only a look-up decides that.
    private async Task<Dictionary<string, ObjectInfo>> ListAsync(string dataset, DeltaSnapshot? table, CancellationToken ct)
    {
        var objects = await Store.ListSortedAsync(DatasetFolders.Container, $"{dataset}/", ct)
            .ToDictionaryAsync(file => file.Path, StringComparer.Ordinal, ct);
        if (table is not null) await RemoveIgnoredAsync(objects, table, ct);
        if (table?.IsOfPipeline != true) return objects;
        var unlisted = table.Files.Keys.Select(key => DeltaPath.ToObject(dataset, key.Path)).Where(path => !objects.ContainsKey(path));
        var found = await Concurrent.SelectAsync(unlisted.ToList(), path => Store.FindAsync(DatasetFolders.Container, path, ct), ct);
        foreach (var file in found.OfType<ObjectInfo>()) objects[file.Path] = file;
        return objects;
    }

    // The patterns apply to copied blobs. What a client has uploaded is wanted.
    private async Task RemoveIgnoredAsync(Dictionary<string, ObjectInfo> objects, DeltaSnapshot table, CancellationToken ct)
    {
        var options = LoadOptions.Of(table);
        var ignored =
            objects.Keys.Where(path => ArrivalFolder.IsCandidate(path) && options.Ignores(path) && !DatasetUploads.IsRenamed(path));
        foreach (var path in ignored.Except(table.CurrentObjects()).ToList())
        {
            if (!objects.ContainsKey(ImportReceipts.WaitingPathOf(path)) || await receipts.TryIgnoreAsync(path, ct)) objects.Remove(path);
        }
    }

    // A file that has moved before it got a hash cannot be told from a new one.
    private async Task RejectArchivedAsync(ArrivalFolder folder, DeltaSnapshot table, CancellationToken ct)
    {
        if (folder.Ready.Count == 0 || LoadOptions.Of(table).Duplicates == LoadPolicy.Allow) return;
        var (records, logged, mayHaveRows) = (FileRecords.Of(table), table.LoggedObjects(), UploadOrigin.MayHaveRowsOf(table));
        var suspects = new List<(ObjectInfo File, string Former)>();
        foreach (var file in folder.Ready)
        {
            var formerPaths = FormerPaths.Of(file.Path[(folder.Dataset.Length + 1)..]);
            foreach (var former in formerPaths)
            {
                if (await IsGoneWithoutHashAsync($"{folder.Dataset}/{former}") && !await WasLoadedAsync(file.Path))
                    suspects.Add((file, former));
            }
        }

        if (suspects.Count == 0) return;
        var unhashed = await FileRecords.WithoutHashAsync(Store, table, ct);
        foreach (var (file, former) in suspects.Where(one => unhashed.ContainsKey(Delivery.NameOf($"{folder.Dataset}/{one.Former}"))))
            folder.Reject(file, FormerPaths.Explain(folder.Dataset, $"'{former}'"));

        async Task<bool> WasLoadedAsync(string path) =>
            logged.Contains(path) || (!DatasetFolders.IsDataFile(path) && await ExistsAsync(folder, ImportReceipts.DonePathOf(path), ct));

        bool MayLackHash(string name) => records.TryGetValue(name, out var record) ? record.Hash is null : mayHaveRows(name);

        async Task<bool> IsGoneWithoutHashAsync(string path) =>
            MayLackHash(Delivery.NameOf(path)) && await WasLoadedAsync(path) && !await ExistsAsync(folder, path, ct);
    }

    private async Task<bool> ExistsAsync(ArrivalFolder folder, string path, CancellationToken ct) =>
        folder.Objects.ContainsKey(path) || (!folder.IsListed && await Store.FindAsync(DatasetFolders.Container, path, ct) is not null);

    // Spark deletes its files at the start of an overwrite, and a move is recognised when the new blob is loaded.
    private static void FindMissing(ArrivalFolder folder)
    {
        if (folder.Table is not { } table || !TableRules.IsMaintained(table) || folder.HasWork) return;
        foreach (var path in table.CurrentObjects().Where(path => !folder.Objects.ContainsKey(path)))
        {
            if (DatasetFolders.IsDataFile(path) && !DeltaPath.HasUuid(path))
                folder.Exclude(new ObjectInfo(DatasetFolders.Container, path, 0, "", folder.Now), UnloadedCause.Missing);
        }
    }

    private static void FindParquet(ArrivalFolder folder)
    {
        var isForeign = folder.Table?.IsOfPipeline == false;
        var unknown = UnloggedFiles.NotInLog(folder.Dataset, folder.Table, [.. folder.Objects.Values], includesCopies: true).ToHashSet();
        var live = folder.Table?.Files.Keys.Select(key => DeltaPath.ToObject(folder.Dataset, key.Path)).ToHashSet() ?? [];
        foreach (var file in folder.Objects.Values.Where(file => ArrivalFolder.IsCandidate(file.Path)))
        {
            var isNew = unknown.Contains(file);
            if (!DatasetFolders.IsDataFile(file.Path))
            {
                // Hadoop marks folders with empty blobs, and other engines keep files of their own beside their tables.
                if (!TableFile.MayBe(file.Path) && file.Length > 0 && !isForeign && file.LastModified >= folder.Cutoff)
                    folder.Exclude(file, UnloadedCause.UnknownFormat);
            }
            else if (isForeign && !DatasetUploads.IsRenamed(file.Path))
            {
                if (isNew && !DeltaPath.HasUuid(file.Path)) folder.Exclude(file, UnloadedCause.ForeignTable);
            }
            else if (folder.FindRejection(file) is { } rejected)
            {
                // While it stands in the place of one of the table's files, its rejection is not complete.
                if (!live.Contains(file.Path)) folder.Keep(rejected);
                else if (isNew) folder.Ready.Add(file);
            }
            else if (isNew)
            {
                folder.Ready.Add(file);
            }
        }
    }

    // A plain folder stays one if nothing new has come, or if it may be a Delta table whose log is still being copied. Queries read its
    // files as they are, so there is nothing to load.
    private async Task InspectPlainFolderAsync(ArrivalFolder folder, CancellationToken ct)
    {
        if (folder.Objects.Keys.Any(DatasetPseudonyms.IsSetting)) return;
        var isMarked = folder.Objects.Keys.Any(path => SuccessMarkers.Is(path) || CommitManifests.Is(path));
        var mayAwaitLog = !isMarked && folder.Ready.All(file => DatasetFolders.IsDataFile(file.Path) && MayBeOfDeltaTable(file.Path));
        if (!mayAwaitLog && folder.Delivered.Any(file => file.LastModified >= folder.Cutoff)) return;
        var files = folder.Ready.Where(file => DatasetFolders.IsDataFile(file.Path)).ToList();
        folder.Ready.ExceptWith(files);
        var errors = await Concurrent.SelectAsync(files, FindErrorAsync, ct);
        foreach (var (file, error) in files.Zip(errors).Where(pair => pair.Second is not null))
            folder.Reject(file, error);

        async Task<string?> FindErrorAsync(ObjectInfo file)
        {
            try
            {
                if (file.LastModified >= folder.Cutoff) EncodingGuard.Check(await catalog.Footers.ReadAsync(file, ct), file.Path);
                return null;
            }
            catch (CorruptParquetException e)
            {
                return e.Message;
            }
        }
    }

    // Data Factory's copies are named data_UUID.parquet.
    private static bool MayBeOfDeltaTable(string path) =>
        DeltaPath.HasUuid(path) && !Path.GetFileName(path).StartsWith("data_", StringComparison.Ordinal);

    private static void KeepDeleted(ArrivalFolder folder)
    {
        foreach (var entry in folder.Stored.Entries.Values.Where(entry => entry.IsDeleted))
        {
            var isReplaced = folder.Objects.TryGetValue(entry.Path, out var file) && file.ETag != entry.ETag;
            if (!isReplaced && folder.Now - entry.Since < s_deletedFileRetention) folder.Keep(entry);
        }
    }

    private async Task NotifyAsync(ArrivalFolder folder, CancellationToken ct)
    {
        var due = folder.Unloaded.Values
            .Where(entry => !entry.IsNotified && (!entry.AwaitsCommit || folder.Now - entry.Since >= s_commitTimeout))
            .OrderBy(entry => entry.Path, StringComparer.Ordinal).ToList();
        if (due.Count > 0 && catalog.Notifier is { } notifier)
            await notifier.EnqueueAsync(folder.Dataset, due, await ExistsAsync(folder, $"{folder.Dataset}/{DataUse.PolicyFile}", ct), ct);
        foreach (var entry in due) folder.Keep(entry with { IsNotified = true });
    }
}
