using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Embedded.Triggers;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Hosting;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Infra;

/// <summary>What the app does in an hour in which nobody uses it, as on Azure, on a fake clock.</summary>
/// <param name="Executions">Firings of timers. Each has returned before the clock moved.</param>
/// <param name="Writes">Listings and writes of blobs, which have one price.</param>
/// <param name="Reads">Other requests for blobs.</param>
internal sealed record IdleHour(int Executions, int Writes, int Reads)
{
    /// <summary>The full pages among the listings, each of 5,000 names.</summary>
    public int Pages { get; init; }

    /// <summary>Runs the timers that the settings leave enabled. The first minute, in which the app settles, is not counted.</summary>
    /// <param name="deployed">The settings.</param>
    /// <param name="tables">How many datasets of 1,000 files there are.</param>
    /// <param name="minutes">How long it runs. The counts are the mean of an hour, rounded up.</param>
    /// <param name="isOnAzure">False for a cluster on Blob storage.</param>
    public static async Task<IdleHour> MeasureAsync(
        IReadOnlyDictionary<string, string> deployed, int tables = 0, int minutes = 60, bool isOnAzure = true)
    {
        using var folder = new TemporaryFolder();
        var time = new FakeTimeProvider(new DateTimeOffset(2027, 1, 5, 12, 0, 0, TimeSpan.Zero));
        var store = new CountedStore(new DirectoryObjectStore(folder.Path), tables);
        var settings = deployed.Where(setting => setting.Key.EndsWith(".Disabled", StringComparison.Ordinal))
            .ToDictionary(setting => setting.Key, string? (setting) => setting.Value);
        var timers = AppFunction.All.Where(one => one.Trigger is TimerTriggerAttribute)
            .Where(one => !settings.ContainsKey($"AzureWebJobs.{one.Name}.Disabled"))
            .ToDictionary(one => one.Name, one => TimerSchedule.Parse(((TimerTriggerAttribute)one.Trigger).Schedule));
        settings["WEBSITE_SITE_NAME"] = isOnAzure ? "idle" : null;
        await using var test = await TestHost.StartAsync([typeof(TimerCalls)], (worker, configuration) =>
        {
            worker.Services.AddSingleton<IObjectStore>(store);
            PipelineApp.AddServices(worker.Services, configuration);
            Monitoring.MonitoringServices.UseMonitoring(worker, configuration);
            worker.Services.AddSingleton<TimeProvider>(time).AddSingleton(Topology.Distributed);
        }, options: options => options with { Settings = settings });

        var executions = 0;
        var scheduler = test.Host.Services.GetRequiredService<StreamRuntime>().Scheduler;
        for (var second = -60; second < minutes * 60; second++)
        {
            if (second == 0)
            {
                executions = store.Pages = 0;
                store.Requests.Clear();
            }

            var before = time.GetUtcNow();
            time.Advance(TimeSpan.FromSeconds(1));
            await scheduler.WhenIdleAsync();
            foreach (var (name, _) in timers.Where(timer => timer.Value.Next(before) == time.GetUtcNow()))
            {
                using var response = await test.Client.PostAsync(new Uri($"api/timers/{name}", UriKind.Relative), null);
                response.EnsureSuccessStatusCode();
                executions++;
            }
        }

        Assert.DoesNotContain(test.Logs.All, line => line.Level >= Microsoft.Extensions.Logging.LogLevel.Error);
        var writes = store.Requests.Count(isWrite => isWrite);
        return new IdleHour(Hourly(executions), Hourly(writes + store.Pages), Hourly(store.Requests.Count - writes))
        {
            Pages = Hourly(store.Pages),
        };

        int Hourly(int count) => (int)Math.Ceiling(count * 60.0 / minutes);
    }

    private sealed class CountedStore(IObjectStore inner, int tables) : IObjectStore
    {
        private const int PageSize = 5_000;

        public int Pages { get; set; }

        public ConcurrentQueue<bool> Requests { get; } = new();

        public Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct) =>
            Count(isWrite: false).FindAsync(container, path, ct);

        public IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, CancellationToken ct) =>
            Count(isWrite: true).ListAsync(container, prefix, ct).Concat(Tables(container, prefix).ToAsyncEnumerable());

        public Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct) =>
            Count(isWrite: false).OpenReadAsync(container, path, ct);

        public Task<int> ReadRangeAsync(
            string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct) =>
            Count(isWrite: false).ReadRangeAsync(container, path, offset, buffer, ifMatch, ct);

        public Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct) =>
            Count(isWrite: true).WriteAsync(container, path, content, condition, ct);

        public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) =>
            Count(isWrite: false).DeleteAsync(container, path, ct);

        public string? LocalPath(string container, string path) => null;

        // One in fifty has copied files, and jobs have written the others.
        private IEnumerable<ObjectInfo> Tables(string container, string prefix)
        {
            var folders = Enumerable.Range(0, container == DatasetFolders.Container ? tables : 0)
                .Where(table => $"t{table:D4}/".StartsWith(prefix, StringComparison.Ordinal));
            var paths = folders.SelectMany(table => Enumerable.Range(0, 1_000).Select(file => (table % 50, file) switch
            {
                (0, _) => $"t{table:D4}/copy-{file:D3}.parquet",
                (_, 0) => DeltaPath.Commit($"t{table:D4}", 0),
                _ => $"t{table:D4}/part~0123456789ab-{file:D3}.parquet",
            }));
            foreach (var (index, path) in paths.Index())
            {
                if (index % PageSize == PageSize - 1) Pages++;
                yield return new ObjectInfo(container, path, 1, "1", DateTimeOffset.UnixEpoch);
            }
        }

        private IObjectStore Count(bool isWrite)
        {
            Requests.Enqueue(isWrite);
            return inner;
        }
    }
}

/// <summary>Runs one of the app's timer functions on request, and responds when it has returned.</summary>
public sealed class TimerCalls(IServiceProvider services)
{
    [Function("CallTimer")]
    public async Task CallAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "post", Route = "timers/{name}")] HttpRequest request, string name,
        [DurableClient] DurableTaskClient client)
    {
        var method = AppFunction.All.Single(function => function.Name == name).Method;
        object[] available = [new TimerInfo(), client, CancellationToken.None];
        var arguments = method.GetParameters().Select(parameter => available.Single(parameter.ParameterType.IsInstanceOfType));
        await (Task)method.Invoke(ActivatorUtilities.CreateInstance(services, method.DeclaringType!), [.. arguments])!;
    }
}
