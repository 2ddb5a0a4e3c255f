namespace Pipeline.Storage;

/// <summary>
/// Commits the files that wait in a dataset's folder, and disposes of those that are rejected, so that they block no later upload.
/// </summary>
internal sealed class UploadCompleter(IObjectStore store, DatasetCatalog catalog, TableCommitter tables, DatasetPseudonyms pseudonyms)
{
    private const int Attempts = 3;

    /// <summary>Commits all files of an upload or none of them.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="upload">The upload's id; null for the files that were uploaded without one.</param>
    /// <param name="replace">Whether they replace all that the dataset has.</param>
    /// <param name="ct">Cancels the commit.</param>
    /// <param name="ifEmpty">Whether they are rejected if the dataset has rows.</param>
    /// <param name="terms">What their sender says; null for nothing.</param>
    /// <returns>What they have done; null if there are none.</returns>
    /// <exception cref="StorageException">They are rejected, and have been removed.</exception>
    public async Task<UploadCommit?> CompleteAsync(
        string dataset, string? upload, bool replace, CancellationToken ct, bool ifEmpty = false, UploadTerms? terms = null)
    {
        for (var attempt = 1; ; attempt++)
        {
            var waiting = await WaitingAsync(dataset, path => DatasetUploads.UploadOf(path) == upload, ct);
            try
            {
                if (waiting.Count > 0) return await CommitAsync(dataset, waiting, replace, ifEmpty, terms ?? UploadTerms.None, ct);
                await tables.FindAsync(dataset, ct);
                return null;
            }
            catch (Exception e) when (e is ObjectNotFoundException or ConditionFailedException && attempt < Attempts)
            {
                // A file was overwritten, or a concurrent completion has converted it.
            }
        }
    }

    /// <summary>Commits files, or throws and leaves them where they are. Of several uploads of one name, the last counts.</summary>
    public static Task<UploadCommit> CommitLatestAsync(
        UploadCommitter committer, string dataset, IReadOnlyList<ObjectInfo> files, bool replace, CancellationToken ct)
    {
        var latest = files.GroupBy(file => DatasetUploads.ShownName(file.Path)).Select(same => same.MaxBy(file => file.LastModified)!)
            .ToList();
        return committer.CommitAsync(dataset, latest, replace, ct, [.. files.Except(latest)]);
    }

    /// <summary>Commits one file at once, to a table that the caller has just resolved.</summary>
    /// <exception cref="StorageException">It is rejected, and has been removed.</exception>
    public async Task<UploadSummary> CommitAsync(
        RelationCatalog resolved, string dataset, ObjectInfo file, UploadTerms terms, CancellationToken ct) =>
        (await CommitAsync(dataset, [file], replace: false, ifEmpty: false, terms, ct, resolved)).Summary;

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
        if (await catalog.Log.FindAsync(dataset, ct) is not { } table) return null;
        var files = (await UnloggedFiles.FindAsync(store, dataset, table, ct)).Where(file => DatasetUploads.IsOfOtherWriter(file.Path));
        return files.Select(file => file.Path[(dataset.Length + 1)..]).ToList() is not { Count: > 0 } paths ? null
            : $"The table's log does not have {FileNames.Some(paths)}. Files that are named as Spark and delta-rs name theirs join a "
                + "table only by their writer's commit or _SUCCESS marker. If you copied them here, upload them instead, or rename them.";
    }

    /// <summary>Whether an error is caused by what the files contain.</summary>
    public static bool IsRejection(Exception e) =>
        e is IncompatibleColumnsException or SchemaMismatchException or CorruptParquetException or DamagedFileException;

    private async Task<List<ObjectInfo>> WaitingAsync(string dataset, Func<string, bool> isWanted, CancellationToken ct)
    {
        ObjectName.CheckSegment(dataset);
        var table = await catalog.Log.FindAsync(dataset, ct);
        var files = await UnloggedFiles.FindAsync(store, dataset, table, ct);
        var waiting = files.Where(file => isWanted(file.Path) && (table is null || !DatasetUploads.IsOfOtherWriter(file.Path))).ToList();
        if (waiting.TrueForAll(file => DatasetUploads.IsHeld(file.Path))) return waiting;
        var unloaded = await UnloadedList.ReadAsync(store, dataset, ct);
        var options = LoadOptions.Of(table);
        return waiting.FindAll(file => unloaded.Find(file) is null && (DatasetUploads.IsRenamed(file.Path) || !options.Ignores(file.Path)));
    }

    private async Task<UploadCommit> CommitAsync(
        string dataset, IReadOnlyList<ObjectInfo> waiting, bool replace, bool ifEmpty, UploadTerms terms, CancellationToken ct,
        RelationCatalog? resolved = null)
    {
        // Errors of the dataset's own files are no reason to reject new ones.
        if (!replace)
            await (resolved is null ? tables.FindAsync(dataset, ct) : tables.FindAsync(resolved, dataset, ct));
        var hidden = (await pseudonyms.FindAsync(dataset, ct)).Columns;
        var files = waiting.ToList();
        UploadCommit commit;
        try
        {
            for (var i = 0; i < files.Count && hidden.Count > 0; i++)
                files[i] = await PseudonymiseAsync(files[i], hidden, ct);
            files = [.. files.DistinctBy(file => file.Path)];
            var committer = new UploadCommitter(store, catalog, tables) { IfEmpty = ifEmpty, Terms = terms, Resolved = resolved };
            commit = await CommitLatestAsync(committer, dataset, files, replace, ct);
        }
        catch (StorageException e) when (IsRejection(e) || e is DatasetNotEmptyException or DeliveryConflictException)
        {
            await RejectAsync(dataset, files, hidden.Count > 0, e, ct);
            throw;
        }

        await UnlistAsync(dataset, [.. waiting.Where(file => !DatasetUploads.IsRenamed(file.Path))], ct);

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

    // A client's completion also commits the copied files that wait.
    private async Task UnlistAsync(string dataset, HashSet<ObjectInfo> copies, CancellationToken ct)
    {
        if (copies.Count == 0) return;
        var versions = copies.Select(file => (file.Path, file.ETag)).ToHashSet();
        try
        {
            await UnloadedList.UpdateAsync(store, dataset, all => all.Where(one => !versions.Contains((one.Path, one.ETag))), ct);
        }
        catch (Exception e) when (AfterCommit.IsOutage(e))
        {
            // The next sweep corrects the list.
        }
    }

    // A client has the original of what it sent, and real values must not stay. Any other file may be the only copy, so it is listed.
    private async Task RejectAsync(string dataset, List<ObjectInfo> files, bool isPseudonymised, Exception error, CancellationToken ct)
    {
        var table = await catalog.Log.FindAsync(dataset, ct);
        var rejected = files.Where(file => !UnloggedFiles.IsKnown(table, DeltaFiles.Describe(dataset, file)))
            .ToLookup(file => isPseudonymised || DatasetUploads.IsRenamed(file.Path));
        foreach (var file in rejected[true])
            await store.DeleteAsync(file.Container, file.Path, ct);
        var now = catalog.Time.GetUtcNow();
        var copies = rejected[false].Select(file => new UnloadedEntry(file.Path, file.ETag, UnloadedCause.Rejected, now));
        var revision = LoadOptions.RevisionOf(table);
        await UnloadedList.AddAsync(store, dataset, [.. copies.Select(one => one with { Error = error.Message, Revision = revision })], ct);
    }

    /// <summary>Replaces the real values of a file that was copied into the folder, before it is committed.</summary>
    public async Task<ObjectInfo> PseudonymiseAsync(ObjectInfo file, IReadOnlyList<string> columns, CancellationToken ct)
    {
        if (DatasetUploads.IsRenamed(file.Path) && await pseudonyms.IsDoneAsync(await catalog.Footers.ReadAsync(file, ct), columns, ct))
            return file;
        // The same name each time, in case a host dies before the original is deleted.
        var replaced = await pseudonyms.ReplaceDeliveryAsync(file, DatasetUploads.PseudonymisedName(file.Path, file.ETag), columns, ct);
        await store.DeleteAsync(file.Container, file.Path, ct);
        return replaced;
    }
}
