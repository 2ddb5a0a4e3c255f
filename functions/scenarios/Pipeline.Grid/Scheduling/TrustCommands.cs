using Pipeline.Grid.State;
using Pipeline.Grid.Units;

namespace Pipeline.Grid.Scheduling;

/// <summary>Discards the pending results of hosts that are caught or banned, and has the open jobs audit their rows.</summary>
internal static class TrustCommands
{
    /// <summary>Bans a host, or readmits it with its full quota.</summary>
    /// <returns>False if there is no such host.</returns>
    public static bool BanHost(GridTransaction transaction, string hostId, bool banned)
    {
        if (transaction.State.Hosts.Find(hostId) is not { } host)
            return false;
        Ban(transaction, [host], banned);
        return true;
    }

    /// <summary>Bans or readmits a volunteer with all hosts, also those to come.</summary>
    public static bool BanVolunteer(GridTransaction transaction, string volunteerId, bool banned)
    {
        if (transaction.State.Bans.Find(volunteerId) is not null != banned)
            transaction.Emit(new VolunteerBanned(volunteerId, banned));
        Ban(transaction, [.. transaction.State.Hosts.Rows.Where(host => host.Key.VolunteerId == volunteerId)], banned);
        return true;
    }

    /// <summary>Distrusts hosts whose results the validator has contradicted.</summary>
    public static void Catch(GridTransaction transaction, HashSet<string> hostIds)
    {
        foreach (var id in hostIds.Order(StringComparer.Ordinal))
            transaction.Emit(new HostDistrusted(id, transaction.Now));
        Discard(transaction, hostIds, (unit, result) => result.IsCandidate && !unit.IsOver);
    }

    private static void Ban(GridTransaction transaction, List<HostRow> hosts, bool banned)
    {
        foreach (var host in hosts.Where(host => !(banned && host.Banned)))
        {
            transaction.Emit(new HostBanned(host.Key.HostId, banned));
            if (banned)
                transaction.Emit(new HostDistrusted(host.Key.HostId, CaughtAt: null));
        }

        if (banned)
            Discard(transaction, [.. hosts.Select(host => host.Key.HostId)], (_, one) => one.IsCandidate || one.State != ServerState.Over);
    }

    private static void Discard(GridTransaction transaction, HashSet<string> hostIds, Func<WorkUnit, UnitResult, bool> isPending)
    {
        if (hostIds.Count == 0)
            return;
        var discarded = new List<ResultEnded>();
        foreach (var unit in transaction.State.Units.Rows)
        {
            foreach (var result in unit.Results)
            {
                if (result.HostId is { } id && hostIds.Contains(id) && isPending(unit, result))
                    discarded.Add(new ResultEnded(unit.JobId, unit.Setup.Number, result.Ordinal, ResultOutcome.Abandoned));
            }
        }

        discarded.ForEach(transaction.Emit);
        discarded.ForEach(ended => transaction.Settle(new UnitKey(ended.JobId, ended.Unit)));
    }
}
