using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Routing;
using Pipeline.Embedded.Http;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cluster;

/// <summary>Connects the tasks of a cluster by a <see cref="PeerEndpoint"/>. A task publishes its address as a blob of its job.</summary>
internal sealed class DirectTransport(IObjectStore store, TimeProvider time, string masterKey, ServerCertificate? certificate)
    : IExchangeTransport
{
    private readonly PeerEndpoint _endpoint = new("runtime/exchange", masterKey, certificate);
    private readonly ConcurrentDictionary<string, DirectChannel> _open = new();
    private readonly TaskCompletionSource<Uri> _address = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Name => "direct";

    /// <summary>Sets the address at which the others reach this member. Tasks may start before it is known.</summary>
    public void Advertise(Uri address) => _address.SetResult(address);

    public void Map(IEndpointRouteBuilder routes) => _endpoint.Map(routes, (id, from) => _open.TryGetValue(id, out var channel)
        ? async sockets => await channel.ListenAsync(int.Parse(from, CultureInfo.InvariantCulture), await sockets.AcceptWebSocketAsync())
        : null);

    public async Task<IPeerChannel> OpenAsync(PeerGroup group, CancellationToken ct)
    {
        var id = group.IdOf(group.Self);
        var own = _endpoint.AddressOf(id, await _address.Task.WaitAsync(ct));
        var channel = new DirectChannel(this, group, time);
        try
        {
            if (!_open.TryAdd(id, channel)) throw Repeated(null);
            using var address = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(own, StoredJson.Options));
            await store.WriteAsync(JobFiles.Container, group.Folder + AddressName(group, group.Self), address, WriteCondition.IfAbsent, ct);
            return channel;
        }
        catch (Exception e)
        {
            await channel.DisposeAsync();
            if (e is ConditionFailedException) throw Repeated(e);
            throw;
        }

        ExchangeException Repeated(Exception? cause) => new($"Task {group.Self} was started again, and its messages are gone.", cause);
    }

    /// <summary>Waits until a peer has started.</summary>
    public async Task<PeerAddress> FindAsync(PeerGroup group, int peer, WaitCheck check, CancellationToken ct) =>
        JsonSerializer.Deserialize<PeerAddress>(
            await new BlobTransport(store, time).PollAsync(group, AddressName(group, peer), check, ct), StoredJson.Options)!;

    public string TokenFor(string id, int from) => _endpoint.TokenFor(id, from.ToString(CultureInfo.InvariantCulture));

    public void Forget(string id, DirectChannel channel) => _open.TryRemove(KeyValuePair.Create(id, channel));

    private static string AddressName(PeerGroup group, int peer) => $"{group.Session}/address-{peer}.json";
}
