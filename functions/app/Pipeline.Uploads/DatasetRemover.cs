using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Deletes datasets and their files.</summary>
public sealed class DatasetRemover(IObjectStore store, DatasetListing listing, TableCommitter tables)
{
    /// <summary>Deletes a dataset, and all that was dropped under its name. Jobs that read it fail, and say so.</summary>
    /// <exception cref="NotFoundException">There is none.</exception>
    public async Task RemoveAsync(string dataset, CancellationToken cancellationToken)
    {
        await EnsureIsNoStreamAsync(dataset, cancellationToken);
        var isHidden = false;
        try
        {
            var existed = await tables.DeleteAsync(dataset, _ => true, cancellationToken, () => isHidden = true);
            if (!await tables.RecycleBin.PurgeAsync(dataset, cancellationToken) && !existed)
                throw new NotFoundException("dataset", dataset, "/api/datasets");
        }
        catch (Exception e) when (isHidden && AfterCommit.IsOutage(e))
        {
            // Not a success, as whoever deletes data must know that some of it is still stored.
            var message = $"Dataset '{dataset}' is deleted, but storage failed before all of its files were removed. "
                + "To remove the rest, delete it again in a minute.";
            throw new StorageException(message, e) { IsUnavailable = true, IsTransient = true };
        }
    }

    /// <summary>Checks that no stream would go on without its view, source or sink.</summary>
    internal async Task EnsureIsNoStreamAsync(string dataset, CancellationToken cancellationToken)
    {
        ObjectName.CheckSegment(dataset);
        var relation = await new RelationCatalog(store, listing.Log).FindOrUnreadableAsync(dataset, cancellationToken);
        if (relation.View?.Stream?.RelationKind() is { } kind)
            throw new ConflictException($"'{dataset}' is part of a stream. Remove it with DROP {kind.Keywords()}.");
    }

    /// <summary>Whether a dataset's folder has more objects than this.</summary>
    internal async Task<bool> HasMoreAsync(string dataset, int count, CancellationToken cancellationToken)
    {
        ObjectName.CheckSegment(dataset);
        return await store.ListAsync(DatasetFolders.Container, $"{dataset}/", cancellationToken).Skip(count).AnyAsync(cancellationToken)
            && (await RelationProbe.ReadAsync(store, dataset, cancellationToken)).HasObjects;
    }

    /// <summary>Deletes a file. Of a dataset with versions it leaves the latest one, and goes when no version needs it any more.</summary>
    /// <exception cref="NotFoundException">There is none.</exception>
    public async Task RemoveFileAsync(string dataset, string path, CancellationToken cancellationToken)
    {
        ObjectName.CheckSegment(dataset);
        var target = $"{dataset}/{path}";
        ForeignName.CheckBlob(target);
        if (await RemoveUnloadedAsync(dataset, target, cancellationToken)) return;
        var isKnown = false;
        if (!DeltaPath.IsOfLog(target) && await listing.Log.FindAsync(dataset, cancellationToken) is not null)
        {
            HashSet<string> names = [path, DatasetFolders.DataName(path)];
            await tables.CommitAsync(dataset, async table =>
            {
                if (table is null) return null;
                var (removed, added) = await UploadOrigin.RemoveAsync(store, tables.Rewriter, table, names, cancellationToken);
                removed = [.. removed.Union(table.Files.Values.Where(file => Uri.UnescapeDataString(file.Path) == path))];
                if (FileRecords.Of(table).GetValueOrDefault(DatasetFolders.DataName(path)) is { IsUntracked: true })
                    throw new ConflictException($"A query has rewritten '{dataset}', so the rows of '{path}' cannot be found. Use DELETE.");
                var records = FileRecords.Remove(table, names);
                if (removed.Count + records.Count == 0) return null;
                isKnown = true;
                return new TableChange("DELETE") { Removed = removed, Added = added, Transactions = records };
            }, cancellationToken);
        }

        if (isKnown)
        {
            await SuccessMarkers.WriteAsync(store, dataset, cancellationToken);
            return;
        }

        var isOfOthers = CopyLink.IsPin(target) || (await CopyPins.Of(store).PinnedInAsync(dataset, cancellationToken)).Contains(target);
        if (isOfOthers || DeltaPath.IsOfLog(target) || !await store.DeleteAsync(DatasetFolders.Container, target, cancellationToken))
            throw new NotFoundException($"Dataset '{dataset}' has no file '{path}'. GET /api/datasets/{dataset}/files lists its files.");
    }

    // Rows that an earlier version of the file has added stay.
    private async Task<bool> RemoveUnloadedAsync(string dataset, string target, CancellationToken ct)
    {
        if (!(await UnloadedList.ReadAsync(store, dataset, ct)).Entries.TryGetValue(target, out var entry) || entry.IsWaiting) return false;
        if (await store.FindAsync(DatasetFolders.Container, target, ct) is { } file)
        {
            // Its writer may have replaced or committed it since it was listed.
            var table = await listing.Log.FindAsync(dataset, ct);
            if (file.ETag != entry.ETag || table?.Files.Keys.Any(key => DeltaPath.ToObject(dataset, key.Path) == target) == true)
                return false;
            await store.DeleteAsync(DatasetFolders.Container, target, ct);
        }

        await UnloadedList.UpdateAsync(store, dataset, entries => entries.Where(other => other.Path != target), ct);
        return entry.Cause != UnloadedCause.Missing;
    }
}
