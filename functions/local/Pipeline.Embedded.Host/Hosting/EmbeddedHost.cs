using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Data.Sqlite;
using Microsoft.DurableTask.Worker;
using Microsoft.DurableTask.Worker.Shims;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Cluster;
using Pipeline.Embedded.Durable;
using Pipeline.Embedded.EventHubs;
using Pipeline.Embedded.EventHubs.Log;
using Pipeline.Embedded.EventHubs.Output;
using Pipeline.Embedded.Http;
using Pipeline.Embedded.Http.Durable;
using Pipeline.Embedded.Native;
using Pipeline.Embedded.Triggers;
using Pipeline.Embedded.Worker;
using Pipeline.Jobs;
using Pipeline.Jobs.Exchange;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Training;

namespace Pipeline.Embedded.Hosting;

/// <summary>
/// Runs a Function App in this process: its HTTP functions on Kestrel, its orchestrations on a task hub of its own or of a
/// cluster, and its triggers.
/// </summary>
public sealed class EmbeddedHost : IAsyncDisposable
{
    // What still runs when it has been cancelled gets this long to notice.
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(5);

    private readonly EmbeddedHostOptions _options;
    private readonly HostSettings _settings;
    private readonly FunctionCatalog _catalog;
    private readonly HostKeys _keys;
    private readonly bool _keysAreNew;
    private readonly WebApplication _app;
    private readonly ILoggerFactory _loggers;
    private readonly FunctionInvoker _invoker;
    private readonly ITaskHub _hub;
    private readonly JobScheduling _scheduling;
    private readonly MemberRuntime? _member;
    private readonly WorkerApp? _worker;
    private readonly EventHubSenders _senders;
    private readonly CancellationTokenSource _abort = new();
    private readonly Lock _stopLock = new();
    private TriggerListeners? _triggers;
    private TriggerState? _triggerState;
    private readonly LocalHubNamespace _namespace = new();
    private EventHubsEndpoint? _eventHubs;
    private Uri? _tlsAddress;
    private bool _hubRuns;
    private Task? _stopping;

    private EmbeddedHost(EmbeddedHostOptions options, Membership? membership)
    {
        _options = options;
        BaseAddress = options.Url;
        var builder = WebServer.CreateBuilder(options.Url, options.ShutdownTimeout, options.Certificate);
        HostConfiguration.Fill(builder.Configuration, options);
        _settings = new HostSettings(builder.Configuration);
        HostLogging.Add(builder.Logging, options, _settings);
        builder.Services.AddSingleton(options.TimeProvider).AddSingleton(new DiskReserve(options.Root));
        _scheduling = new JobScheduling(() => _hub as TaskHub);
        var capacity = new InstanceCapacity(Resources.OfMachine, HubOptions().MaxConcurrentActivities);
        builder.Services.AddSingleton<ITaskQueue>(_scheduling).AddSingleton(capacity);
        var isAlone = membership is null && options.JoinTaskHub is null;
        builder.Services.AddSingleton(isAlone ? Topology.SingleProcess : Topology.Distributed);
        if (!isAlone && options.Worker is null) AddDirectTransport(builder.Services);
        if (membership is not null)
            builder.Services.AddSingleton<IClusterDirectory>(membership.Directory).AddSingleton<IQueueProbe>(membership.Account)
                .AddSingleton<IEndSignals>(membership.Signals);
        else builder.Services.AddSingleton<IHubNamespace>(_namespace);
        builder.Services.AddSingleton<IConfiguration>(builder.Configuration);
        builder.Services.AddSingleton<ILocalHubs>(new LocalHubs(() => _eventHubs, builder.Configuration));
        if (membership is null) builder.Services.AddSingleton<IErasureStep>(services =>
            ActivatorUtilities.CreateInstance<LocalStateEraser>(services, HubOptions().Path, Path.Combine(Root, TriggerState.FileName)));
        // The official worker's code runs entities with it.
        builder.Services.AddSingleton(services => new DurableTaskShimFactory(
            new DurableTaskWorkerOptions { DataConverter = PayloadCodec.Converter }, services.GetRequiredService<ILoggerFactory>()));
        var app = new FunctionsWorkerBuilder(builder.Services);
        (options.Worker is null ? options.Configure : WorkerApp.Configure)(app, builder.Configuration);

        _senders = new EventHubSenders(builder.Configuration);
        _catalog = FunctionCatalog.Load(Types(options), new TriggerBindings(_settings), new OutputBindings(_settings, _senders), () => Urls().Client);
        (_keys, _keysAreNew) = HostKeys.LoadOrCreate(KeysPath);
        OwnerOnly.Restrict(KeysPath);
        OwnerOnly.Restrict(Path.Combine(Root, EventHubsKey.FileName));
        SecretObjects.Restrict(builder.Configuration[ObjectStoreFactory.StoreRootKey] ?? HostConfiguration.StoreOf(options));
        _keysAreNew |= membership?.KeysAreNew == true;
        SignIn = new SignIn(_keys);
        RoleKeys.Add(builder.Configuration, Role.Submitter, _keys.Submitter);
        RoleKeys.Add(builder.Configuration, Role.Analyst, _keys.Analyst);
        RoleKeys.Add(builder.Configuration, Role.Reader, _keys.Reader);
        // An app that asks nobody else must know this one, too.
        if (AccessSettings.Read(builder.Configuration) is { AppSignsIn: true, DefaultRole: { } role }) RoleKeys.Add(builder.Configuration, role, _keys.Function);
        _app = builder.Build();
        Services.GetRequiredService<SecretScrubber>()
            .Know(_keys.Master, _keys.Function, _keys.Submitter, _keys.Analyst, _keys.Reader, _keys.Durable);
        _loggers = Services.GetRequiredService<ILoggerFactory>();
        TorchLibrary.Source ??= NativePackage.Of(NativeRelease.Torch, _loggers.CreateLogger<NativePackage>());
        OnnxRuntimeLibrary.Source ??= NativePackage.Of(NativeRelease.OnnxRuntime, _loggers.CreateLogger<NativePackage>());
        if (options.Worker is not null) _worker = new WorkerApp(options.Worker, Services, _settings.HubName, () => _hub!.Client, Urls);
        _invoker = new FunctionInvoker(Services.GetRequiredService<IServiceScopeFactory>(), _loggers, app.Middleware, _worker is null ? null : _worker.RunAsync);
        var durable = _worker?.Durable(_catalog) ?? new DurableFunctions(_catalog, _invoker);
        if (membership is not null)
            _member = new MemberRuntime(membership, HubOptions(), durable, capacity, Services.GetService<OfferStore>(), _loggers);
        _hub = _member?.Hub ?? options.JoinTaskHub?.Invoke(HubOptions(), durable) ?? new TaskHub(HubOptions(), durable, _loggers);
    }

    /// <summary>The address of the app, with the port that was taken.</summary>
    public Uri BaseAddress { get; private set; }

    /// <summary>The app's services.</summary>
    public IServiceProvider Services => _app.Services;

    /// <summary>The key that opens every function.</summary>
    public string MasterKey => _keys.Master;

    /// <summary>The key that opens functions of the level Function: header <c>x-functions-key</c> or query <c>code</c>.</summary>
    public string FunctionKey => _keys.Function;

    /// <summary>The key of those who start jobs: a function key with the role of a submitter.</summary>
    public string SubmitterKey => _keys.Submitter;

    /// <summary>The key of those who only look: a function key with the role of a reader.</summary>
    public string ReaderKey => _keys.Reader;

    /// <summary>The key of the Durable HTTP API.</summary>
    public string DurableKey => _keys.Durable;

    /// <summary>What Event Hubs clients connect with; null where no function uses one and the settings declare none
    /// below <c>Pipeline:EventHubs:Hubs</c>.</summary>
    public string? EventHubsConnectionString => _eventHubs?.ConnectionString ?? _member?.RelayConnectionString;

    /// <summary>What is hosted, by trigger and name.</summary>
    public IReadOnlyList<FunctionInfo> Functions =>
        [.. _catalog.All.Select(function => new FunctionInfo(function.Name, function.Trigger.Kind, Detail(function), function.EntryPoint, function.Disabled))];

    /// <summary>The address in links: the one at which others reach the app.</summary>
    internal Uri PublicAddress => _options.Proxy?.PublicUrl ?? _tlsAddress ?? BaseAddress;

    /// <summary>How a browser signs in without a key.</summary>
    internal SignIn SignIn { get; }

    /// <summary>The app's own process; null where its functions run in this one.</summary>
    internal WorkerApp? Worker => _worker;

    /// <summary>The host's own event hubs; null where it has none.</summary>
    internal EventHubsEndpoint? EventHubs => _eventHubs;

    /// <summary>The loopback port of its own event hubs or those of its cluster; null if there are none.</summary>
    internal int? EventHubsPort => _eventHubs?.Port ?? _member?.RelayPort;

    /// <summary>Its part in a cluster; null on one machine.</summary>
    internal MemberRuntime? Member => _member;

    private string Root => Path.GetFullPath(_options.Root);

    private string KeysPath => Path.Combine(Root, HostKeys.FileName);

    /// <summary>Starts a host; when the task ends, it answers.</summary>
    /// <param name="options">How; null for the defaults.</param>
    /// <param name="cancellationToken">Abandons the start.</param>
    /// <exception cref="EmbeddedHostException">It cannot start; the message says why and what to do.</exception>
    public static async Task<EmbeddedHost> StartAsync(EmbeddedHostOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new EmbeddedHostOptions();
        GitIgnore.EnsureForApp(options.Root);
        var membership = options.Member is { } member ? await Membership.JoinAsync(options, member, cancellationToken) : null;
        var host = new EmbeddedHost(options, membership);
        try
        {
            await host.RunAsync(cancellationToken);
            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Stops: nothing new is taken, and what runs may end within <see cref="EmbeddedHostOptions.ShutdownTimeout"/>. Then its
    /// cancellation token is cancelled, and an activity that was cut short runs again after the next start.
    /// </summary>
    /// <param name="cancellationToken">Ends the waiting early.</param>
    public Task StopAsync(CancellationToken cancellationToken = default)
    {
        lock (_stopLock) return _stopping ??= StopOnceAsync(cancellationToken);
    }

    /// <summary>Writes what is hosted, as a start shows it: each function with its trigger, and keys that were made now.</summary>
    /// <param name="writer">Where to.</param>
    public void WriteFunctions(TextWriter writer) => WriteFunctions(writer, showKey: true, listsFunctions: true);

    /// <summary>Writes what is hosted, with new keys only if <paramref name="showKey"/> is set.</summary>
    internal void WriteFunctions(TextWriter writer, bool showKey, bool listsFunctions)
    {
        ArgumentNullException.ThrowIfNull(writer);
        var functions = listsFunctions ? Functions : [];
        var width = functions.Select(function => function.Name.Length).DefaultIfEmpty().Max();
        foreach (var kind in functions.GroupBy(function => function.Trigger))
        {
            writer.WriteLine($"{kind.Key}:");
            foreach (var function in kind)
            {
                var disabled = function.Disabled is null ? "" : $" (disabled: {function.Disabled})";
                writer.WriteLine($"  {function.Name.PadRight(width)}  {function.Detail}{disabled}".TrimEnd());
            }
            writer.WriteLine();
        }

        if (_eventHubs is { } eventHubs)
        {
            writer.WriteLine($"Event hubs at sb://localhost:{eventHubs.Port}, for Kafka clients at localhost:{eventHubs.KafkaPort} (the key is kept in {Path.Combine(Root, EventHubsKey.FileName)}):");
            foreach (var hub in eventHubs.Hubs.Values.OrderBy(hub => hub.Name, StringComparer.OrdinalIgnoreCase))
                writer.WriteLine($"  {hub.Name}  {hub.Partitions.Count} partitions");
            writer.WriteLine();
        }

        if (!_keysAreNew || !showKey) return;
        writer.WriteLine($"Function key (stored in {KeysPath} and not shown again, along with the submitter and reader keys): {FunctionKey}");
        writer.WriteLine();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _triggers?.Dispose();
        _triggerState?.Dispose();
        await _senders.DisposeAsync();
        if (_member is not null) await _member.DisposeAsync();
        if (_eventHubs is not null) await _eventHubs.DisposeAsync();
        if (_worker is not null) await _worker.DisposeAsync();
        await _app.DisposeAsync();
        _abort.Dispose();
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        if (_worker is null) _catalog.CheckServices(Services.GetRequiredService<IServiceProviderIsService>());
        if (_member is not null && _catalog.Enabled.FirstOrDefault(function => function.Trigger.Kind == TriggerKind.Entity) is { } entity)
            throw FunctionCatalog.Fault(entity.EntryPoint, "a cluster does not run entities. Disable it, or serve without --cluster.");
        await StoreOpening.RunAsync(Services, cancellationToken);
        var functions = new FunctionEndpoints(_invoker, _keys, Services.GetService<KnownKeys>(), AccessSettings.Read(_app.Configuration).AppSignsIn, _loggers);
        // From what others depend on to what depends on others: a request or a blob may start an orchestration at once.
        var eventHubs = Task.Run(() => StartEventHubsAsync(cancellationToken), cancellationToken);
        // A member receives activities at once, and they may send events.
        if (_member is not null) await eventHubs;
        await Task.WhenAll(StartHubAsync(cancellationToken), eventHubs);
        if (_worker is not null) await _worker.StartAsync(_catalog, cancellationToken);

        var instances = new DurableInstances(_hub, Urls, _options.TimeProvider);
        var durable = new DurableEndpoints(instances, new DurableEntities(_hub), _keys, _loggers.CreateLogger<DurableEndpoints>());
        // An app with services of its own may have no store, and then exchanges no messages.
        var direct = Services.GetService<IObjectStore>() is null ? null : Services.GetService<DirectTransport>();
        _options.Proxy?.Use(_app);
        _app.UseFunctionRoutes(routes =>
        {
            functions.Map(routes, _catalog.Enabled);
            durable.Map(routes);
            SignIn.Map(routes);
            direct?.Map(routes);
            _member?.MapSignals(routes, MasterKey, _options.Certificate);
        });
        var hidden = Task.Run(() => functions.WarnOfHidden(_catalog.Enabled, Services.GetRequiredService<ParameterPolicyFactory>()), cancellationToken);
        (BaseAddress, _tlsAddress) = await WebServer.StartAsync(_app, _options.Url, cancellationToken);
        direct?.Advertise(_member?.Advertised(_tlsAddress ?? BaseAddress) ?? BaseAddress);
        await StartTriggersAsync(cancellationToken);
        await hidden;
    }

    private void AddDirectTransport(IServiceCollection services) => services
        .AddSingleton(app => new DirectTransport(
            app.GetRequiredService<IObjectStore>(), _options.TimeProvider, MasterKey, _options.Certificate))
        .AddSingleton<IExchangeTransport>(app => app.GetRequiredService<DirectTransport>());

    private async Task StartTriggersAsync(CancellationToken cancellationToken)
    {
        var abort = _abort.Token;
        _triggers = new TriggerListeners(_catalog, _invoker, Services, abort);
        if (_member is not null)
        {
            _member.WatchHubs(Root, token => StartEndpointAsync(_catalog.EventHubs, token));
            await _member.StartAsync(
                _tlsAddress ?? BaseAddress, _eventHubs, lost => new(_catalog, _invoker, Services, abort, lost), cancellationToken);
        }
        else if (_catalog.Enabled.Any(function => function.Trigger.Kind is TriggerKind.Blob or TriggerKind.Timer))
        {
            _triggerState = new TriggerState(Path.Combine(Root, TriggerState.FileName));
            await _triggers.StartTimersAndBlobsAsync(_triggerState, cancellationToken);
        }

        if (_member?.Has(MemberRoles.Streams) != false) await _triggers.StartEventHubsAsync(_eventHubs, cancellationToken);
    }

    private async Task StartHubAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _hub.StartAsync(cancellationToken);
            _hubRuns = true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SqliteException or InvalidDataException)
        {
            throw new EmbeddedHostException($"Cannot open the task hub in {Root}: {e.Message}", e);
        }
    }

    private async Task StartEventHubsAsync(CancellationToken cancellationToken)
    {
        var configuration = Services.GetRequiredService<IConfiguration>();
        if (_member is { NeedsRelay: true })
        {
            configuration[EventHubServices.ConnectionName] = _member.StartRelay(EventHubsKey.LoadOrCreate(Root));
            return;
        }

        var usesOwn = !EventHubsSettings.HasConnection(configuration, EventHubServices.ConnectionName);
        _eventHubs = await StartEndpointAsync(usesOwn ? _catalog.EventHubs : [], cancellationToken);
        if (_eventHubs is null || !usesOwn) return;
        configuration[EventHubServices.ConnectionName] = _eventHubs.ConnectionString;
        _namespace.Store = _eventHubs.Store;
    }

    private async Task<EventHubsEndpoint?> StartEndpointAsync(IEnumerable<HubDeclaration> used, CancellationToken cancellationToken)
    {
        if (EventHubsSettings.Read(Services.GetRequiredService<IConfiguration>(), used) is not { } declared) return null;
        try
        {
            return await EventHubsEndpoint.StartAsync(
                declared with
                {
                    Root = Root,
                    Address = _member is not null && IPAddress.TryParse(_options.Url.IdnHost, out var address) ? address : null,
                    PreferredPort = _options.EventHubsPort,
                    PreferredKafkaPort = _options.KafkaPort,
                    TimeProvider = _options.TimeProvider,
                    Logger = _loggers.CreateLogger<EventHubsEndpoint>(),
                },
                cancellationToken);
        }
        catch (BrokerException e)
        {
            throw new EmbeddedHostException(e.Message, e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or LogDamagedException)
        {
            throw new EmbeddedHostException($"Cannot open the event hubs in {Root}: {e.Message}", e);
        }
    }

    private async Task StopOnceAsync(CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(_options.ShutdownTimeout);
        using var abort = timeout.Token.Register(_abort.Cancel);
        var stopping = StopPartsAsync(timeout.Token);
        if (await Task.WhenAny(stopping, GraceAsync(timeout.Token)) == stopping) await stopping;
        else _loggers.CreateLogger<EmbeddedHost>().LogWarning("Some functions ignore their cancellation token and are still running; not waiting");
        await timeout.CancelAsync();
    }

    private async Task StopPartsAsync(CancellationToken timeout)
    {
        var triggers = _triggers?.StopAsync() ?? Task.CompletedTask;
        if (_member is not null)
        {
            // Other members run the orchestrations that requests wait for, so this one stops taking tasks at once.
            await Task.WhenAll(triggers, _member.StopAsync(), _app.StopAsync(timeout), _hub.StopAsync(timeout));
            return;
        }

        try
        {
            // Requests may wait for orchestrations, so that the task hub outlives them.
            await Task.WhenAll(triggers, _app.StopAsync(timeout));
        }
        finally
        {
            if (_hubRuns) await _hub.StopAsync(timeout);
        }
    }

    private static async Task GraceAsync(CancellationToken timeout)
    {
        await Task.Delay(Timeout.InfiniteTimeSpan, timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(s_grace, CancellationToken.None);
    }

    private DurableUrls Urls() => new(_hub.Client, PublicAddress, _settings.HubName, _keys.Durable);

    private TaskHubOptions HubOptions()
    {
        var hub = new TaskHubOptions
        {
            Path = Path.Combine(Root, HostSettings.TaskHubFile(_settings.HubName)),
            Name = _settings.HubName,
            DefaultVersion = _settings.DefaultVersion,
            LeavesLaterVersions = _settings.LeavesLaterVersions,
            VerifyReplay = _options.VerifyReplay,
            Classifier = _scheduling,
            StartsPrograms = _options.StartsPrograms,
            TimeProvider = _options.TimeProvider,
        };
        var slots = _settings.MaxConcurrentActivities
            ?? (_options.Member is null ? hub.MaxConcurrentActivities : MemberRuntime.DefaultSlots);
        return hub with { MaxConcurrentActivities = slots };
    }

    // The app's assembly stands for all of its modules.
    private static IEnumerable<Type> Types(EmbeddedHostOptions options)
    {
        var types = options.FunctionTypes ?? [.. options.FunctionAssemblies.Distinct().SelectMany(assembly => assembly.GetTypes())];
        return types.Contains(typeof(PipelineApp)) ? types.Union(PipelineModules.Types) : types;
    }

    private string Detail(HostedFunction function) => function.Trigger is HttpTriggerBinding http
        ? $"[{http.MethodList}] {PublicAddress}{http.Template}"
        : function.Trigger.Detail;
}
