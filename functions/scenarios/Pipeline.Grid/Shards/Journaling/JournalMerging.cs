using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;

namespace Pipeline.Grid.Journaling;

/// <summary>Commands on a shard's log that depend on the journals of all instances.</summary>
internal static class JournalMerging
{
    /// <summary>Decides on a state with all that any instance has acknowledged. It also closes the journals that have expired.</summary>
    public static async Task<T> ExecuteMergedAsync<T>(this GridShard shard, Func<GridTransaction, T> decide, CancellationToken ct) =>
        await shard.MergeAsync(shard.UsesJournals ? await shard.ReadJournalsAsync(shard.Journals.HasExpired, ct) : [], decide, ct);

    /// <summary>Closes the journals that were written before the last commit. Afterwards none sends results on an older state.</summary>
    public static async Task CloseOutdatedJournalsAsync(this GridShard shard, CancellationToken ct)
    {
        var position = shard.Commits;
        if (shard.UsesJournals) await shard.CloseJournalsAsync(header => header.LogPosition < position, ct);
    }

    /// <summary>Closes the journals of instances that have died.</summary>
    public static Task CloseExpiredJournalsAsync(this GridShard shard, CancellationToken ct) =>
        shard.UsesJournals ? shard.CloseJournalsAsync(shard.Journals.HasExpired, ct) : Task.CompletedTask;

    /// <summary>Seals, merges and deletes the journals that meet a condition.</summary>
    public static async Task CloseJournalsAsync(this GridShard shard, Func<JournalHeader, bool> hasEnded, CancellationToken ct)
    {
        // An instance that writes too often to be sealed soon reads the log itself.
        var journals = await shard.ReadJournalsAsync(hasEnded, ct);
        while (journals.Exists(one => !one.File.Header.IsSealed && hasEnded(one.File.Header)))
            journals = await shard.ReadJournalsAsync(hasEnded, ct);
        if (journals.Count > 0) await shard.MergeAsync(journals, _ => true, ct);
    }

    private static async Task<List<PeerFile>> ReadJournalsAsync(
        this GridShard shard, Func<JournalHeader, bool> hasEnded, CancellationToken ct)
    {
        var ids = await shard.Journals.ListAsync(ct);
        return PeerFile.Existing(ids, await Concurrent.SelectAsync(ids, id => shard.Journals.ReadAsync(id, hasEnded, ct), ct));
    }

    private static async Task<T> MergeAsync<T>(
        this GridShard shard, List<PeerFile> journals, Func<GridTransaction, T> decide, CancellationToken ct)
    {
        var entries = journals.SelectMany(journal => journal.File.Entries()).ToList();
        var decided = await shard.ExecuteAsync(t =>
        {
            JournalEntry.Merge(t, entries);
            return decide(t);
        }, ct);
        var ended = journals.Where(journal => journal.File.Header.IsSealed);
        await Task.WhenAll(ended.Select(journal => shard.Journals.DeleteMergedAsync(journal.Id, journal.File.Header, ct)));
        return decided;
    }
}
