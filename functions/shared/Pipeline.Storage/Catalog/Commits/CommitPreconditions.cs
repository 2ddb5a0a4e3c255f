using System.Diagnostics;

namespace Pipeline.Storage;

/// <summary>What the conditional write of a log entry does not check: that the table and the new files are still there.</summary>
internal sealed class CommitPreconditions(IObjectStore store, DatasetListing listing)
{
    private static readonly TimeSpan s_maxProbeAge = TimeSpan.FromSeconds(5);

    /// <summary>Whether an earlier table has had the name.</summary>
    public static async Task<bool> IsReusedAsync(RelationCatalog relations, string dataset, CancellationToken ct) =>
        (await relations.ProbeAsync(dataset, ct)).Unused is not NameState.Free;

    /// <summary>False if the writer must start over from the latest version.</summary>
    /// <remarks>
    /// Somebody may have removed the folder by hand. And if a writer repeats its commit after its table has lost the name, the files have
    /// gone with that table.
    /// </remarks>
    public async Task<bool> HoldAsync(
        RelationCatalog relations, string dataset, DeltaSnapshot? before, TableChange change, CancellationToken ct)
    {
        var hasTable = HasTableAsync();
        var hasFiles = HasFilesAsync();
        await Task.WhenAll(hasTable, hasFiles);
        if (!await hasTable) return false;
        if (await hasFiles) return true;
        if (DeltaOperations.IsConversion(change.Operation) || await IsOutdatedAsync(dataset, before, ct)) return false;
        throw new StorageException($"'{dataset}' was dropped or renamed during this write, and the new files have gone with it. "
            + "The write may have reached the old table: check that before you repeat it.");

        async Task<bool> HasTableAsync()
        {
            if (before is not { IsOfPipeline: true }) return true;
            // A small write has just probed the table for this commit, and has done no work since.
            var probe = relations.IsForCommit ? await relations.ProbeAsync(dataset, ct) : null;
            var isConfirmed = probe is { Cached.Next: null } && probe.Cached?.Snapshot.Entry == before.Entry
                && Stopwatch.GetElapsedTime(probe.StartedAt) < s_maxProbeAge;
            return isConfirmed || await listing.Log.HasAsync(before, ct);
        }

        async Task<bool> HasFilesAsync()
        {
            var followsAnother = before is null ? await IsReusedAsync(relations, dataset, ct) : before.Layout.FirstEntry > 0;
            if (!followsAnother || listing.Log.Committer is StagingCommitter || change.Added is not [var first, ..]) return true;
            var path = DeltaPath.ToObject(dataset, first.Path);
            var file = store.FindAsync(DatasetFolders.Container, path, ct);
            var pins = store.ListAsync(DatasetFolders.Container, $"{dataset}/{CopyLink.Folder}/", ct).ToListAsync(ct).AsTask();
            await Task.WhenAll(file, pins);
            if (await file is not { LastModified: var writtenAt }) return false;
            var mayBeOfDropped =
                (await pins).Exists(pin => pin.LastModified >= writtenAt) && before?.Removed.ContainsKey(first.Key) != true;
            return !mayBeOfDropped || !(await CopyPins.Of(store).PinnedInAsync(dataset, ct)).Contains(path);
        }
    }

    /// <summary>Whether a version is no longer the latest.</summary>
    public async Task<bool> IsOutdatedAsync(string dataset, DeltaSnapshot? seen, CancellationToken ct) =>
        (await listing.Log.FindStateAsync(dataset, ct)).Last?.Version != seen?.Version
        || (seen is not null && !await listing.Log.HasAsync(seen, ct));
}
