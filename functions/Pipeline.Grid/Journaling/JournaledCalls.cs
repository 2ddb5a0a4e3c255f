using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;

namespace Pipeline.Grid.Journaling;

/// <summary>Decides calls on this instance's journal. They throw <see cref="JournalClosedException"/> once that has ended.</summary>
internal sealed class JournaledCalls(Journal journal, PeerJournals peers, HostCommands hosts, GridWakeups wakeups) : IHostCalls
{
    private const int MaxLeaseAttempts = 3;

    public async Task<IReadOnlyList<Assignment>> RequestAsync(HostKey host, WorkRequest request, CancellationToken ct)
    {
        var tasks = await DispatchAsync(new Prerequisite.Admission(), resendsLost: false);
        if (tasks.Count > 0) return tasks;

        // It takes reads to tell a lost task from one that was reported elsewhere. A host that has work gets it with its next heartbeat.
        if (journal.LacksWork) await journal.RefreshAsync().WaitAsync(ct);
        tasks = await DispatchAsync(new Prerequisite.Reports([.. request.HeldResults]), resendsLost: true);
        for (var attempt = 0; tasks.Count == 0 && attempt < MaxLeaseAttempts; attempt++)
        {
            if (!journal.View.Read(t => journal.Leases.TryAddWaiting(t, host.HostId, request))) break;
            await journal.SyncAsync().WaitAsync(ct);
            tasks = await DispatchAsync(new Prerequisite.Admission(), resendsLost: false);
        }
        return tasks;

        Task<IReadOnlyList<Assignment>> DispatchAsync(Prerequisite needed, bool resendsLost) => ExecuteAsync(host, [needed], t =>
        {
            var sent = hosts.Request(t, host, request, resendsLost);
            if (sent.Count > 0) journal.Leases.AddServed(host.HostId, request, sent.Count);
            return sent;
        }, ct);
    }

    public async Task<T> ExecuteAsync<T>(HostKey host, Prerequisite[] prerequisites, Func<GridTransaction, T> decide, CancellationToken ct)
    {
        var pending = prerequisites.ToList();
        while (true)
        {
            // Checked together with the decision, as the view may move at any time.
            var (unmet, decided, events) = await journal.ExecuteAsync(host.HostId, t =>
            {
                var first = pending.Find(prerequisite => !prerequisite.IsMet(t.State, host.HostId));
                return (first, first is null ? decide(t) : default, t.Events);
            }).WaitAsync(ct);
            if (unmet is null)
            {
                await journal.FlushAsync().WaitAsync(ct);
                foreach (var reported in events.OfType<ResultReported>()) wakeups.Need(reported.JobId);
                return decided!;
            }
            if (await peers.ReadUntilMetAsync(host.HostId, unmet).WaitAsync(ct)) pending.Remove(unmet);
        }
    }
}
