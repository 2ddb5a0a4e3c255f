using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.EventHubs;
using Pipeline.Embedded.EventHubs.Trigger;
using Pipeline.Embedded.Hosting;
using Pipeline.Storage;

namespace Pipeline.Embedded.Triggers;

/// <summary>The listeners of all functions that neither HTTP nor the task hub sets off.</summary>
internal sealed class TriggerListeners : IDisposable
{
    private readonly List<ITriggerListener> _listeners = [];
    private readonly FunctionCatalog _catalog;
    private readonly IServiceProvider _services;
    private readonly ILoggerFactory _loggers;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _abort;
    private readonly TriggerRunner _runner;

    /// <param name="catalog">The functions.</param>
    /// <param name="invoker">Runs them.</param>
    /// <param name="services">The app's services.</param>
    /// <param name="abort">Any of these cancels running functions.</param>
    public TriggerListeners(
        FunctionCatalog catalog, FunctionInvoker invoker, IServiceProvider services, params ReadOnlySpan<CancellationToken> abort)
    {
        (_catalog, _services) = (catalog, services);
        _loggers = services.GetRequiredService<ILoggerFactory>();
        _time = services.GetRequiredService<TimeProvider>();
        _abort = CancellationTokenSource.CreateLinkedTokenSource(abort);
        _runner = new TriggerRunner(invoker, _time, _loggers.CreateLogger<TriggerRunner>(), _abort.Token);
    }

    /// <summary>Starts the triggers that only one process of an app may run.</summary>
    /// <exception cref="EmbeddedHostException">A function needs an object store that the app does not have.</exception>
    public async Task StartTimersAndBlobsAsync(ITriggerState state, CancellationToken cancellationToken)
    {
        foreach (var function in Functions(TriggerKind.Blob))
        {
            var logger = _loggers.CreateLogger<BlobListener>();
            await StartAsync(new BlobListener(function, _runner, state, Store(function), _time, logger), cancellationToken);
        }

        foreach (var function in Functions(TriggerKind.Timer))
            await StartAsync(new TimerListener(function, _runner, state, _time, _loggers.CreateLogger<TimerListener>()), cancellationToken);
    }

    /// <summary>Starts the event hub triggers, which share partitions with those of other processes.</summary>
    /// <param name="eventHubs">The host's own event hubs, if it has any.</param>
    /// <param name="cancellationToken">Abandons it.</param>
    /// <exception cref="EmbeddedHostException">A function needs an object store or a hub that the app does not have.</exception>
    public async Task StartEventHubsAsync(EventHubsEndpoint? eventHubs, CancellationToken cancellationToken)
    {
        var sources = new EventHubSources(_services.GetRequiredService<IConfiguration>(), eventHubs);
        // Nobody else has the endpoint's name while it runs; so what it owned when it was killed is its own again at once.
        var host = eventHubs?.Id ?? $"{Environment.MachineName}-{Guid.NewGuid():n}";
        var logger = _loggers.CreateLogger<EventHubListener>();
        foreach (var function in Functions(TriggerKind.EventHub))
        {
            var listener = new EventHubListener(function, _runner, sources.Find(function), Store(function), host, _time, logger);
            await StartAsync(listener, cancellationToken);
        }
    }

    /// <summary>Takes nothing new, and waits for what runs.</summary>
    public Task StopAsync() => Task.WhenAll(_listeners.Select(listener => listener.StopAsync()));

    public void Dispose()
    {
        foreach (var listener in _listeners) listener.Dispose();
        _abort.Dispose();
    }

    private IEnumerable<HostedFunction> Functions(TriggerKind kind) => _catalog.Enabled.Where(function => function.Trigger.Kind == kind);

    private Task StartAsync(ITriggerListener listener, CancellationToken cancellationToken)
    {
        _listeners.Add(listener);
        return listener.StartAsync(cancellationToken);
    }

    private IObjectStore Store(HostedFunction function) => _services.GetService<IObjectStore>()?.Innermost() ?? throw FunctionCatalog.Fault(
        function.EntryPoint, "it has a trigger that needs an object store, but the app registers no IObjectStore. Call AddPipelineStorage.");
}
