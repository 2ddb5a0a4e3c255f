using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Removes a dataset with all that lies in its folder. A commit, the mark, hides it from the first step on, and holds others off. Whoever
/// wrote that removes the rest, and renews the mark meanwhile. Once it has not been renewed for a minute, the next writer takes over.
/// </summary>
/// <remarks>
/// The log's entries are emptied, but stay until they expire, and the next table of the name continues after them. So a commit that arrives
/// late finds its entry taken. Other engines may have cached those entries, so the last mark removes the files that stay in the folder,
/// and gets a checkpoint.
/// </remarks>
internal sealed class TableDeletion(IObjectStore store, DatasetListing listing, TimeProvider time)
{
    // The table property of a mark after which the log itself is removed.
    private const string RemovesLog = "pipeline.removesLog";

    // The table property of the marks of a DROP, by which a repeated attempt tells its own deletion from another statement's.
    private const string DroppedBy = "pipeline.droppedBy";

    private const int ParallelDeletes = 16;
    private const int DeletesAtOnce = 160;

    // A cached version counts as the latest while its commit exists and the next one does not, so the log must have no gap. Its newest
    // files are therefore deleted one by one, oldest first. Doing that for all of a long log would take minutes.
    private const int OrderedDeletes = 500;

    // A longer log loses the entries that have expired.
    private const int ShortLog = 100;

    private static readonly TimeSpan SignOfLife = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestSilence = TimeSpan.FromMinutes(1);

    private readonly DeltaLog _log = listing.Log;

    /// <summary>The actions of a mark, with any further table properties. Other engines can neither read nor write after it.</summary>
    public static IReadOnlyList<DeltaAction> Actions(DeletionScope scope, params ReadOnlySpan<(string Name, string Value)> properties)
    {
        var settings = new Dictionary<string, string?> { [TableRules.Deleted] = ValueOf(scope) };
        foreach (var (name, value) in properties) settings[name] = value;
        var metadata = new DeltaMetadata { Id = Guid.NewGuid().ToString(), SchemaString = DeltaSchema.Write([]), Configuration = settings };
        return [new() { Protocol = DeltaProtocol.Requiring(TableRules.Deleted) }, new() { MetaData = metadata }];
    }

    /// <summary>The actions of the mark that follows a version.</summary>
    public static IReadOnlyList<DeltaAction> ActionsAfter(DeltaSnapshot? before, DeletionScope scope, string? statement = null)
    {
        var properties = new List<(string, string)>();
        if (before is not null && RemovesLogOf(before)) properties.Add((RemovesLog, "true"));
        if ((statement ?? StatementOf(before?.Metadata)) is { } id) properties.Add((DroppedBy, id));
        return Actions(scope, [.. properties]);
    }

    /// <summary>The DROP that a mark belongs to; null if it has another cause, or is no mark.</summary>
    public static string? StatementOf(DeltaMetadata? mark) => mark?.Configuration.GetValueOrDefault(DroppedBy);

    /// <summary>A staged mark as it is published.</summary>
    public static DeltaMetadata WithScope(DeltaMetadata mark, DeletionScope scope) => mark with
    {
        Configuration = mark.Configuration.Where(setting => setting.Key == RemovesLog)
            .Append(new(TableRules.Deleted, ValueOf(scope))).ToDictionary(),
    };

    /// <summary>Whether a mark says that only the log is left.</summary>
    public static bool IsLastMark(DeltaMetadata? metadata) =>
        metadata?.Configuration.GetValueOrDefault(TableRules.Deleted) == nameof(DeletionScope.Entries);

    /// <summary>
    /// Whether a deletion removes a table's log too. Another program must be able to create its table again, and temporary and dropped
    /// tables have names that nobody else writes to.
    /// </summary>
    public static bool RemovesLogOf(DeltaSnapshot table)
    {
        if (SchemaNames.IsTemporary(table.Dataset) || RecycleBin.Contains(table.Dataset)) return true;
        var settings = table.Metadata.Configuration;
        return table.IsDeleted ? settings.ContainsKey(RemovesLog) : !settings.ContainsKey(TableRules.OfPipeline);
    }

    /// <summary>Deletes the files of datasets that nobody reads or writes, so that they need neither a mark nor an order.</summary>
    public static Task DeleteUnusedAsync(IObjectStore store, IEnumerable<ObjectInfo> files, CancellationToken ct) =>
        Concurrent.ForEachAsync(files, file => DeltaPath.IsInLogFolder(file.Path)
            ? new DeltaLogWriter(store).DeleteAsync(file.Path, ct) : store.DeleteAsync(file.Container, file.Path, ct), ct);

    /// <summary>Makes sure that whoever deletes a dataset, or has reserved its name, is dead.</summary>
    /// <exception cref="StorageException">It may still be at it.</exception>
    public async Task EnsureIsOverAsync(DeltaSnapshot marked, CancellationToken ct)
    {
        if (NameReservations.HolderOf(marked) is not null)
            await _log.Reservations.RevokeAsync(marked, isRecent: !IsSilent(marked), ct);
        else if (!IsSilent(marked))
            throw new StorageException($"Dataset '{marked.Dataset}' is being deleted. Retry when that finishes; "
                + "an interrupted deletion times out in a minute.")
            { MayHeal = true };
    }

    /// <summary>Takes over a deletion or a reservation whose writer is dead, and completes the removal, unless another does.</summary>
    /// <inheritdoc cref="EnsureIsOverAsync" path="/exception"/>
    public async Task FinishAsync(DeltaSnapshot marked, CancellationToken ct)
    {
        TransactionScope.Leave();
        await EnsureIsOverAsync(marked, ct);
        var holder = NameReservations.HolderOf(marked) is { } id ? await _log.Transactions.FindAsync(id, ct) : null;
        var scope = holder?.Find(marked.Dataset) is { HasCopiedSettings: true } ? DeletionScope.Copy : ScopeOf(marked);
        if (await MarkAsync(marked.Dataset, marked, scope, ct) is { } mine) await RemoveAsync(mine, ct, marked.CommittedAt);
    }

    /// <summary>Whether a mark is that of a deletion whose writer has died, or an idle reservation that holds up a copied blob.</summary>
    public async Task<bool> NeedsTakeoverAsync(DeltaSnapshot marked, CancellationToken ct)
    {
        if (!IsSilent(marked)) return false;
        if (NameReservations.HolderOf(marked) is not { } holder) return true;
        var record = await _log.Transactions.FindAsync(holder, ct);
        if (record is not null && (record.State == TransactionState.Committed || _log.Transactions.IsActive(record))) return false;
        var files = await CopyPins.Of(store).ListOwnAsync(marked.Dataset, null, ct);
        return files.Select(file => file.Path).Except(marked.LoggedObjects())
            .Any(path => !DatasetFolders.IsHiddenFile(path) && !DatasetFolders.IsTableFile(path));
    }

    /// <summary>Says that a dataset is being deleted: from now on nobody sees it.</summary>
    /// <returns>The mark; null where another writer was quicker.</returns>
    public Task<DeltaSnapshot?> MarkAsync(
        string dataset, DeltaSnapshot? before, DeletionScope scope, CancellationToken ct, string? statement = null) =>
        _log.TryCommitAsync(dataset, before, "DELETE", ActionsAfter(before, scope, statement), ct, id: statement);

    /// <summary>Whether a DROP has deleted what a name has had; null if the name has no log that would tell.</summary>
    public async Task<bool?> WasDroppedByAsync(string dataset, string statement, CancellationToken ct)
    {
        var head = await _log.FindHeadAsync(dataset, ct);
        if (StatementOf(head?.Metadata) == statement) return true;
        var start = await DeltaLogListing.StartAsync(store, dataset, ct);
        if (start == 0) return head is null ? null : false;
        var lastMark = await _log.ReadActionsAsync(dataset, DeltaPath.Commit(dataset, start - 1), ct);
        return lastMark?.Exists(action => StatementOf(action.MetaData) == statement) == true;
    }

    /// <summary>Removes what a dataset has. What others have just written for the dataset that comes next stays.</summary>
    /// <param name="marked">The mark, made by the caller.</param>
    /// <param name="ct">Cancels the work; the next writer does the rest.</param>
    /// <param name="abandonedAt">For a takeover, the last sign of its former writer. Blobs that were copied after it stay too.</param>
    public async Task RemoveAsync(DeltaSnapshot marked, CancellationToken ct, DateTimeOffset? abandonedAt = null)
    {
        if (await RemoveFilesAsync(marked, abandonedAt, ct) is not ({ } held, var tombstones)) return;
        // The name's policy may be gone, and a write in the statement's flow would give it one again.
        DataFlow.Leave();
        await (RemovesLogOf(held) ? RemoveLogAsync(held, ct) : EmptyLogAsync(held, tombstones, ct));
        _log.Purge(held.Dataset);
    }

    /// <summary>Removes a name's log if it is vacant, and has not been written for some time.</summary>
    public async Task RemoveVacantLogAsync(string dataset, TimeSpan? minAge, CancellationToken ct)
    {
        if (await RelationProbe.ReadAsync(store, dataset, ct) is not { LogStart: > 0 and var start } probe) return;
        if (minAge is not null)
        {
            var marker = await store.FindAsync(DatasetFolders.Container, DeltaPath.StartMarker(dataset, start), ct);
            if (marker is null || time.GetUtcNow() - marker.LastModified < minAge) return;
            // A mark would hide a plain folder for a moment.
            if (probe.HasObjects && (await listing.ReadFolderAsync(dataset, null, ct)).Count > 0) return;
        }

        var actions = Actions(DeletionScope.Entries, (RemovesLog, "true"));
        if (await _log.TryWriteAsync(dataset, null, _log.InfoOf(null, "DELETE"), actions, ct, start) is { } marked)
            await RemoveAsync(marked, ct);
    }

    /// <summary>Removes the vacant logs that have expired, and completes the deletions whose writers have died.</summary>
    public async Task ExpireAsync(RelationCatalog relations, CancellationToken ct, NameCursor? cursor = null) =>
        await (cursor ?? new()).ForEachAsync(await relations.ListNamesAsync("", ct), async name =>
        {
            try
            {
                var last = await relations.FindLastVersionAsync(name, ct);
                var hasPins = await _log.Copies.ExpireAsync(name, time.GetUtcNow() - listing.Upkeep.EntryRetention, ct);
                if (last is null && !hasPins) await RemoveVacantLogAsync(name, listing.Upkeep.EntryRetention, ct);
                else if (last is not null && IsLastMark(last.Metadata) && IsSilent(last)) await FinishAsync(last, ct);
            }
            catch (StorageException e) when (e is DeltaException or DataPolicyException)
            {
                // Its readers report a corrupt log, and an app in one of its regions maintains a table with a policy.
            }
        }, ct);

    private static string ValueOf(DeletionScope scope) => scope == DeletionScope.Folder ? "true" : scope.ToString();

    private static DeletionScope ScopeOf(DeltaSnapshot marked) =>
        Enum.TryParse<DeletionScope>(marked.Metadata.Configuration[TableRules.Deleted], out var scope) ? scope : DeletionScope.Folder;

    // Returns the latest mark, which is null if another writer has taken over, and the tombstones of the pinned files.
    private async Task<(DeltaSnapshot? Mark, List<DeltaRemove> Tombstones)> RemoveFilesAsync(
        DeltaSnapshot marked, DateTimeOffset? abandonedAt, CancellationToken ct)
    {
        var (dataset, scope) = (marked.Dataset, ScopeOf(marked));
        if (scope == DeletionScope.Entries) return (marked, await PinTombstones.ListAsync(store, dataset, ct));
        if (scope is DeletionScope.Folder or DeletionScope.Renamed && !RemovesLogOf(marked))
            await new ViewIndex(store).RemoveViewAsync(dataset, ct);
        var known = marked.LoggedObjects();
        var pins = CopyPins.Of(store);
        var (listed, links) = (pins.ListFolderAsync(dataset, null, ct), pins.LinksOfAsync(dataset, ct));
        await Task.WhenAll(listed, links);
        var all = (await listed).Own.FindAll(file => !DeltaPath.IsInLogFolder(file.Path));
        var orphans = all.Where(listing.Upkeep.IsAbandoned).Select(file => file.Path).ToList();
        var fresh = all.Select(file => file.Path).Where(DatasetFolders.IsTableFile).Except(known).Except(orphans);
        var copied = all.Where(file => file.LastModified > abandonedAt).Select(file => file.Path)
            .Where(path => !DatasetFolders.IsHiddenFile(path) && !DatasetFolders.IsTableFile(path) && !known.Contains(path));
        var gone = all.Select(file => file.Path).Except(WithOrigins(fresh)).Except(copied);
        if (scope == DeletionScope.Renamed)
            gone = gone.Where(path => known.Contains(path) || DatasetFolders.IsHiddenFile(path) || DatasetFolders.IsTableFile(path));
        if (scope == DeletionScope.Table) gone = gone.Except([ViewFiles.PathOf(dataset)]);
        if (scope == DeletionScope.Log) gone = gone.Intersect(WithOrigins(known));
        if (scope == DeletionScope.Copy)
            gone = gone.Intersect(WithOrigins(known).Concat(TableCopy.Settings.Select(setting => $"{dataset}/{setting}")));
        var files = all.IntersectBy(gone.Concat(InheritedPolicy.UnusedAmong(all.ExceptBy(gone, file => file.Path))), file => file.Path);
        if (await ForEachAsync(marked, await links, link => _log.Copies.ReleaseAsync(link, ct), ct) is not { } held) return (null, []);
        return (await ForEachAsync(held, files, DeleteAsync, ct), PinTombstones.Of(dataset, (await listed).Pins));

        // The next dataset may have its settings, or a copied blob, under the same path.
        Task DeleteAsync(ObjectInfo file) => DatasetFolders.IsTableFile(file.Path)
            ? store.DeleteAsync(file.Container, file.Path, ct) : store.DeleteIfMatchAsync(file.Container, file.Path, file.ETag, ct);

        IEnumerable<string> WithOrigins(IEnumerable<string> paths) => paths.Concat(paths.Select(path => FileOrigin.ListOf(dataset, path)));
    }

    // The mark that hides all goes last.
    private async Task RemoveLogAsync(DeltaSnapshot marked, CancellationToken ct)
    {
        var keepsView = ScopeOf(marked) != DeletionScope.Folder
            && await store.FindAsync(DatasetFolders.Container, ViewFiles.PathOf(marked.Dataset), ct) is not null;
        if (!keepsView) await new ViewIndex(store).RemoveAsync(marked.Dataset, ct);
        var paths = (await DeltaLogListing.AllAsync(store, marked.Dataset, ct)).Objects.Select(file => file.Path)
            .Except([DeltaPath.Commit(marked.Dataset, marked.Entry)]).ToList();
        var ordered = paths.Where(path => DeltaPath.Parse(path) is not null).Order(StringComparer.Ordinal)
            .TakeLast(OrderedDeletes).ToList();
        if (await ForEachAsync(marked, paths.Except(ordered), DeleteAsync, ct) is not { } shortened) return;
        if (await ForEachAsync(shortened, ordered, DeleteAsync, ct, parallelism: 1) is not { } end) return;
        if (await HoldAsync(end, ct) is { } held) await DeleteAsync(DeltaPath.Commit(held.Dataset, held.Entry));

        Task DeleteAsync(string path) => _log.Writer.DeleteAsync(path, ct);
    }

    // All of it concerns what precedes the last mark, so it needs no renewal, and does no harm if it is late.
    private async Task EmptyLogAsync(DeltaSnapshot marked, List<DeltaRemove> tombstones, CancellationToken ct)
    {
        var dataset = marked.Dataset;
        var last = IsLastMark(marked.Metadata) && tombstones.Count == 0 ? marked : await MarkLastAsync(marked, tombstones, ct);
        if (last is null || await EmptyEntriesAsync(last, ct) is not { } log) return;

        // The checkpoint precedes the start marker, so whoever finds the next table also finds the checkpoint.
        var checkpoint = DeltaPath.Checkpoint(dataset, last.Entry);
        await _log.Writer.WriteCheckpointAsync(checkpoint, last, tombstones, ct);
        await new PinTombstoneEraser(store, _log).RecheckAsync(dataset, tombstones, ct);
        var commits = log.AllEntries.Where(entry => !entry.File.IsCheckpoint).Select(entry => entry.Info).ToList();
        var expired = commits.SkipLast(ShortLog).TakeWhile(entry => time.GetUtcNow() - entry.LastModified > listing.Upkeep.EntryRetention);
        var isMarker = log.Objects.Except(commits).Concat(expired).Select(file => file.Path).Except([checkpoint])
            .ToLookup(path => path.StartsWith(DeltaPath.StartMarkers(dataset), StringComparison.Ordinal));
        await Concurrent.ForEachAsync(isMarker[false], path => _log.Writer.DeleteAsync(path, ct), ct);
        await _log.Writer.MarkStartAsync(dataset, last.Entry + 1, ct);
        await Concurrent.ForEachAsync(isMarker[true], path => _log.Writer.DeleteAsync(path, ct), ct);
    }

    // The metadata comes last, so that it also clears these tombstones from Pipeline's snapshot.
    private Task<DeltaSnapshot?> MarkLastAsync(DeltaSnapshot marked, List<DeltaRemove> tombstones, CancellationToken ct) =>
        _log.TryCommitAsync(marked.Dataset, marked, "DELETE",
            [.. tombstones.Select(file => new DeltaAction { Remove = file }), .. ActionsAfter(marked, DeletionScope.Entries)], ct);

    // Returns the listing; null if another writer has taken over.
    private async Task<LogFolder?> EmptyEntriesAsync(DeltaSnapshot last, CancellationToken ct)
    {
        while (await DeltaLogListing.AllAsync(store, last.Dataset, ct) is var log
            && log.LastCommit == last.Entry && log.Start <= last.Entry)
        {
            var emptied = await Concurrent.SelectAsync(log.UnerasedBefore(last.Entry), entry => _log.Writer.TryEmptyAsync(entry, ct), ct);
            if (!emptied.Contains(false)) return log;
        }

        return null;
    }

    // Renews the mark, if that is due.
    private async Task<DeltaSnapshot?> HoldAsync(DeltaSnapshot marked, CancellationToken ct)
    {
        if (time.GetUtcNow() - marked.CommittedAt < SignOfLife) return marked;
        DataFlow.Leave();
        if ((await _log.FindLastAsync(marked.Dataset, ct))?.Metadata.Id != marked.Metadata.Id) return null;
        if (await MarkAsync(marked.Dataset, marked, ScopeOf(marked), ct) is not { } again) return null;
        if (RemovesLogOf(marked)) await _log.Writer.DeleteAsync(DeltaPath.Commit(marked.Dataset, marked.Entry), ct);
        return again;
    }

    private async Task<DeltaSnapshot?> ForEachAsync<T>(
        DeltaSnapshot marked, IEnumerable<T> objects, Func<T, Task> delete, CancellationToken ct, int parallelism = ParallelDeletes)
    {
        foreach (var some in objects.Chunk(DeletesAtOnce))
        {
            if (await HoldAsync(marked, ct) is not { } held) return null;
            marked = held;
            var options = new ParallelOptions { MaxDegreeOfParallelism = parallelism, CancellationToken = ct };
            await Parallel.ForEachAsync(some, options, async (one, _) =>
            {
                if (IsSilent(held)) throw new StorageException($"Timed out deleting dataset '{marked.Dataset}'. Delete it again to remove the rest.") { MayHeal = true };
                await delete(one);
            });
        }

        return marked;
    }

    private bool IsSilent(DeltaSnapshot marked) => time.GetUtcNow() - marked.CommittedAt >= LongestSilence;
}
