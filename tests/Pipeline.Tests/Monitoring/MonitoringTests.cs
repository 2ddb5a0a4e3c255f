using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moq;
using Pipeline.Jobs;
using Pipeline.Monitoring;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Monitoring;

public sealed class MonitoringTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _time = new();
    private readonly DirectoryObjectStore _store;

    public MonitoringTests() => _store = new DirectoryObjectStore(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Health_TaskHubThatFails_IsUnhealthy_AndIsProbedOnceForManyCallers()
    {
        var client = new Mock<DurableTaskClient>("hub");
        client.Setup(c => c.GetInstanceAsync(It.IsAny<string>(), It.IsAny<CancellationToken>())).ThrowsAsync(new IOException());
        var probe = new HealthProbe(_store, _time, NullLogger<HealthProbe>.Instance);

        Assert.DoesNotContain(true, await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => probe.IsHealthyAsync(client.Object))));

        // A probe makes two attempts.
        Assert.Equal(2, client.Invocations.Count);
        client.Reset();
        _time.Advance(HealthProbe.MaxAge);
        Assert.False(await probe.IsHealthyAsync(client.Object));
        _time.Advance(HealthProbe.Recovery);
        Assert.True(await probe.IsHealthyAsync(client.Object));
    }

    [Fact]
    public async Task Health_QueuesThatFail_AreUnhealthyOnlyAtTheSecondAttempt()
    {
        var (client, queues) = (new Mock<DurableTaskClient>("hub").Object, new ScriptedQueues(new([false, true, false, false])));
        var health = new HealthProbe(_store, _time, NullLogger<HealthProbe>.Instance, queues);

        Assert.True(await health.IsHealthyAsync(client));
        _time.Advance(HealthProbe.MaxAge);
        Assert.False(await health.IsHealthyAsync(client));
    }

    [Fact]
    public async Task JobLog_OfAnHourOfTasks_TakesFewWritesAndLosesNothing()
    {
        var store = new JobLogStore(_store, _time);
        using var writer = new JobLogWriter(store, _time, NullLogger<JobLogWriter>.Instance);
        await _store.WriteAsync("jobs", JobFiles.Spec("j"), new MemoryStream(), WriteCondition.None, default);

        for (var second = 0; second < 3_600; second++)
        {
            var entry = writer.Start("j", $"scan/{second}");
            _time.Advance(TimeSpan.FromSeconds(1));
            await writer.FlushDueAsync();
            await writer.EndAsync("j", entry.Ended(TaskState.Completed, TimeSpan.FromSeconds(1), null));
        }
        await writer.StopAsync(default);

        Assert.InRange(await _store.ListAsync("jobs", "j/log/", default).CountAsync(), 60, 100);
        var log = JobLogFunctions.Merge(Job(JobStatus.Running), await store.ReadAsync("j", 10_000, default), 10_000, _time.GetUtcNow());
        Assert.Equal(Enumerable.Range(0, 3_600).Select(i => $"scan/{i} Completed"),
            log.Entries.Skip(1).Select(e => $"{e.Task} {e.Status}"));
        Assert.InRange((await store.ReadAsync("j", 10, default)).Count, 11, 1_200);
    }

    [Fact]
    public void JobLog_TaskWhoseInstanceDied_IsInterruptedOnceTheJobHasLongEndedOrRetriedIt()
    {
        var job = Job(JobStatus.Completed);
        JobLogEntry[] stored = [new("a", job.CreatedAt, "Information", Task: "scan/0", Status: TaskState.Running)];

        Assert.Equal(TaskState.Running, JobLogFunctions.Merge(job, stored, 9, job.UpdatedAt).Entries[1].Status);
        Assert.Equal(TaskState.Interrupted, JobLogFunctions.Merge(job, stored, 9, job.UpdatedAt.AddMinutes(3)).Entries[1].Status);

        JobLogEntry[] retried = [stored[0], stored[0] with { Id = "b", Time = job.CreatedAt.AddMinutes(1), Instance = "another" }];
        var attempts = JobLogFunctions.Merge(Job(JobStatus.Running), retried, 9, job.UpdatedAt).Entries.Skip(1);
        Assert.Equal([TaskState.Interrupted, TaskState.Running], attempts.Select(entry => entry.Status));
    }

    [Fact]
    public async Task TaskLogger_TakesOnlyTheLinesOfItsOwnTask()
    {
        using var logger = new TaskLoggerProvider();

        var lines = await Task.WhenAll(RunAsync("a"), RunAsync("b"));

        Assert.Equal([["Warning a"], ["Warning b"]], lines);
        Assert.False(logger.IsEnabled(LogLevel.Error));

        async Task<List<string>> RunAsync(string name)
        {
            var own = new List<string>();
            TaskLoggerProvider.Capture((level, text) => own.Add($"{level} {text}"));
            await Task.Yield();
            logger.Log(LogLevel.Debug, default, name, null, (text, _) => text);
            logger.Log(LogLevel.Warning, default, name, null, (text, _) => text);
            return own;
        }
    }

    [Fact]
    public async Task StreamHistory_HasMeanRatesOfADay_AlsoAcrossARewindAndCorruption()
    {
        var history = new StreamHistoryStore(_store, _time);
        await _store.WriteAsync("monitoring", "streams/s.json", new MemoryStream("{}"u8.ToArray()), WriteCondition.None, default);

        foreach (var (hours, events) in new[] { (0, 0), (20, 72_000), (0, 72_001), (5, 36_000) })
        {
            _time.Advance(TimeSpan.FromHours(hours));
            var state = new StreamStateView("s", StreamStatus.Running, 1, null, 0, 0, new StreamCounters(events), 0, 0, [], []);
            await history.AppendAsync(new Dictionary<string, StreamStateView?> { ["s"] = state }, default);
        }

        Assert.Equal([1, 2], (await history.ReadAsync("s", default)).Samples.Select(sample => sample.EventsPerSecond));
    }

    [Theory]
    [InlineData("", false, false, false)]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=http://localhost:4317", true, true, true)]
    [InlineData("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=http://localhost:4317", true, false, false)]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=http://localhost:4317 OTEL_METRICS_EXPORTER=none", true, false, true)]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=http://localhost:4317 OTEL_SDK_DISABLED=True", false, false, false)]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=http://localhost:4317 WEBSITE_SITE_NAME=app", true, true, false)]
    public void Otlp_StandardSettings_ChooseTheSignals(string settings, bool traces, bool metrics, bool logs)
    {
        var otlp = OtlpSettings.Read(Settings(settings));

        Assert.Equal((traces, metrics, logs), (otlp.Traces, otlp.Metrics, otlp.Logs));
    }

    [Theory]
    [InlineData("PipelineNotifyWebhook=https://example.org/hook", "needs PipelineNotifySecret")]
    [InlineData("PipelineNotifyWebhook=http://example.org/hook PipelineNotifySecret=s", "must use https")]
    [InlineData("PipelineNotifyWebhook=http://localhost/hook PipelineNotifySecret=s", "PipelineWebhookHosts")]
    public void NotificationSettings_ThatAreInvalid_SayWhatToDo(string settings, string advice) =>
        Assert.Contains(advice, Assert.Throws<InvalidOperationException>(() => NotificationSettings.Read(Settings(settings))).Message);

    private static IConfiguration Settings(string pairs) => new ConfigurationBuilder().AddInMemoryCollection(pairs
        .Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('=')).ToDictionary(p => p[0], string? (p) => p[1]))
            .Build();

    private JobView Job(JobStatus status) => new("j", "batch", "n", status, _time.Start, _time.GetUtcNow(), null, null, null);

    private sealed class ScriptedQueues(Queue<bool> answers) : IQueueProbe
    {
        public Task CheckQueuesAsync(CancellationToken cancellationToken) =>
            answers.Dequeue() ? Task.CompletedTask : Task.FromException(new IOException());
    }
}
