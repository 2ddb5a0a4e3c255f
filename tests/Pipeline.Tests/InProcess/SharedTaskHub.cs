using System.Collections.Immutable;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Embedded.Durable;

namespace Pipeline.Tests.InProcess;

/// <summary>
/// The task hub of a <see cref="TestCluster"/>, which outlives its hosts. Each activity runs on a random host, and is delivered to another
/// if that is killed.
/// </summary>
internal sealed class SharedTaskHub(string folder, int seed, FlexProfile? flex) : ITaskHub, IDurableFunctions, IAsyncDisposable
{
    private readonly Random _random = new(seed);
    private ImmutableList<Worker> _workers = [];
    private TaskHub _hub = null!;
    private Task? _started;
    private int _redeliveries;

    public DurableTaskClient Client => _hub.Client;

    public int Redeliveries => _redeliveries;

    public IReadOnlyCollection<string> OrchestratorNames => Any.OrchestratorNames;

    // Orchestrators use only their context, so it does not matter whose code runs them.
    private IDurableFunctions Any => _workers[0].Functions;

    public ITaskHub Join(TaskHubOptions options, IDurableFunctions functions, HostRoles roles, CancellationToken killed)
    {
        _workers = _workers.Add(new Worker(functions, roles, killed));
        _hub ??= new TaskHub(options with { Path = Path.Combine(folder, "hub.db") }, this, NullLoggerFactory.Instance);
        return this;
    }

    public Task StartAsync(CancellationToken cancellationToken = default) => _started ??= _hub.StartAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;

    public Task<IReadOnlyList<HistoryEntry>?> GetHistoryAsync(string instanceId, CancellationToken cancellationToken) =>
        Task.FromResult(_hub.GetHistory(instanceId));

    public Task TerminateAsync(string instanceId, string? output, CancellationToken cancellationToken = default) =>
        _hub.TerminateAsync(instanceId, output, cancellationToken);

    public bool HasOrchestrator(string name) => Any.HasOrchestrator(name);

    public bool HasActivity(string name) => Any.HasActivity(name);

    public bool HasEntity(string name) => Any.HasEntity(name);

    public Task<object?> RunOrchestratorAsync(string name, TaskOrchestrationContext context) => Any.RunOrchestratorAsync(name, context);

    public Task<string> RunEntityAsync(string name, string request) => Any.RunEntityAsync(name, request);

    public async Task<string?> RunActivityAsync(
        string name, string instanceId, string? serializedInput, CancellationToken cancellationToken)
    {
        while (true)
        {
            var (functions, _, killed) = Choose();
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, killed);
            Task<string?> RunAsync() => functions.RunActivityAsync(name, instanceId, serializedInput, either.Token);
            var running = flex?.RunAsync(functions, instanceId, RunAsync, either.Token) ?? RunAsync();
            await ((Task)running).WaitAsync(killed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!killed.IsCancellationRequested) return await running;
            await either.CancelAsync();
            Interlocked.Increment(ref _redeliveries);
        }
    }

    public async ValueTask DisposeAsync() => await _hub.AbandonAsync();

    private Worker Choose()
    {
        var alive = _workers.FindAll(worker => worker.Roles.HasFlag(HostRoles.Tasks) && !worker.Killed.IsCancellationRequested);
        lock (_random) return alive[_random.Next(alive.Count)];
    }

    private sealed record Worker(IDurableFunctions Functions, HostRoles Roles, CancellationToken Killed);
}
