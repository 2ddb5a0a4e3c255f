using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moq;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Jobs;

/// <summary>Files of jobs that ended long ago go, and no others.</summary>
public sealed class JobFileRetentionTests
{
    private static readonly DateTimeOffset s_start = new(2026, 1, 1, 15, 0, 0, TimeSpan.Zero);

    private readonly FakeTimeProvider _time = new(s_start);
    private readonly MemoryStore _store;

    public JobFileRetentionTests() => _store = new MemoryStore(_time);

    [Fact]
    public async Task Sweep_AfterThePeriod_DeletesAllFilesOfOldJobsThatHaveEnded()
    {
        await WriteAsync("jobs/old/spec.json", "jobs/old/run/plan.json", "results/old/part.parquet", "jobs/waiting/spec.json", "jobs/late/spec.json", "jobs/inbox/spec.json", "datasets/made/part.parquet");
        _time.Advance(TimeSpan.FromDays(20));
        await WriteAsync("results/late/part.parquet", "jobs/new/spec.json");
        _time.Advance(TimeSpan.FromDays(11));

        await SweepAsync(null);
        Assert.Contains("old/spec.json", _store.Paths("jobs"));
        await SweepAsync("30d");

        Assert.Equal(["inbox/spec.json", "late/spec.json", "new/spec.json", "waiting/spec.json"], _store.Paths("jobs"));
        Assert.Equal(["late/part.parquet"], _store.Paths("results"));
        Assert.Equal(["made/part.parquet"], _store.Paths("datasets"));
    }

    private async Task WriteAsync(params string[] paths)
    {
        foreach (var path in paths)
            await _store.WriteAsync(path.Split('/')[0], path[(path.IndexOf('/', StringComparison.Ordinal) + 1)..], new MemoryStream([1]), WriteCondition.None, default);
    }

    private Task SweepAsync(string? retention)
    {
        var client = new Mock<DurableTaskClient>("test");
        client.Setup(c => c.GetInstanceAsync("waiting", It.IsAny<bool>(), It.IsAny<CancellationToken>()))
            .ReturnsAsync(new OrchestrationMetadata("BatchJob", "waiting") { RuntimeStatus = OrchestrationRuntimeStatus.Suspended });
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new(JobFileRetention.Setting, retention)]).Build();
        return new JobFileRetention(_store, configuration, _time, NullLogger<JobFileRetention>.Instance).SweepAsync(client.Object, default);
    }
}
