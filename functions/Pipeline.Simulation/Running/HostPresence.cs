using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Simulation.Ranks;
using Pipeline.Storage;

namespace Pipeline.Simulation.Running;

/// <summary>Marker blobs by which hosts learn that another has not started, or has stopped, so that they do not wait for it.</summary>
internal sealed class HostPresence(IObjectStore store, LegTask leg, int hosts)
{
    private static readonly TimeSpan MinStartTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long hosts wait for one that has not started: 100 s by default, and adjustable through the peer timeout.</summary>
    public static TimeSpan StartTimeout(TimeSpan peerTimeout) => TimeSpan.FromTicks(Math.Max(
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

    public async Task<bool> HasAnyStoppedAsync(CancellationToken cancellationToken) =>
        await store.TryReadAsync(SimulationFiles.Stopped(leg), cancellationToken) is not null;

    /// <summary>How many hosts have not started in this attempt.</summary>
    public async Task<int> CountAbsentAsync(CancellationToken cancellationToken)
    {
        var started = await store.ListAsync(JobFiles.Container, SimulationFiles.Started(leg.JobId, leg.Run), cancellationToken)
            .Select(blob => blob.Path).ToHashSetAsync(cancellationToken: cancellationToken);
        return Enumerable.Range(0, hosts).Count(host => host != leg.Host && !started.Contains(Started(host)));
    }

    /// <summary>The error for hosts that did not start in time. A rollback would not help: they would again find no slot.</summary>
    public SimulationException NotStarted(int absent, TimeSpan timeout) => new(
        string.Create(CultureInfo.InvariantCulture, $"{absent} of {hosts} hosts did not start within {timeout.TotalSeconds:0} s."),
        $"Ensure that the app can run {hosts} activities at the same time, one per host, or use fewer hosts or a longer "
            + $"peerTimeoutSeconds; then submit it again{(leg.Checkpoint > leg.Start ? $" with \"from\": \"{leg.JobId}\"" : "")}.");

    private string Started(int host) => SimulationFiles.Started(leg.JobId, leg.Run, leg.Attempt, host);
}
