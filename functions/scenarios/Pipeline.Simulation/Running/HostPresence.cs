using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Storage;

namespace Pipeline.Simulation.Running;

/// <summary>Marker blobs by which hosts learn that another has not started, or has stopped, so that they do not wait for it.</summary>
internal sealed class HostPresence(IObjectStore store, TimeProvider time, LegTask leg, int hosts, TimeSpan peerTimeout)
{
    private static readonly TimeSpan MinStartTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long hosts wait for one that has not started: 100 s by default, and adjustable through the peer timeout.</summary>
    private TimeSpan StartTimeout => TimeSpan.FromTicks(Math.Max(
        Math.Clamp(peerTimeout.Ticks, MinStartTimeout.Ticks, PeerPolling.StartTimeout.Ticks), peerTimeout.Ticks / 3));

    /// <summary>Records that this host has started in this attempt.</summary>
    /// <exception cref="LostException">The others have stopped waiting for it.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (hosts == 1)
            return;
        await store.WriteAsync(Started(leg.Host), [1], cancellationToken);
        if (await HasAnyStoppedAsync(cancellationToken))
            throw new LostException($"Host {leg.Host} started after another host had stopped.");
    }

    public Task StopAsync(CancellationToken cancellationToken) => store.WriteAsync(SimulationFiles.Stopped(leg), [1], cancellationToken);

    /// <summary>Ends a wait for another host when it has taken too long, or when any host has stopped.</summary>
    public WaitCheck Watch(int peer, long superstep, CancellationToken ct)
    {
        var (since, looked) = (TimeSpan.Zero, time.GetTimestamp());
        int? absent = null;
        return async waited =>
        {
            if (absent != 0 && (waited > peerTimeout || waited > StartTimeout))
            {
                // The peer timeout counts from when the last host has started.
                if (absent > 0) since = waited;
                absent = await CountAbsentAsync(ct);
                if (absent > 0 && waited > StartTimeout) throw NotStarted(absent.Value, StartTimeout);
            }
            else if (waited - since > peerTimeout)
            {
                throw new LostException($"Host {leg.Host} timed out after {peerTimeout.TotalSeconds:0} s waiting for the messages of "
                    + $"superstep {superstep} from host {peer}.");
            }

            if (time.GetElapsedTime(looked) < PeerPolling.StopCheckInterval) return;
            looked = time.GetTimestamp();
            if (await HasAnyStoppedAsync(ct)) throw new LostException($"Host {leg.Host} was waiting for host {peer} when a host stopped.");
        };
    }

    private async Task<bool> HasAnyStoppedAsync(CancellationToken cancellationToken) =>
        await store.TryReadAsync(SimulationFiles.Stopped(leg), cancellationToken) is not null;

    /// <summary>How many hosts have not started in this attempt.</summary>
    private async Task<int> CountAbsentAsync(CancellationToken cancellationToken)
    {
        var started = await store.ListAsync(JobFiles.Container, SimulationFiles.Started(leg.JobId, leg.Run), cancellationToken)
            .Select(blob => blob.Path).ToHashSetAsync(cancellationToken: cancellationToken);
        return Enumerable.Range(0, hosts).Count(host => host != leg.Host && !started.Contains(Started(host)));
    }

    /// <summary>The error for hosts that did not start in time. A rollback would not help: they would again find no slot.</summary>
    private HostsAbsentException NotStarted(int absent, TimeSpan timeout) => new(
        string.Create(CultureInfo.InvariantCulture, $"{absent} of {hosts} hosts did not start within {timeout.TotalSeconds:0} s."),
        $"Ensure that the app can run {hosts} activities at the same time, one per host, or use fewer hosts or a longer "
            + $"peerTimeoutSeconds; then submit it again{(leg.Checkpoint > leg.Start ? $" with \"from\": \"{leg.JobId}\"" : "")}.");

    private string Started(int host) => SimulationFiles.Started(leg.JobId, leg.Run, leg.Attempt, host);
}

/// <summary>Some hosts have not started in time.</summary>
internal sealed class HostsAbsentException(string message, string advice) : Exception(message)
{
    public string Advice => advice;
}
