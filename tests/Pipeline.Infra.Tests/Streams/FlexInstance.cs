using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Billing;

/// <summary>One instance of a scale group, with one core. Its active intervals are billed as the Functions host meters them.</summary>
internal sealed class FlexInstance : IAsyncDisposable
{
    // A line of the app's log with its properties.
    private const int LineBytes = 1_000;

    private readonly FlexApp _app;
    private readonly ServiceProvider _services;
    private readonly Lock _metering = new();
    private int _open;
    private TimeSpan _activeSince;
    private TimeSpan _billedUntil;
    private TimeSpan _coreFreeAt;

    public FlexInstance(FlexApp app, string group)
    {
        (_app, Group, IdleSince) = (app, group, app.Clock.Elapsed);
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(app.Settings).Build();
        var hubs = new RemoteHubs(app, this);
        _services = new ServiceCollection()
            .AddSingleton<IConfiguration>(configuration)
            .AddSingleton<TimeProvider>(app.Clock)
            .AddSingleton<IObjectStore>(new RemoteStore(app, this))
            .AddLogging(logging => logging.AddProvider(new BilledLog(this)))
            .AddPipelineStorage(configuration)
            .AddStreams(configuration)
            .AddSingleton(Topology.Distributed)
            .AddSingleton<IPartitionLog>(provider => new SourceLogs(hubs, provider.GetRequiredService<HubSlots>(), hubs, null)
            {
                Views = new ViewLogs(provider.GetRequiredService<ViewTables>()),
            })
            .AddSingleton<ILogFollower>(hubs)
            .AddSingleton<IKafkaLog>(hubs)
            .AddSingleton<IShuffleChannel>(hubs)
            .AddSingleton<IEventHubSender>(app.Hubs)
            .BuildServiceProvider();
    }

    public string Group { get; }

    /// <summary>For HTTP requests, as many as the template allows an instance of 2 GB.</summary>
    public SemaphoreSlim Places { get; } = new(8);

    public IServiceProvider Services => _services;

    public StreamRuntime Runtime => _services.GetRequiredService<StreamRuntime>();

    /// <summary>When its last invocation ended; null while it has one.</summary>
    public TimeSpan? IdleSince { get; private set; }

    public bool IsDead => Death.IsCancellationRequested;

    private CancellationTokenSource Death { get; } = new();

    /// <summary>Ends the instance without another request.</summary>
    public void Kill() => _ = Death.CancelAsync();

    public async Task InvokeAsync(string function, Func<FlexInstance, CancellationToken, Task> run)
    {
        _app.Meter.Add(Item.Executions, function);
        _app.Meter.Add(Item.LogBytes, function, FlexApp.HostLogBytes(function));
        lock (_metering)
        {
            if (_open++ == 0) (_activeSince, IdleSince) = (_app.Clock.Elapsed, null);
        }

        try
        {
            await ComputeAsync(Durations.Invocation);
            await run(this, Death.Token).WaitAsync(Death.Token);
        }
        finally
        {
            lock (_metering)
            {
                if (_open == 1) Bill();
                if (--_open == 0) IdleSince = _app.Clock.Elapsed;
            }
        }
    }

    /// <summary>Bills the open interval: at least a second, in steps of 100 ms, and no moment twice.</summary>
    public void Bill()
    {
        lock (_metering)
        {
            var from = _activeSince > _billedUntil ? _activeSince : _billedUntil;
            if (_open == 0 || _app.Clock.Elapsed <= from) return;
            var seconds = Math.Max(1, Math.Ceiling((_app.Clock.Elapsed - from).TotalMilliseconds / 100) / 10);
            _billedUntil = from + TimeSpan.FromSeconds(seconds);
            _app.Meter.Add(Item.Seconds, Group, seconds);
        }
    }

    /// <summary>Takes the core for some time, after the work that is waiting for the core.</summary>
    public Task ComputeAsync(TimeSpan time)
    {
        lock (_metering)
        {
            var now = _app.Clock.Elapsed;
            _coreFreeAt = (_coreFreeAt > now ? _coreFreeAt : now) + time;
            return _app.Clock.DelayAsync(_coreFreeAt - now);
        }
    }

    /// <summary>Waits for the response to a request.</summary>
    public async Task RequestAsync(string what, TimeSpan latency)
    {
        if (IsDead) throw new IOException("The instance is dead.");
        if (IdleSince is not null) _app.Meter.Outside.Enqueue($"{_app.Clock.Elapsed} {Group}: {what}");
        await _app.Clock.DelayAsync(latency);
        if (IsDead) throw new IOException("The instance is dead.");
    }

    public ValueTask DisposeAsync() => _services.DisposeAsync();

    private sealed class BilledLog(FlexInstance instance) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information && !instance.IsDead;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel)) return;
            instance._app.Meter.Add(Item.LogBytes, instance.Group, LineBytes);
            if (logLevel >= LogLevel.Warning)
                instance._app.Warnings.Enqueue($"{instance.Group}: {formatter(state, exception)} {exception}");
        }

        public void Dispose()
        {
        }
    }
}

/// <summary>
/// How long things take. The times on the core add up to the 1.2 seconds that the benchmark <c>live</c> measures for a cycle of one view
/// at 100 events a second.
/// </summary>
internal static class Durations
{
    public static TimeSpan Request { get; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Attaching a receiver to a hub's partition, until its first events.</summary>
    public static TimeSpan Receiver { get; } = TimeSpan.FromMilliseconds(100);

    /// <summary>From an event to the start of a new instance's first invocation. Azure does not bill that time.</summary>
    public static TimeSpan ColdStart { get; } = TimeSpan.FromSeconds(3);

    /// <summary>After so long without an invocation, Azure may remove an instance. Here it always does.</summary>
    public static TimeSpan ScaleIn { get; } = TimeSpan.FromSeconds(30);

    public static TimeSpan Invocation { get; } = TimeSpan.FromMilliseconds(5);

    public static TimeSpan Event { get; } = TimeSpan.FromMilliseconds(0.25);

    /// <summary>Compiling a stream, which each instance does once.</summary>
    public static TimeSpan Compilation { get; } = TimeSpan.FromMilliseconds(300);

    /// <summary>The query's step before a checkpoint.</summary>
    public static TimeSpan Checkpoint { get; } = TimeSpan.FromMilliseconds(120);

    /// <summary>Making a data file of a table.</summary>
    public static TimeSpan DataFile { get; } = TimeSpan.FromMilliseconds(400);

    /// <summary>Reading a data file of a table.</summary>
    public static TimeSpan Scan { get; } = TimeSpan.FromMilliseconds(20);
}
