using System.Text.Json.Nodes;
using DurableTask.AzureStorage.Monitoring;

namespace Pipeline.EndToEnd.Cluster.Elastic;

/// <summary>
/// How many instances Azure wants for the Durable functions of an app. Microsoft's own monitor reads the queues. The Durable extension's
/// <c>DurableTaskTargetScaler</c> is internal, so its rule is repeated here. As on Azure, the file host.json is all that it knows.
/// </summary>
internal sealed class DurableScaler
{
    private const int DefaultConcurrency = 10;

    private readonly DisconnectedPerformanceMonitor _monitor;
    private readonly double _activities;
    private readonly double _orchestrators;

    public DurableScaler(string connectionString, string hostJson)
    {
        var durable = JsonNode.Parse(hostJson)!["extensions"]!["durableTask"]!;
        _monitor = new DisconnectedPerformanceMonitor(connectionString, (string)durable["hubName"]!);
        _activities = (int?)durable["maxConcurrentActivityFunctions"] ?? DefaultConcurrency;
        _orchestrators = (int?)durable["maxConcurrentOrchestratorFunctions"] ?? DefaultConcurrency;
    }

    public async Task<int> TargetAsync()
    {
        if (await _monitor.PulseAsync() is not { } queues) return 0;
        var forActivities = Math.Ceiling(queues.WorkItemQueueLength / _activities);
        var forOrchestrators = Math.Ceiling(queues.ControlQueueLengths.Sum() / _orchestrators);
        return (int)Math.Max(forActivities, Math.Min(forOrchestrators, queues.ControlQueueLengths.Count(length => length > 0)));
    }
}
