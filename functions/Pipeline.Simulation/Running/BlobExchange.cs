using Pipeline.Jobs;
using Pipeline.Simulation.Spec;
using Pipeline.Storage;

namespace Pipeline.Simulation.Running;

/// <summary>
/// Exchanges the messages of a superstep with the other hosts: one blob from each host to each whose ranks are partners of its own, named by
/// superstep, sender and receiver. They stay until a checkpoint lies behind them, so that a host that was killed can compute again from the checkpoint
/// on while the others wait for it.
/// </summary>
internal sealed class BlobExchange
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Plateau = TimeSpan.FromMilliseconds(20);

    // About one request to a storage account: polling sooner would only add requests.
    private static readonly TimeSpan FirstRemotePause = TimeSpan.FromMilliseconds(10);

    private readonly IObjectStore _store;
    private readonly TimeProvider _time;
    private readonly TimeSpan _patience;
    private readonly LegTask _leg;
    private readonly RankGroup _group;
    private readonly HostPresence _presence;
    private readonly int[] _hostOf;
    private readonly int[] _others;

    public BlobExchange(IObjectStore store, TimeProvider time, SimulationSpec spec, LegTask leg, RankGroup group)
    {
        (_store, _time, _patience, _leg, _group) = (store, time, spec.PeerTimeout, leg, group);
        _presence = new HostPresence(store, leg, spec.Hosts);
        _hostOf = [.. Enumerable.Range(0, spec.Hosts).SelectMany(host => Enumerable.Repeat(host, spec.RanksOf(host).Count))];
        _others = [.. (group.Partners ?? Enumerable.Range(0, spec.Ranks)).Select(rank => _hostOf[rank]).Distinct().Where(host => host != leg.Host).Order()];
    }

    /// <summary>Sends what the ranks here sent in their last superstep, and takes in what others did.</summary>
    /// <exception cref="LostException">Another host's messages are damaged, or do not come.</exception>
    /// <exception cref="Ranks.SimulationException">A host does not start.</exception>
    public async Task ExchangeAsync(CancellationToken cancellationToken)
    {
        // The others' writes take as long as these, so an earlier read would find nothing.
        await Task.WhenAll(_others.Select(other => SendAsync(other, cancellationToken)));
        await Task.WhenAll(_others.Select(other => ReceiveAsync(other, cancellationToken)));
    }

    private Task SendAsync(int to, CancellationToken cancellationToken) =>
        _store.WriteAsync(Path(_leg.Host, to), MessageFormat.Write(_group.Mailboxes, _group.Superstep, _leg.Host, to, rank => _hostOf[rank]), cancellationToken);

    private async Task ReceiveAsync(int from, CancellationToken cancellationToken)
    {
        var path = Path(from, _leg.Host);
        var bytes = await WaitAsync(path, from, cancellationToken);
        bool sound;
        lock (_group.Mailboxes)
            sound = MessageFormat.Read(bytes, _group.Mailboxes, _group.Superstep, from, _leg.Host);
        if (!sound)
            throw new LostException($"The messages of superstep {_group.Superstep} from host {from} to host {_leg.Host} are corrupt (jobs/{path}).");
    }

    private async Task<byte[]> WaitAsync(string path, int from, CancellationToken cancellationToken)
    {
        var (start, looked, pause) = (_time.GetTimestamp(), _time.GetTimestamp(), _leg.IsDistributed ? FirstRemotePause : FirstPause);
        var startTimeout = HostPresence.StartTimeout(_patience);
        int? absent = null;
        while (true)
        {
            if (await _store.TryReadAsync(path, cancellationToken) is { } bytes)
                return bytes;
            var waited = _time.GetElapsedTime(start);
            if (absent != 0 && (waited > _patience || waited > startTimeout))
            {
                // The peer timeout counts from when the last host has started.
                var wasAnyAbsent = absent > 0;
                absent = await _presence.CountAbsentAsync(cancellationToken);
                if (absent > 0 && waited > startTimeout)
                    throw _presence.NotStarted(absent.Value, startTimeout);
                if (absent == 0 && wasAnyAbsent)
                    start = _time.GetTimestamp();
            }
            else if (waited > _patience)
            {
                throw new LostException($"Host {_leg.Host} timed out after {_patience.TotalSeconds:0} s waiting for the messages of "
                    + $"superstep {_group.Superstep} from host {from}.");
            }
            if (_time.GetElapsedTime(looked) > PeerPolling.StopCheckInterval)
            {
                looked = _time.GetTimestamp();
                if (await _presence.HasAnyStoppedAsync(cancellationToken))
                    throw new LostException($"Host {_leg.Host} was waiting for host {from} when a host stopped.");
            }
            await Task.Delay(pause, _time, cancellationToken);
            pause = PeerPolling.NextPause(pause, waited, Plateau);
        }
    }

    private string Path(int from, int to) => SimulationFiles.Message(_leg.JobId, _leg.Run, _leg.Attempt, _group.Superstep, from, to);
}
