using System.Collections.Concurrent;

namespace Pipeline.Storage;

/// <summary>Keeps the logs of tables short and their folders small: checkpoints, and the removal of what no version needs any more.</summary>
internal sealed class TableUpkeep(IObjectStore store, DeltaLog log, TableRetention retention, TimeProvider time)
{
    private const int CommitsPerCheckpoint = 100;
    private const long BytesPerCheckpoint = 4 << 20;

    // Checkpoints that are kept though no later version needs them: a reader may just be reading one.
    private const int CheckpointsKept = 2;

    // By then a file that was written for a commit is in the log, or its writer is dead.
    private static readonly TimeSpan LongestWrite = TimeSpan.FromDays(2);

    // Cleanup lists the whole log, so a long one is not cleaned at every checkpoint.
    private const int LongLog = 1_000;
    private static readonly TimeSpan LongLogCleanupInterval = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<string, DateTimeOffset> _nextCleanup = new(StringComparer.Ordinal);

    /// <summary>How long earlier versions are retained by default.</summary>
    public TimeSpan Retention => retention.Time;

    /// <summary>How long the entries of a deleted table keep their numbers taken.</summary>
    public TimeSpan EntryRetention => Retention > LongestWrite ? Retention : LongestWrite;

    /// <summary>Writes a checkpoint where enough has happened since the last one, and removes the log that nobody needs any more.</summary>
    public async Task CheckpointAsync(DeltaSnapshot table, CancellationToken ct)
    {
        // What other programs keep in their logs beyond what is read here would be lost.
        if (!TableRules.IsMaintained(table) || table.IsStaged) return;
        if (table.Entry - (table.Checkpoint ?? table.Layout.FirstEntry) < CommitsPerCheckpoint && table.LogBytes < BytesPerCheckpoint)
            return;
        // Files that are not deleted yet stay known: their names tell them from uploads.
        if (!await HasRecentCheckpointAsync(table, ct) && await WriteAsync(table, table.Removed.Values, ct)) await CleanAsync(table, ct);
        log.Forget(table.Dataset);
    }

    /// <summary>Removes files that left a table so long ago that no version that can be read has them, and what writers left that died before their commit.</summary>
    /// <param name="table">The table.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <param name="grace">How long removed files stay at least, even if the retention period is shorter.</param>
    /// <returns>How many were removed.</returns>
    public async Task<int> VacuumAsync(DeltaSnapshot table, CancellationToken ct, TimeSpan grace = default)
    {
        if (!TableRules.IsMaintained(table)) return 0;
        var retained = retention.ForFilesOf(table);
        var before = (time.GetUtcNow() - (grace > retained ? grace : retained)).ToUnixTimeMilliseconds();
        var expired = table.Departed().Where(file => (file.DeletionTimestamp ?? 0) < before).ToList();
        var pinned = expired.Count > 0 ? await CopyPins.Of(store).PinnedInAsync(table.Dataset, ct) : [];
        expired.RemoveAll(file => pinned.Contains(DeltaPath.ToObject(table.Dataset, file.Path)));
        foreach (var file in expired.ToList())
        {
            var path = DeltaPath.ToObject(table.Dataset, file.Path);
            // A blob of the same name may have just been copied in, and wait for its commit.
            if (DatasetFolders.IsDataFile(path) && await store.FindAsync(DatasetFolders.Container, path, ct) is { } found
                && IsRecent(found, file))
            {
                expired.Remove(file);
                continue;
            }

            await store.DeleteAsync(DatasetFolders.Container, path, ct);
            if (file.Tags is not null)
                await store.DeleteAsync(DatasetFolders.Container, DatasetFolders.OriginsOf(table.Dataset, path), ct);
        }

        if (expired.Count > 0 && await WriteAsync(table, table.Removed.Values.Except(expired), ct))
        {
            // The cached snapshot still has their tombstones, and this checkpoint takes the place of the next regular one.
            log.Forget(table.Dataset);
            if (TotalsTables.Is(table)) await CleanAsync(table, ct);
        }

        return expired.Count + await RemoveOrphansAsync(table, ct);
    }

    /// <summary>Removes what writers left that died before their commit, and uploads that were given up.</summary>
    /// <returns>How many files were removed.</returns>
    public async Task<int> RemoveOrphansAsync(DeltaSnapshot table, CancellationToken ct)
    {
        var known = table.LoggedObjects();
        var removed = 0;
        foreach (var file in await CopyPins.Of(store).ListOwnAsync(table.Dataset, table, ct))
        {
            if (known.Contains(file.Path) || !IsAbandoned(file)) continue;
            await DeltaFiles.DeleteAsync(store, table.Dataset, file.Path, ct);
            removed++;
        }

        return removed;
    }

    /// <summary>Whether a file that no log has will never be committed.</summary>
    public bool IsAbandoned(ObjectInfo file) =>
        (DatasetFolders.IsTableFile(file.Path) || DatasetFolders.IsPart(file.Path)) && file.LastModified < time.GetUtcNow() - LongestWrite;

    /// <summary>Takes the content out of all of a table's log, so that only its latest version can be read. The commits stay as objects: who has read the log
    /// before, and writes to the table now, must find its next version taken.</summary>
    /// <param name="seen">The table as it was looked at.</param>
    /// <param name="gone">Files that left the table and are deleted.</param>
    /// <param name="ct">Gives up; the next call does the rest.</param>
    public async Task EraseHistoryAsync(DeltaSnapshot seen, IReadOnlySet<string> gone, CancellationToken ct)
    {
        // To look at its files takes a while, in which it may have been deleted and made again.
        if (await log.FindAsync(seen.Dataset, ct) is not { } table || table.Metadata.Id != seen.Metadata.Id) return;
        TableRules.EnsureWritable(table, new TableChange("VACUUM"));
        if (!await WriteAsync(table, table.Removed.Values.Where(r => !gone.Contains(r.Path)), ct)) return;
        var folder = await DeltaLogListing.AllAsync(store, table.Dataset, ct);
        var history = folder.EntriesOf(table.Layout.History?.Id);
        var old = folder.Entries.Where(f => f.File.Version < table.Entry || (f.File.Version == table.Entry && !f.File.IsCheckpoint));
        await Concurrent.ForEachAsync(old.Concat(history), file => file.File.IsCheckpoint
            ? log.Writer.DeleteAsync(file.File.Path, ct) : log.Writer.EraseAsync(table.Dataset, file.Info, ct), ct);
        var abandoned = folder.Start <= table.Entry ? folder.HistoryFiles.Except(history.Select(file => file.Info)) : [];
        await DeleteAsync(abandoned.Concat(folder.Summaries), ct);
        log.Purge(table.Dataset);
    }

    /// <summary>Deletes the <see cref="LogFolder.Summaries"/> of a table, which can have values that its commits no longer have.</summary>
    public async Task DeleteSummariesAsync(DeltaSnapshot table, CancellationToken ct)
    {
        if (TableRules.IsMaintained(table)) await DeleteAsync((await DeltaLogListing.AllAsync(store, table.Dataset, ct)).Summaries, ct);
    }

    /// <summary>Removes all earlier versions of a table at once, with what their log tells of values. Who just reads one of them fails.</summary>
    public async Task ForgetPastAsync(DeltaSnapshot table, CancellationToken ct)
    {
        var gone = table.Departed().Select(file => file.Path).ToHashSet();
        await log.Copies.EraseAsync(table.Dataset, gone, ct);
        await EraseHistoryAsync(table, gone, ct);
    }

    private Task DeleteAsync(IEnumerable<ObjectInfo> files, CancellationToken ct) =>
        Concurrent.ForEachAsync(files, file => log.Writer.DeleteAsync(file.Path, ct), ct);

    // A cached snapshot does not know of the checkpoints that other instances have written.
    private async Task<bool> HasRecentCheckpointAsync(DeltaSnapshot table, CancellationToken ct) =>
        await DeltaLogListing.HintAsync(store, table.Dataset, ct) is { } last
        && last > (table.Checkpoint ?? 0) && table.Entry - last < CommitsPerCheckpoint
        && await store.FindAsync(DatasetFolders.Container, DeltaPath.Checkpoint(table.Dataset, last), ct) is not null;

    private bool IsRecent(ObjectInfo file, DeltaRemove tombstone) =>
        file.LastModified.ToUnixTimeMilliseconds() > tombstone.DeletionTimestamp && file.LastModified > time.GetUtcNow().AddHours(-1);

    // False where the table was deleted meanwhile: a checkpoint would bring it back.
    private async Task<bool> WriteAsync(DeltaSnapshot table, IEnumerable<DeltaRemove> known, CancellationToken ct)
    {
        var pinned = await PinTombstonesOfAsync(table, ct);
        var removed = known.Concat(pinned).ToList();
        var path = DeltaPath.Checkpoint(table.Dataset, table.Entry);
        await log.Writer.WriteCheckpointAsync(path, table, removed, ct);
        if (!await log.HasAsync(table, ct))
        {
            await log.Writer.DeleteAsync(path, ct);
            return false;
        }

        await new PinTombstoneEraser(store, log).RecheckAsync(table.Dataset, pinned, ct);
        await log.Writer.WriteHintAsync(table, removed.Count, ct);
        return true;
    }

    // Without these tombstones, another engine's VACUUM takes the files of the name's dropped tables for orphans.
    private async Task<List<DeltaRemove>> PinTombstonesOfAsync(DeltaSnapshot table, CancellationToken ct)
    {
        if (table.Layout.FirstEntry == 0) return [];
        var own = table.LoggedObjects();
        var tombstones = await PinTombstones.ListAsync(store, table.Dataset, ct);
        return tombstones.FindAll(file => !own.Contains(DeltaPath.ToObject(table.Dataset, file.Path)));
    }

    // What is older than the last checkpoint before the retention is needed by no version that can be read. Checkpoints after it only save time.
    private async Task CleanAsync(DeltaSnapshot table, CancellationToken ct)
    {
        var settings = table.Metadata.Configuration;
        if (bool.TryParse(settings.GetValueOrDefault("delta.enableExpiredLogCleanup"), out var isEnabled) && !isEnabled) return;
        if (_nextCleanup.TryGetValue(table.Dataset, out var due) && time.GetUtcNow() < due) return;
        var folder = await DeltaLogListing.AllAsync(store, table.Dataset, ct);
        if (folder.Start > table.Entry) return;
        var files = folder.AllEntries;
        if (files.Count > LongLog) _nextCleanup[table.Dataset] = time.GetUtcNow() + LongLogCleanupInterval;
        var before = time.GetUtcNow() - retention.ForLogOf(table);
        var checkpoints = files.Where(f => f.File.IsCheckpoint).Select(f => f.File.Version).Distinct().Order().ToList();
        var first = checkpoints.Where(v => files.Any(f => f.File.Version == v && f.Info.LastModified < before)).DefaultIfEmpty(-1).Max();
        var spare = checkpoints.Where(v => v != first).SkipLast(CheckpointsKept).ToHashSet();
        // Each day's last one stays. Otherwise none of a busy table would get older than the retention, and its log would never shrink.
        spare.ExceptWith(files.Where(f => f.File.IsCheckpoint && f.File.Version > first)
            .GroupBy(f => f.Info.LastModified.UtcDateTime.Date).Select(day => day.Max(f => f.File.Version)));
        await DeleteAsync(folder.Summaries.Where(file => DeltaPath.SummarizedVersionOf(file.Path) <= first), ct);
        foreach (var (file, _) in files.Where(f => f.File.Version < first || (f.File.IsCheckpoint && spare.Contains(f.File.Version))))
            await log.Writer.DeleteAsync(file.Path, ct);
        foreach (var (file, _) in folder.EntriesOf(table.Layout.History?.Id).Where(_ => first >= table.Layout.FirstEntry))
            await log.Writer.DeleteAsync(file.Path, ct);
    }
}
