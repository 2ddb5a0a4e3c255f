using DurableTask.AzureStorage;
using DurableTask.Core;
using DurableTask.Core.Settings;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Durable;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cluster;

/// <summary>A member's share of the task hub on Azure Storage. Microsoft's engine does all scheduling.</summary>
internal sealed class ClusterTaskHub : ITaskHub, IDisposable
{
    private static readonly TimeSpan s_drainPause = TimeSpan.FromMilliseconds(50);

    // How long cancelled activities get to return their messages to the queue.
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(4);

    private readonly ClusterTaskHubOptions _options;
    private readonly AzureStorageOrchestrationService _service;
    private readonly ClusterClient _client;
    private readonly TaskJournal _journal;
    private readonly TaskHubWorker _worker;
    private readonly MemberRunner? _runner;
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _abort = new();
    private Task _leasing = Task.CompletedTask;

    public ClusterTaskHub(
        ClusterTaskHubOptions options, IDurableFunctions functions, TaskJournal journal, ClusterDirectory directory,
        ClusterStore store, MemberSignals signals, InstanceCapacity capacity, OfferStore? offers, ILoggerFactory loggers)
    {
        (_options, _journal) = (options, journal);
        var counts = new DequeueCounts();
        _service = new AzureStorageOrchestrationService(EngineSettings(options, signals, counts, loggers));
        _client = new ClusterClient(_service, options.Local, directory);
        var slots = new MemberSlots(options.Local, journal, options.Settings.PollingInterval);
        capacity.Refused += slots.NoteRefusal;
        var shims = new FunctionShims(functions, options.Local, loggers, _abort.Token);
        var versioning = new VersioningSettings
        {
            Version = options.Local.DefaultVersion,
            MatchStrategy = options.Local.LeavesLaterVersions
                ? VersioningSettings.VersionMatchStrategy.CurrentOrOlder
                : VersioningSettings.VersionMatchStrategy.None,
        };
        var crashes = new TaskCrashes(store, directory, options.Member, options.Settings.MaxTaskCrashes);
        var logger = loggers.CreateLogger("Pipeline.Durable");
        var journaled = new JournaledService(_service, journal, slots, counts, crashes, signals, logger);
        _runner = offers is null ? null : new MemberRunner(options, offers, functions, _client, journal, slots, logger);
        _worker = new TaskHubWorker(journaled, shims, shims, versioning, loggers)
        {
            ErrorPropagationMode = ErrorPropagationMode.UseFailureDetails,
        };
    }

    public DurableTaskClient Client => _client;

    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        await EngineErrors.TranslateAsync(_service.CreateIfNotExistsAsync(), cancellationToken);
        if (!_options.RunsTasks)
            return;
        _options.Local.ReserveThreads();
        await _worker.StartAsync();
        _leasing = _runner?.RunAsync(_stopping.Token, _abort.Token) ?? Task.CompletedTask;
    }

    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        // The engine stops fetching at once and hands its partitions over, but waits only a few seconds for activities.
        var stopped = _worker.StopAsync();
        await _stopping.CancelAsync();
        await _leasing.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!await DrainAsync(cancellationToken))
        {
            await _abort.CancelAsync();
            using var grace = new CancellationTokenSource(s_grace);
            await DrainAsync(grace.Token);
        }

        await stopped;
    }

    public Task<IReadOnlyList<HistoryEntry>?> GetHistoryAsync(string instanceId, CancellationToken cancellationToken) =>
        _client.GetHistoryAsync(instanceId, cancellationToken);

    public Task TerminateAsync(string instanceId, string? output, CancellationToken cancellationToken = default) =>
        _client.TerminateAsync(instanceId, output, cancellationToken);

    public void Dispose()
    {
        _worker.Dispose();
        _service.Dispose();
        _stopping.Cancel();
        if (!_journal.IsIdle || !_leasing.IsCompleted)
            return;
        _stopping.Dispose();
        _abort.Dispose();
    }

    private async Task<bool> DrainAsync(CancellationToken cancellationToken)
    {
        while (!_journal.IsIdle && !cancellationToken.IsCancellationRequested)
            await Task.Delay(s_drainPause, CancellationToken.None);
        return _journal.IsIdle;
    }

    private static AzureStorageOrchestrationServiceSettings EngineSettings(
        ClusterTaskHubOptions options, MemberSignals signals, DequeueCounts counts, ILoggerFactory loggers) => new()
        {
            StorageAccountClientProvider = QueueClients.With(
                options.Account.CreateClients(), new QueueSignals(signals, options.Settings.PollingInterval), counts,
                new MessageUpdates(options.Settings.FailoverTimeout, loggers.CreateLogger("Pipeline.Durable"))),
            TaskHubName = options.Local.Name,
            // Unique per process: two that share an id would both process its partitions.
            WorkerId = $"{options.Member}-{Guid.NewGuid().ToString("n")[..8]}",
            PartitionCount = options.Settings.Partitions,
            MaxConcurrentTaskActivityWorkItems = options.Local.MaxConcurrentActivities,
            MaxQueuePollingInterval = options.Settings.PollingInterval,
            ControlQueueVisibilityTimeout = options.Settings.FailoverTimeout,
            WorkItemQueueVisibilityTimeout = options.Settings.FailoverTimeout,
            // A free partition is claimed within one interval, so that it moves within the timeout too.
            LeaseInterval = options.Settings.FailoverTimeout - ClusterSettings.RenewInterval,
            LeaseAcquireInterval = ClusterSettings.RenewInterval,
            PartitionTableOperationTimeout = ClusterSettings.RenewInterval,
            UseTablePartitionManagement = true,
            // The app lease elects one of several Function Apps. Members are all one app.
            UseAppLease = false,
            ThrowExceptionOnInvalidDedupeStatus = true,
            LoggerFactory = loggers,
        };
}

/// <summary>How a member uses the task hub.</summary>
/// <param name="Account">The storage account.</param>
/// <param name="Settings">Intervals and partitions.</param>
/// <param name="Local">The hub's name, versions and activity slots, as for one machine.</param>
/// <param name="Member">The member's name.</param>
/// <param name="RunsTasks">False for a member that is only a client.</param>
/// <param name="Labels">The labels that jobs can require.</param>
internal sealed record ClusterTaskHubOptions(
    ClusterAccount Account, ClusterSettings Settings, TaskHubOptions Local, string Member, bool RunsTasks, IReadOnlyList<string> Labels);
