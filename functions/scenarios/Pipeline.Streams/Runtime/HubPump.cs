using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;

namespace Pipeline.Streams;

/// <summary>
/// Takes the place of the hubs' triggers on the instance that runs the timer. Azure gives each trigger instances of its own, so this saves
/// a small flow two of three; there it runs only while a round has to stay. All streams share one receiver of each partition,
/// which needs no checkpoints, because the streams have their own.
/// </summary>
internal sealed partial class HubPump(
    StreamRuntime runtime, StreamCatalog catalog, ILogFollower hubs, HubSlots slots, WorkerServices services) : IAsyncDisposable
{
    public const string Setting = "PipelineStreamScaleOut";

    // After this time without a call, another instance has the timer.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_backoff = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = services.Logger;
    private readonly Dictionary<(string Hub, int Partition), Receiver> _receivers = [];

    /// <summary>Whether the settings ask for it.</summary>
    /// <exception cref="InvalidOperationException">The setting is not valid, or triggers would compete with it.</exception>
    public static bool IsEnabled(IConfiguration configuration)
    {
        if (configuration[Setting] is not { Length: > 0 } text) return false;
        if (!bool.TryParse(text, out var scalesOut))
            throw new InvalidOperationException($"The setting {Setting} is '{text}'; it must be true or false.");
        var triggers = Enumerable.Range(1, HubSlots.Count).Where(slot => HubSlots.IsHub(configuration[$"PipelineHub{slot}"]))
            .Select(slot => $"StreamHub{slot}").Append("StreamShuffle");
        if (!scalesOut && triggers.FirstOrDefault(trigger => !FunctionSettings.IsDisabled(configuration, trigger)) is { } enabled)
            throw new InvalidOperationException($"The setting {Setting} is false, so AzureWebJobs.{enabled}.Disabled must be true.");
        return !scalesOut;
    }

    /// <summary>Keeps the partitions of the running streams received for a while, and restarts receivers that have failed.</summary>
    public async Task RenewAsync(CancellationToken ct)
    {
        foreach (var (key, ended) in _receivers.Where(receiver => receiver.Value.Running.IsCompleted).ToList())
        {
            ended.Stop.Dispose();
            _receivers.Remove(key);
        }

        var running = (await catalog.StreamsAsync(ct)).Where(stream => stream.Definition.Status == StreamStatus.Running).ToList();
        var wanted = slots.Names.Intersect(running.SelectMany(stream => stream.Definition.Hubs), StringComparer.OrdinalIgnoreCase).ToList();
        if (running.Exists(stream => stream.Compiled.IsShuffled)) wanted.Add(services.Shuffle.Hub);
        foreach (var hub in wanted)
        {
            foreach (var partition in Enumerable.Range(0, await CountPartitionsAsync(hub, ct)))
            {
                if (_receivers.TryGetValue((hub, partition), out var receiver)) receiver.Stop.CancelAfter(s_timeout);
                else _receivers[(hub, partition)] = Start(hub, partition);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_receivers.Values.Select(receiver => receiver.Stop.CancelAsync()));
        await Task.WhenAll(_receivers.Values.Select(receiver => receiver.Running));
        foreach (var receiver in _receivers.Values) receiver.Stop.Dispose();
        _receivers.Clear();
    }

    // None while the hub is unreachable, which its streams report.
    private async Task<int> CountPartitionsAsync(string hub, CancellationToken ct)
    {
        try
        {
            return await services.Log.CountPartitionsAsync(hub, ct);
        }
        catch (EventHubException)
        {
            return 0;
        }
    }

    private Receiver Start(string hub, int partition)
    {
        var stop = new CancellationTokenSource(s_timeout, services.Time);
        return new Receiver(stop, Task.Run(() => ReceiveAsync(hub, partition, stop.Token), CancellationToken.None));
    }

    private async Task ReceiveAsync(string hub, int partition, CancellationToken stop)
    {
        try
        {
            var range = await services.Log.RangeAsync(hub, partition, stop);
            var isShuffle = hub == services.Shuffle.Hub;
            if (isShuffle) await runtime.CatchUpShuffleAsync(partition, stop);
            // The last event shows each input partition what it has missed.
            await foreach (var batch in hubs.FollowAsync(hub, partition, Math.Max(range.First, range.Last), stop))
            {
                if (isShuffle) await runtime.ShuffleAsync(partition, batch.Events, stop);
                else await runtime.ProcessAsync(hub, partition, batch.Events, stop);
            }
        }
        catch (Exception e)
        {
            if (!stop.IsCancellationRequested) LogFailure(e, partition, hub);
            await Task.Delay(s_backoff, services.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(9, LogLevel.Warning, "Could not deliver partition {Partition} of hub '{Hub}'; retrying")]
    private partial void LogFailure(Exception error, int partition, string hub);

    private sealed record Receiver(CancellationTokenSource Stop, Task Running);
}
