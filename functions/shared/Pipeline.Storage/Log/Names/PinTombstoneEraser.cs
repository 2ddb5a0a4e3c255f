namespace Pipeline.Storage;

/// <summary>
/// Takes the <see cref="PinTombstones"/> of released pins out of a log, so that a partition value or the name of a user's file does not
/// outlive the file. Other tombstones stay until they expire. Each write is conditional, so a late one restores nothing.
/// </summary>
internal sealed class PinTombstoneEraser(IObjectStore store, DeltaLog log)
{
    /// <summary>Follows a write of some tombstones. A pin that was released during that write has not found them in the log.</summary>
    public async Task RecheckAsync(string dataset, IEnumerable<DeltaRemove> written, CancellationToken ct)
    {
        var withValues = written.Where(tombstone => PinTombstones.HasUserValues(tombstone.Path)).ToList();
        if (withValues.Count > 0 && withValues.Exists(await ReleasedTestAsync(dataset, ct))) await EraseAsync(dataset, ct);
    }

    /// <summary>Follows the deletion of a pin. It may run twice.</summary>
    public async Task EraseAsync(string dataset, CancellationToken ct)
    {
        for (var isDone = false; !isDone;)
        {
            // In this order, a listed file has no tombstone of a pin that is too new to be listed.
            var folder = await DeltaLogListing.AllAsync(store, dataset, ct);
            var isReleased = await ReleasedTestAsync(dataset, ct);
            var summaries = folder.Summaries.Where(file => DeltaPath.SummarizedVersionOf(file.Path) < folder.Start);
            await Concurrent.ForEachAsync(summaries, file => log.Writer.DeleteAsync(file.Path, ct), ct);
            var lastCommit = folder.LastCommit;
            isDone = true;
            foreach (var (file, info) in folder.AllEntries)
            {
                // While a deletion is under way, its last mark is the newest commit.
                if (file.IsCheckpoint) isDone &= await log.Writer.TryFilterCheckpointAsync(info, isReleased, ct);
                else if (file.Version == folder.Start - 1 || file.Version == lastCommit)
                    isDone &= await log.Writer.TryFilterLastMarkAsync(dataset, info, isReleased, ct);
            }
        }
    }

    private async Task<Predicate<DeltaRemove>> ReleasedTestAsync(string dataset, CancellationToken ct)
    {
        var pinned = await CopyPins.Of(store).PinnedInAsync(dataset, ct);
        return tombstone => PinTombstones.Contains(tombstone) && Uri.UnescapeDataString(tombstone.Path) is var path
            && PinTombstones.HasUserValues(path) && !pinned.Contains($"{dataset}/{path}");
    }
}
