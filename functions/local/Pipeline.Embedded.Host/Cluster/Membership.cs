using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Pipeline.Embedded.EventHubs;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Http;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cluster;

/// <summary>What a member must know of its cluster before its host is built.</summary>
/// <param name="Name">The member's name.</param>
/// <param name="Roles">Its roles.</param>
/// <param name="Address">Where other members reach it.</param>
/// <param name="Account">The storage account.</param>
/// <param name="Store">The shared documents.</param>
/// <param name="Settings">Intervals and partitions.</param>
/// <param name="HasEmbeddedHubs">False if the cluster uses Azure Event Hubs.</param>
/// <param name="HostedHubs">The embedded hubs, if this member hosts them.</param>
/// <param name="KeysAreNew">Whether this start generated the cluster's keys.</param>
internal sealed record Membership(
    string Name,
    MemberRoles Roles,
    string Address,
    ClusterAccount Account,
    ClusterStore Store,
    ClusterSettings Settings,
    bool HasEmbeddedHubs,
    EventHubsLocation? HostedHubs,
    bool KeysAreNew)
{
    private const string ManifestPath = "cluster.json";
    private const int MaxMachineName = 50;

    /// <summary>The labels that jobs can require.</summary>
    public IReadOnlyList<string> Labels { get; init; } = [];

    /// <summary>What the members report.</summary>
    public ClusterDirectory Directory { get; } = new(Store, Settings.FailoverTimeout, HasEmbeddedHubs, TimeProvider.System);

    /// <summary>What the members signal to each other.</summary>
    public MemberSignals Signals { get; } = new();

    /// <summary>Checks the account, creates the cluster if needed, and copies its keys into the member's folder.</summary>
    /// <exception cref="EmbeddedHostException">It cannot join.</exception>
    public static async Task<Membership> JoinAsync(EmbeddedHostOptions host, MemberOptions member, CancellationToken cancellationToken)
    {
        using var configuration = new ConfigurationManager();
        HostConfiguration.Fill(configuration, host);
        try
        {
            var (settings, account) = (ClusterSettings.Read(configuration), ClusterAccount.Read(configuration));
            var store = new ClusterStore(account.Blobs, new HostSettings(configuration).HubName);
            await account.CheckAsync(cancellationToken);
            if (await store.ReadAsync<RestoreMarker>(RestoreMarker.Path, cancellationToken) is not null)
                throw new ClusterException(RestoreMarker.Message);

            var root = Path.GetFullPath(host.Root);
            var embedded = !EventHubsSettings.HasConnection(configuration, EventHubServices.ConnectionName);
            var keysAreNew = await AgreeAsync(store, root, settings.Partitions, cancellationToken);
            var (name, address) = (member.Name ?? DefaultName(root), member.Address ?? DefaultAddress(host.Url));
            var hubs = embedded && member.Roles.HasFlag(MemberRoles.Hubs)
                ? await ClaimHubsAsync(
                    store, new(EventHubsEndpoint.IdOf(root), name, Environment.MachineName, address, 0), cancellationToken)
                : null;
            return new Membership(name, member.Roles, address, account, store, settings, embedded, hubs, keysAreNew)
            {
                Labels = TaskPlacement.LabelsOf(configuration),
            };
        }
        catch (Exception e) when (e is ClusterException or StorageException or BrokerException)
        {
            throw new EmbeddedHostException(e.Message, e);
        }
    }

    // The first member's keys become the cluster's, so that an app that grows into a cluster keeps them.
    private static async Task<bool> AgreeAsync(ClusterStore store, string root, int partitions, CancellationToken cancellationToken)
    {
        var keysPath = Path.Combine(root, HostKeys.FileName);
        var (keys, areNew) = HostKeys.LoadOrCreate(keysPath);
        var own = new Manifest(partitions, keys, EventHubsKey.LoadOrCreate(root));
        var shared = await store.GetOrAddAsync(ManifestPath, own, cancellationToken);
        if (shared.Partitions != partitions)
        {
            throw new ClusterException(
                $"The cluster's task hub has {shared.Partitions} partitions, but this member's host.json has partitionCount {partitions}. "
                + $"Set it to {shared.Partitions}.");
        }

        shared = shared with { Keys = shared.Keys.WithDerivedAnalyst() };
        if (shared.Keys != own.Keys)
            AtomicFile.Write(keysPath, JsonSerializer.SerializeToUtf8Bytes(shared.Keys, HostKeys.Json));
        if (shared.EventHubsKey != own.EventHubsKey)
            AtomicFile.Write(Path.Combine(root, EventHubsKey.FileName), Encoding.ASCII.GetBytes(shared.EventHubsKey));
        return areNew && shared.Keys == own.Keys;
    }

    private static async Task<EventHubsLocation?> ClaimHubsAsync(
        ClusterStore store, EventHubsLocation own, CancellationToken cancellationToken) =>
        (await store.GetOrAddAsync(EventHubsLocation.Path, own, cancellationToken)).Id == own.Id ? own : null;

    // The same after a restart, so that the member replaces its entry in the list.
    private static string DefaultName(string root)
    {
        var machine = string.Concat(Environment.MachineName.Where(c => char.IsAsciiLetterOrDigit(c) || c == '-').Take(MaxMachineName));
        return $"{machine}-{Fingerprint.Of(root)[..4]}";
    }

    private static string DefaultAddress(Uri listen) =>
        IPAddress.TryParse(listen.IdnHost, out var address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any))
            ? Dns.GetHostName()
            : listen.IdnHost;

    private sealed record Manifest(int Partitions, HostKeys Keys, string EventHubsKey);
}
