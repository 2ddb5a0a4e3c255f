using Pipeline.Grid.State;

namespace Pipeline.Grid.Journaling;

/// <summary>How journals change the log. Done twice, each does nothing the second time.</summary>
internal static class JournalCommands
{
    private static readonly TimeSpan s_renewalInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_expiry = TimeSpan.FromSeconds(20);

    /// <summary>Whether others may seal it. That is safe at any time, so the clocks need not agree.</summary>
    public static bool HasEnded(JournalRow journal, DateTimeOffset now) => journal.IsRevoked || now - journal.RenewedAt > s_expiry;

    /// <summary>Applies the entries that the state lacks. A sealed file also closes its journal.</summary>
    public static void Merge(GridTransaction transaction, string id, JournalFile file)
    {
        if (transaction.State.Journals.Find(id) is not { } journal) return;
        if (file.End > journal.Merged)
        {
            var entries = file.EntriesFrom(journal.Merged);
            foreach (var entry in entries) entry.Apply(transaction);
            // Last, so that a result which was reported in time does not time out first.
            foreach (var entry in entries.OfType<ResultEntry>()) transaction.Settle(entry.Unit);
            transaction.Emit(new JournalUpdated(journal with { Merged = file.End }));
        }
        if (!file.Header.IsSealed) return;
        new ReleaseEntry(id, DateTimeOffset.MaxValue).Apply(transaction);
        transaction.Emit(new JournalClosed(id));
    }

    /// <returns>False if the journal is closed or revoked.</returns>
    public static bool TryRenew(GridTransaction transaction, string id)
    {
        if (transaction.State.Journals.Find(id) is not { IsRevoked: false } journal) return false;
        if (transaction.Now - journal.RenewedAt > s_renewalInterval)
            transaction.Emit(new JournalUpdated(journal with { RenewedAt = transaction.Now }));
        return true;
    }

    public static void RevokeAll(GridTransaction transaction)
    {
        foreach (var journal in transaction.State.Journals.Rows.Where(journal => !journal.IsRevoked).ToList())
            transaction.Emit(new JournalUpdated(journal with { IsRevoked = true }));
    }
}
