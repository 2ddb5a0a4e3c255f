using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moq;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Jobs;

/// <summary>What ended long ago leaves the task hub, in bounded steps, and nothing else does.</summary>
public sealed class HistoryPurgeTests
{
    private static readonly DateTimeOffset s_now = new(2026, 5, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly List<OrchestrationMetadata> _instances = [];

    [Fact]
    public async Task Run_AfterNinetyDays_TakesWhatEndedThen()
    {
        Add("old", OrchestrationRuntimeStatus.Completed, 100, 91);
        Add("old-part", OrchestrationRuntimeStatus.Terminated, 100, 91);
        Add("long", OrchestrationRuntimeStatus.Completed, 100, 1);
        Add("running", OrchestrationRuntimeStatus.Running, 100, 95);
        Add("new", OrchestrationRuntimeStatus.Failed, 89, 89);

        await RunAsync();

        Assert.Equal(["long", "running", "new"], _instances.Select(i => i.InstanceId));
    }

    [Fact]
    public async Task Run_MoreThanOneCallTakes_GoesOnWithTheNext()
    {
        for (var i = 0; i < HistoryPurge.MostAtOnce + 10; i++)
            Add($"{i}", OrchestrationRuntimeStatus.Completed, 200, 200);

        await RunAsync();
        Assert.Equal(10, _instances.Count);

        await RunAsync();
        Assert.Empty(_instances);
    }

    [Fact]
    public async Task Run_ShorterSetting_IsHeeded()
    {
        Add("old", OrchestrationRuntimeStatus.Completed, 8, 8);

        await RunAsync("7d");

        Assert.Empty(_instances);
    }

    [Theory]
    [InlineData("soon")]
    [InlineData("0d")]
    public async Task Run_SettingThatMakesNoSense_IsNamedAndNothingGoes(string setting)
    {
        Add("old", OrchestrationRuntimeStatus.Completed, 200, 200);

        var error = await Assert.ThrowsAsync<StorageException>(() => RunAsync(setting));

        Assert.Contains($"PipelineJobRetention is '{setting}'", error.Message, StringComparison.Ordinal);
        Assert.Single(_instances);
    }

    private void Add(string id, OrchestrationRuntimeStatus status, int createdDaysAgo, int endedDaysAgo) => _instances.Add(
        new OrchestrationMetadata("BatchJob", id) { RuntimeStatus = status, CreatedAt = s_now.AddDays(-createdDaysAgo), LastUpdatedAt = s_now.AddDays(-endedDaysAgo) });

    private Task RunAsync(string? retention = null)
    {
        var client = new Mock<DurableTaskClient>("test");
        client.Setup(c => c.GetAllInstancesAsync(It.IsAny<OrchestrationQuery>())).Returns((OrchestrationQuery query) => Pageable.Create<OrchestrationMetadata>((_, _, _) =>
            Task.FromResult(new Page<OrchestrationMetadata>([.. _instances.Where(i => query.Statuses!.Contains(i.RuntimeStatus) && i.CreatedAt <= query.CreatedTo)], null))));
        client.Setup(c => c.PurgeInstanceAsync(It.IsAny<string>(), It.IsAny<CancellationToken>()))
            .Returns((string id, CancellationToken _) => Task.FromResult(new PurgeResult(_instances.RemoveAll(i => i.InstanceId == id))));
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new(HistoryPurge.RetentionSetting, retention)]).Build();
        var time = new FakeTimeProvider(s_now);
        var files = new JobFileRetention(new MemoryStore(), configuration, time, NullLogger<JobFileRetention>.Instance);
        return new HistoryPurge(configuration, files, time, NullLogger<HistoryPurge>.Instance).RunAsync(new TimerInfo(), client.Object, default);
    }
}
