using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;

namespace Pipeline.Grid.Journaling;

/// <summary>Commands on a shard's log that depend on the journals of all instances.</summary>
internal static class JournalMerging
{
    /// <summary>Decides on a state with all that any instance has acknowledged. It also closes the journals that have ended.</summary>
    public static async Task<T> ExecuteMergedAsync<T>(this GridShard shard, Func<GridTransaction, T> decide, CancellationToken ct)
    {
        var (open, now, decided) = await shard.ExecuteAsync(
            t => (t.State.Journals.Rows.ToList(), t.Now, t.State.Journals.Count == 0 ? decide(t) : default), ct);
        if (open.Count == 0) return decided!;

        var journals = await Concurrent.SelectAsync(open, async journal => (journal.Id, File: await ReadAsync(journal)), ct);
        decided = await shard.ExecuteAsync(t =>
        {
            foreach (var (id, file) in journals) JournalCommands.Merge(t, id, file);
            return decide(t);
        }, ct);
        await Task.WhenAll(journals.Where(one => one.File.Header.IsSealed).Select(one => shard.Journals.DeleteAsync(one.Id, ct)));
        return decided;

        Task<JournalFile> ReadAsync(JournalRow journal) => JournalCommands.HasEnded(journal, now)
            ? shard.Journals.TrySealAsync(journal.Id, ct) : shard.Journals.ReadAsync(journal.Id, ct);
    }

    /// <summary>Closes the journals that are open now. Afterwards no instance decides on an older state than the current one.</summary>
    public static async Task CloseJournalsAsync(this GridShard shard, CancellationToken ct)
    {
        var areOpen = await shard.ExecuteAsync(t =>
        {
            JournalCommands.RevokeAll(t);
            return t.State.Journals.Count > 0;
        }, ct);
        // An instance that writes too often to be sealed closes its journal itself, at its next commit.
        while (areOpen) areOpen = await shard.ExecuteMergedAsync(t => t.State.Journals.Rows.Any(journal => journal.IsRevoked), ct);
    }

    /// <inheritdoc cref="JournalStore.DeleteLeftoversAsync"/>
    public static Task DeleteLeftoverJournalsAsync(this GridShard shard, CancellationToken ct) =>
        shard.Journals.DeleteLeftoversAsync(() => shard.ExecuteAsync(t => t.State.Journals.Rows.Select(one => one.Id).ToList(), ct), ct);
}
