namespace Pipeline.Storage;

/// <summary>
/// Commits the files that wait in a dataset's folder, and disposes of those that are rejected, so that they block no later upload.
/// </summary>
internal sealed class UploadCompleter(
    IObjectStore store, DatasetListing listing, DatasetCatalog catalog, TableCommitter tables, DatasetPseudonyms pseudonyms)
{
    private const int Attempts = 3;

    /// <summary>Commits all files of an upload or none of them.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="upload">The upload's id; null for the files that were uploaded without one.</param>
    /// <param name="replace">Whether they replace all that the dataset has.</param>
    /// <param name="ct">Cancels the commit.</param>
    /// <returns>What they have done; null if there are none.</returns>
    /// <exception cref="StorageException">They are rejected, and have been removed.</exception>
    public async Task<UploadCommit?> CompleteAsync(string dataset, string? upload, bool replace, CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            var waiting = await WaitingAsync(dataset, path => DatasetUploads.UploadOf(path) == upload, ct);
            try
            {
                if (waiting.Count > 0) return await CommitAsync(dataset, waiting, replace, ct);
                await tables.FindAsync(dataset, ct);
                return null;
            }
            catch (Exception e) when (e is ObjectNotFoundException or ConditionFailedException && attempt < Attempts)
            {
                // A file was overwritten, or a concurrent completion has converted it.
            }
        }
    }

    /// <summary>
    /// Commits the files that no client will complete. Nobody is there to retry, so a bad file does not hold back the others.
    /// </summary>
    /// <returns>Why files were rejected or left out.</returns>
    public async Task<IReadOnlyList<string>> CommitUnattendedAsync(string dataset, CancellationToken ct)
    {
        var waiting = await WaitingAsync(dataset, path => !DatasetUploads.IsHeld(path), ct);
        if (waiting.Count == 0 && !await MayAwaitLogAsync(dataset, ct))
            await tables.FindAsync(dataset, ct);
        var rejections = waiting.Count == 0 ? [] : await CommitGoodAsync([.. waiting.OrderBy(file => file.LastModified)]);
        return await DescribeLeftOutAsync(dataset, ct) is { } leftOut ? [.. rejections, leftOut] : rejections;

        async Task<IReadOnlyList<string>> CommitGoodAsync(ObjectInfo[] files)
        {
            try
            {
                await CommitAsync(dataset, files, replace: false, ct, rejects: files.Length == 1, isAttended: false);
                return [];
            }
            catch (StorageException e) when (IsRejection(e))
            {
                return files.Length == 1 ? [e.Message]
                    : [.. await CommitGoodAsync(files[..(files.Length / 2)]), .. await CommitGoodAsync(files[(files.Length / 2)..])];
            }
        }
    }

    /// <summary>Commits one file at once.</summary>
    /// <exception cref="StorageException">It is rejected, and has been removed.</exception>
    public async Task<UploadSummary> CommitAsync(string dataset, ObjectInfo file, CancellationToken ct) =>
        (await CommitAsync(dataset, [file], replace: false, ct)).Summary;

    /// <summary>Deletes the files of an upload that was not completed.</summary>
    public async Task AbortAsync(string dataset, string upload, CancellationToken ct)
    {
        foreach (var file in await WaitingAsync(dataset, path => DatasetUploads.UploadOf(path) == upload, ct))
            await store.DeleteAsync(file.Container, file.Path, ct);
    }

    /// <summary>Deletes the files that wait for a Delta log, after that log was rejected.</summary>
    /// <returns>The number of files.</returns>
    public async Task<int> AbortTableAsync(string dataset, CancellationToken ct)
    {
        var files = await WaitingAsync(
            dataset, path => DatasetUploads.IsRenamed(path) && DatasetUploads.UploadOf(path) is null
                && DatasetUploads.IsOfOtherWriter(DatasetUploads.ShownName(path)), ct);
        foreach (var file in files)
            await store.DeleteAsync(file.Container, file.Path, ct);
        return files.Count;
    }

    /// <summary>Names the files that other writers have put into a table's folder and not committed; null if there are none.</summary>
    public async Task<string?> DescribeLeftOutAsync(string dataset, CancellationToken ct)
    {
        if (await listing.Log.FindAsync(dataset, ct) is not { } table) return null;
        var files = (await DatasetUploads.FindAsync(store, dataset, table, ct)).Where(file => DatasetUploads.IsOfOtherWriter(file.Path));
        return files.Select(file => file.Path[(dataset.Length + 1)..]).ToList() is not { Count: > 0 } paths ? null
            : $"The table's log does not have {FileNames.Some(paths)}. Files that are named as Spark and delta-rs name theirs join a "
                + "table only by their writer's commit. If you copied them here, upload them instead, or rename them.";
    }

    private static bool IsRejection(StorageException e) =>
        e is IncompatibleColumnsException or SchemaMismatchException or CorruptParquetException or DamagedFileException;

    private async Task<List<ObjectInfo>> WaitingAsync(string dataset, Func<string, bool> isWanted, CancellationToken ct)
    {
        ObjectName.CheckSegment(dataset);
        var table = await listing.Log.FindAsync(dataset, ct);
        var files = await DatasetUploads.FindAsync(store, dataset, table, ct);
        return [.. files.Where(file => isWanted(file.Path) && (table is null || !DatasetUploads.IsOfOtherWriter(file.Path)))];
    }

    // A pause in the upload of a Delta table must not create a second log.
    private async Task<bool> MayAwaitLogAsync(string dataset, CancellationToken ct) =>
        await store.FindAsync(DatasetFolders.Container, $"{dataset}/{DatasetFolders.SuccessMarker}", ct) is null
        && await store.ListAsync(DatasetFolders.Container, $"{dataset}/", ct).AnyAsync(file => DeltaPath.HasUuid(file.Path), ct);

    private async Task<UploadCommit> CommitAsync(
        string dataset, IReadOnlyList<ObjectInfo> waiting, bool replace, CancellationToken ct, bool rejects = true, bool isAttended = true)
    {
        // Errors of the dataset's own files are no reason to reject new ones.
        if (!replace)
            await tables.FindAsync(dataset, ct);
        var hidden = (await pseudonyms.FindAsync(dataset, ct)).Columns;
        var files = waiting.ToList();
        UploadCommit commit;
        try
        {
            for (var i = 0; i < files.Count && hidden.Count > 0; i++)
                files[i] = await PseudonymiseAsync(files[i], hidden, ct);
            // Of several uploads of one name, the last counts.
            files = [.. files.DistinctBy(file => file.Path)];
            var latest = files.GroupBy(file => DatasetUploads.ShownName(file.Path)).Select(same => same.MaxBy(file => file.LastModified)!)
                .ToList();
            var committer = new UploadCommitter(store, catalog, tables);
            commit = await committer.CommitAsync(dataset, latest, replace, ct, [.. files.Except(latest)]);
        }
        catch (StorageException e) when (rejects && IsRejection(e))
        {
            await RejectAsync(dataset, files, file => hidden.Count > 0 || (isAttended && DatasetUploads.IsRenamed(file.Path)), ct);
            throw;
        }

        // The commit that added a converted copy discarded its original, which no reader has ever seen.
        var table = commit.Table;
        if (!files.Exists(file => DatasetUploads.UploadOf(file.Path) is not null)) return commit;
        try
        {
            foreach (var file in files.Where(file => table?.Removed.ContainsKey((DeltaPath.FromObject(dataset, file.Path), null)) == true))
                await store.DeleteAsync(file.Container, file.Path, ct);
        }
        catch (Exception e) when (AfterCommit.IsOutage(e))
        {
            // They have tombstones, so they are vacuumed later.
        }

        return commit;
    }

    // A client has the original of what it sent, and real values must not stay. Any other file may be the only copy: its tombstone keeps it
    // out of the table, and it is vacuumed after the retention period.
    private async Task RejectAsync(string dataset, List<ObjectInfo> files, Func<ObjectInfo, bool> isDeleted, CancellationToken ct)
    {
        var table = await listing.Log.FindAsync(dataset, ct);
        var rejected = files.Where(file => !DatasetUploads.IsKnown(table, TableCommitter.Describe(dataset, file))).ToLookup(isDeleted);
        foreach (var file in rejected[true])
            await store.DeleteAsync(file.Container, file.Path, ct);
        var discarded = rejected[false].Select(file => TableCommitter.Describe(dataset, file)).ToList();
        if (discarded.Count > 0 && table is not null)
            await tables.CommitAsync(dataset, now => now is null ? null : new TableChange("REJECT") { Discarded = discarded }, ct);
    }

    // Real values that were copied into the folder are replaced before the file is committed.
    private async Task<ObjectInfo> PseudonymiseAsync(ObjectInfo file, IReadOnlyList<string> columns, CancellationToken ct)
    {
        if (DatasetUploads.IsRenamed(file.Path) && await pseudonyms.IsDoneAsync(await catalog.Footers.ReadAsync(file, ct), columns, ct))
            return file;
        // The same name each time, in case a host dies before the original is deleted.
        var replaced =
            await pseudonyms.ReplaceAsync(file, DatasetUploads.PseudonymisedName(file.Path, file.ETag), columns, isStrict: true, ct);
        await store.DeleteAsync(file.Container, file.Path, ct);
        return replaced;
    }
}
