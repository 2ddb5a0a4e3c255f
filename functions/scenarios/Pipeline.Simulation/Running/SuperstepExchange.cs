using System.Globalization;
using Pipeline.Jobs.Exchange;
using Pipeline.Simulation.Spec;

namespace Pipeline.Simulation.Running;

/// <summary>Exchanges the messages and collectives of a host's ranks with the other hosts.</summary>
internal sealed class SuperstepExchange : IDisposable
{
    private readonly MemoryStream _scratch = new();
    private readonly IPeerChannel _channel;
    private readonly HostPresence _presence;
    private readonly SimulationSpec _spec;
    private readonly RankGroup _group;
    private readonly int _self;
    private readonly int[] _hostOf;
    private readonly IReadOnlyList<ExchangeRound> _rounds;

    public SuperstepExchange(IPeerChannel channel, HostPresence presence, SimulationSpec spec, RankGroup group)
    {
        (_channel, _presence) = (channel, presence);
        (_spec, _group) = (spec, group);
        _hostOf = [.. Enumerable.Range(0, spec.Hosts).SelectMany(host => Enumerable.Repeat(host, spec.RanksOf(host).Count))];
        _self = _hostOf[group.First];
        _rounds = group.Partners is { } partners
            ? HostRoutes.Direct(_self, spec.Hosts, partners.Select(rank => _hostOf[rank]))
            : HostRoutes.AllToAll(_self, spec.Hosts);
    }

    /// <summary>Sends what the ranks here sent in their last superstep, and takes in what others did.</summary>
    /// <exception cref="LostException">Another host's messages are damaged, or do not come.</exception>
    /// <exception cref="ExchangeException">A connection is lost.</exception>
    /// <exception cref="HostsAbsentException">A host does not start.</exception>
    public async Task ExchangeAsync(CancellationToken ct)
    {
        if (_spec.Hosts == 1) return;
        var name = string.Create(CultureInfo.InvariantCulture, $"{_group.Superstep:D12}/{(_rounds.Count > 1 ? "relay-" : "")}");
        foreach (var round in _rounds)
        {
            // The others' blobs take as long to write as these, so an earlier read would find nothing.
            await Task.WhenAll(round.Targets.Select(to => SendAsync(round, to, name, ct)));
            await Task.WhenAll(round.Sources.Select(from => ReceiveAsync(from, name, ct)));
        }
    }

    public void Dispose() => _scratch.Dispose();

    private Task SendAsync(ExchangeRound round, int to, string name, CancellationToken ct)
    {
        var ranks = (_spec.RanksOf(round.Known.Start).First, _spec.RanksOf(round.Known.End).First);
        var message = MessageFormat.Write(
            _scratch, _group.Mailboxes, _group.Superstep, _self, to, ranks, rank => round.NextHop[_hostOf[rank]] == to);
        return _channel.SendAsync(to, name, message, _presence.Watch(to, _group.Superstep, ct), ct);
    }

    private async Task ReceiveAsync(int from, string name, CancellationToken ct)
    {
        var bytes = await _channel.ReceiveAsync(from, name, _presence.Watch(from, _group.Superstep, ct), ct);
        lock (_group.Mailboxes)
        {
            if (!MessageFormat.Read(bytes, _group.Mailboxes, _group.Superstep, from, _self))
                throw new LostException($"The messages of superstep {_group.Superstep} from host {from} to host {_self} are corrupt.");
        }
    }
}
