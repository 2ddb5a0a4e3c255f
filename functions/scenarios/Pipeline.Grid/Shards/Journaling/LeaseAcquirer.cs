using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.Journaling;

/// <summary>Leases units without a shared object: a journal writes its claims into its own file, and then reads the others.</summary>
internal sealed class LeaseAcquirer
{
    // How often it looks whether another journal has withdrawn its claim to the same unit.
    private const int MaxRounds = 4;

    private readonly Journal _journal;
    private readonly PeerJournals _peers;
    private readonly LeasePlanner _planner;
    private readonly Coalescer _runs;
    private UnitShare _share = UnitShare.All;

    public LeaseAcquirer(Journal journal, PeerJournals peers, LeasePlanner planner) =>
        (_journal, _peers, _planner, _runs) = (journal, peers, planner, new Coalescer(ClaimAndDecideAsync));

    private JournalView View => _journal.View;

    private bool HasClaims => View.UseLeases((_, leases) => leases.Claims.Count > 0);

    /// <summary>Leases what the planner asks for. The caller must flush the journal, so that others see what it has withdrawn.</summary>
    public Task AcquireAsync() => _runs.RunAsync();

    private async Task ClaimAndDecideAsync()
    {
        var waiting = View.UseLeases((view, leases) => _planner.Claim(view, leases, leases.SeesOtherLeases ? _share : UnitShare.All));
        if (!HasClaims && View.SeesOtherLeases)
        {
            var others = await _peers.ReadAllAsync();
            View.UpdateLeases(leases => leases.SeeOthers(others));
        }

        try
        {
            for (var round = 0; round < MaxRounds && HasClaims; round++) await DecideAsync(waiting);
        }
        finally
        {
            View.UpdateLeases(leases => leases.WithdrawClaims());
        }
    }

    private async Task DecideAsync(HashSet<string> waitingHosts)
    {
        await _journal.FlushAsync();
        var others = await _peers.ReadAllAsync();
        // An entry leaves its file once the log has it.
        await _journal.RefreshAsync();
        var entries = others.SelectMany(other => other.File.Entries()).ToList();
        // In one step, as a unit may be sent only together with all that its former holders have sent of it.
        View.UseLeases((view, leases) =>
        {
            var won = leases.DecideClaims(_journal.Id, others, view.Now);
            foreach (var entry in entries)
            {
                // The tasks of a waiting host count against its limits.
                var isNeeded = entry is ResultEntry result && (won.Contains(result.Unit) || waitingHosts.Contains(result.HostId));
                if (isNeeded || entry is RegistrationEntry) View.Add(entry);
            }

            return won;
        });
        var rivals = others.FindAll(other => other.File.Header.HoldsUnits());
        _share = new UnitShare(rivals.Count(other => string.CompareOrdinal(other.Id, _journal.Id) < 0), rivals.Count + 1);
    }
}
