using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.InProcess;

/// <summary>What a host of a <see cref="TestCluster"/> does.</summary>
[Flags]
internal enum HostRoles
{
    Http = 1,
    Tasks = 2,
    All = Http | Tasks,
}

/// <summary>
/// Makes a <see cref="TestCluster"/> like Flex Consumption. A host takes either requests or one task at a time, within the memory budget of
/// 2 GB less the Functions host. A new job waits for the polling interval of host.json.
/// </summary>
internal sealed class FlexProfile(TimeProvider clock)
{
    private static readonly TimeSpan s_pollingInterval = ReadPollingInterval();

    private readonly ConcurrentDictionary<string, Task> _polls = new();
    private readonly ConcurrentDictionary<object, SemaphoreSlim> _cores = new();
    private TaskCompletionSource? _scaledOut;

    public static InstanceMemory CreateMemory() => new((2L << 30) - HostMemory.OnAzure);

    /// <summary>Lets no task start until <see cref="ScaleOut"/>.</summary>
    public void ScaleToZero() => _scaledOut = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void ScaleOut() => _scaledOut?.TrySetResult();

    /// <summary>Runs an activity of an orchestration when a host would.</summary>
    public async Task<T> RunAsync<T>(object host, string instanceId, Func<Task<T>> activity, CancellationToken ct)
    {
        await _polls.GetOrAdd(instanceId, _ => Task.Delay(s_pollingInterval, clock, CancellationToken.None)).WaitAsync(ct);
        await (_scaledOut?.Task ?? Task.CompletedTask).WaitAsync(ct);
        var core = _cores.GetOrAdd(host, _ => new SemaphoreSlim(1));
        await core.WaitAsync(ct);
        try
        {
            return await activity();
        }
        finally
        {
            core.Release();
        }
    }

    private static TimeSpan ReadPollingInterval()
    {
        var hub = JsonNode.Parse(File.ReadAllText(Path.Combine(Repository.Root, "host.json")))!["extensions"]!["durableTask"]!;
        return TimeSpan.Parse((string)hub["storageProvider"]!["maxQueuePollingInterval"]!, CultureInfo.InvariantCulture);
    }
}
