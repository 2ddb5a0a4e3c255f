using System.Reflection;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Durable;
using Pipeline.Embedded.EventHubs;
using Pipeline.Embedded.Http;
using Pipeline.Embedded.Triggers;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cluster;

/// <summary>What a host runs because it is a member: the shared task hub, the election for timers, the relay, and its heartbeat.</summary>
internal sealed class MemberRuntime : IAsyncDisposable
{
    private const string TimersLease = "leases/timers";

    private static readonly string s_version =
        typeof(MemberRuntime).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    private readonly Membership _membership;
    private readonly ClusterTaskHub _hub;
    private readonly TaskJournal _journal;
    private readonly ILogger _logger;
    private readonly int _slots;
    private readonly DateTimeOffset _startedAt = TimeProvider.System.GetUtcNow();
    private readonly CancellationTokenSource _stopping = new();
    private EventHubsRelay? _relay;
    private Heartbeat? _heartbeat;
    private HubsTakeover? _hubs;
    private SignalMesh? _mesh;
    private Task _signalling = Task.CompletedTask;
    private Task _election = Task.CompletedTask;
    private Task _watch = Task.CompletedTask;
    private volatile bool _runsTimers;

    public MemberRuntime(
        Membership membership, TaskHubOptions options, IDurableFunctions functions, InstanceCapacity capacity, OfferStore? offers,
        ILoggerFactory loggers)
    {
        _membership = membership;
        _logger = loggers.CreateLogger("Pipeline.Cluster");
        _journal = new TaskJournal(membership.Name, TimeProvider.System);
        _slots = Has(MemberRoles.Tasks) ? options.MaxConcurrentActivities : 0;
        var hub = new ClusterTaskHubOptions(
            membership.Account, membership.Settings, options, membership.Name, Has(MemberRoles.Tasks), membership.Labels);
        _hub = new ClusterTaskHub(
            hub, functions, _journal, membership.Directory, membership.Store, membership.Signals, capacity, offers, loggers);
    }

    /// <summary>One slot per core, so that a member takes no tasks that an idle one could run.</summary>
    public static int DefaultSlots => Math.Max(2, Environment.ProcessorCount);

    public string Name => _membership.Name;

    public MemberRoles Roles => _membership.Roles;

    public ITaskHub Hub => _hub;

    /// <summary>Whether another member hosts the embedded event hubs.</summary>
    public bool NeedsRelay => _membership is { HasEmbeddedHubs: true, HostedHubs: null };

    public int? RelayPort => _relay?.Port;

    public string? RelayConnectionString { get; private set; }

    /// <inheritdoc cref="HubsTakeover.Superseded"/>
    public Task<string>? Superseded => _hubs?.Superseded;

    public bool Has(MemberRoles role) => Roles.HasFlag(role);

    /// <summary>One of its addresses, as the other members call it.</summary>
    public Uri Advertised(Uri url) => new UriBuilder(url) { Host = _membership.Address }.Uri;

    /// <summary>Starts to forward a loopback port to the event hubs, and returns its connection string.</summary>
    public string StartRelay(string key)
    {
        _relay = new EventHubsRelay(_membership.Store, _logger);
        return RelayConnectionString = EventHubsKey.ConnectionString(_relay.Port, key);
    }

    /// <summary>Lets this member follow a move of the event hubs, if it may host them.</summary>
    /// <param name="root">Its folder.</param>
    /// <param name="start">Starts hubs there.</param>
    public void WatchHubs(string root, Func<CancellationToken, Task<EventHubsEndpoint?>> start)
    {
        if (!_membership.HasEmbeddedHubs || !Has(MemberRoles.Hubs)) return;
        _hubs = new HubsTakeover(_membership, root, start, _logger);
        _watch = _hubs.RunAsync(_stopping.Token);
    }

    /// <summary>Lets the other members exchange signals with this one, unless the settings turn that off.</summary>
    public void MapSignals(IEndpointRouteBuilder routes, string masterKey, ServerCertificate? certificate)
    {
        if (!_membership.Settings.Signals) return;
        _mesh = new SignalMesh(_membership, new PeerEndpoint(SignalMesh.Route, masterKey, certificate), _logger);
        _mesh.Map(routes, _stopping.Token);
    }

    /// <summary>Starts the heartbeat and the election, and tells the others where this member's event hubs are.</summary>
    /// <param name="url">The address of its API.</param>
    /// <param name="hubs">Its event hubs, if it has any.</param>
    /// <param name="createListeners">Makes listeners whose functions are cancelled by a token.</param>
    /// <param name="cancellationToken">Abandons the start.</param>
    public async Task StartAsync(
        Uri url, EventHubsEndpoint? hubs, Func<CancellationToken, TriggerListeners> createListeners, CancellationToken cancellationToken)
    {
        var (store, timeout) = (_membership.Store, _membership.Settings.FailoverTimeout);
        if (_membership.HostedHubs is { } location && hubs is not null)
            await store.WriteAsync(EventHubsLocation.Path, location with { Port = hubs.Port }, cancellationToken);
        if (Has(MemberRoles.Timers))
        {
            await store.GetOrAddAsync<object>(TimersLease, new(), cancellationToken);
            var election = new LeaderElection(store.Container.GetBlobClient(TimersLease), timeout, ClusterSettings.RenewInterval, _logger);
            _election = election.RunAsync(lost => RunTimersAsync(createListeners, lost), _stopping.Token);
        }

        _heartbeat = new Heartbeat(_membership.Directory, _journal, () => Describe(Advertised(url)), timeout, _logger);
        await _heartbeat.StartAsync(cancellationToken);
        _signalling = _mesh?.RunAsync(Advertised(url), _stopping.Token) ?? Task.CompletedTask;
    }

    /// <summary>Reports that the member is draining, and hands timers and blob triggers over when their functions have ended.</summary>
    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_election, _watch, _signalling);
    }

    public async ValueTask DisposeAsync()
    {
        if (_heartbeat is not null) await _heartbeat.DisposeAsync();
        if (_relay is not null) await _relay.DisposeAsync();
        if (_hubs is not null) await _hubs.DisposeAsync();
        _hub.Dispose();
        if (_election.IsCompleted && _watch.IsCompleted && _signalling.IsCompleted) _stopping.Dispose();
    }

    private async Task RunTimersAsync(Func<CancellationToken, TriggerListeners> createListeners, CancellationToken lost)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(lost, _stopping.Token);
        using var listeners = createListeners(lost);
        try
        {
            await listeners.StartTimersAndBlobsAsync(new SharedTriggerState(_membership.Store), ended.Token);
            _runsTimers = true;
            await Task.Delay(Timeout.InfiniteTimeSpan, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            await listeners.StopAsync();
            _runsTimers = false;
        }
    }

    private ClusterMember Describe(Uri url)
    {
        var leases = (_runsTimers ? MemberRoles.Timers : default) | (_hubs?.IsHost == true ? MemberRoles.Hubs : default);
        return new ClusterMember(
            Name,
            _stopping.IsCancellationRequested ? MemberStatus.Draining : MemberStatus.Up,
            Roles.Names(),
            [.. leases.Names().Except([MemberRoles.Api.Name()])],
            s_version,
            url.ToString(),
            _slots,
            _startedAt,
            TimeProvider.System.GetUtcNow(),
            _journal.Running)
        {
            Labels = _membership.Labels.Count > 0 ? _membership.Labels : null,
            Cpus = Resources.OfMachine.Cpus,
            Memory = InstanceMemory.Shared.ProcessBytes,
        };
    }
}
