using System.Text;
using Microsoft.DurableTask;
using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Jobs;

/// <summary>A job that an upgrade has interrupted fails, leaves no working files, and can be restarted.</summary>
[Trait("Tier", "Full")]
public sealed class JobUpgradeTests
{
    [Fact]
    public async Task Job_OfAnEarlierRelease_IsCleanedUpAndRunsOnceWhenItIsRestarted()
    {
        const string Spec = """{ "kind": "batch", "name": "old", "query": "select 1 n", "output": { "dataset": "t", "mode": "append" } }""";
        const string Leftover = "old/0123456789ab/shuffle/0";
        await using var cluster = await TestCluster.StartAsync(seed: 2, hosts: 1);
        var (store, session) = (cluster.Storage.Objects, new ClusterSession(cluster));
        foreach (var path in new[] { JobFiles.Spec("old"), Leftover })
            await store.WriteAsync(JobFiles.Container, path, new MemoryStream(Encoding.UTF8.GetBytes(Spec)), WriteCondition.None, default);

        await cluster.Hub.Client.ScheduleNewOrchestrationInstanceAsync(
            BatchOrchestrator.Name, new { Id = "old", Name = "old", Kind = "batch" }, new StartOrchestrationOptions("old"));
        await cluster.Hub.Client.WaitForInstanceCompletionAsync("old");
        var job = await cluster.GetJobAsync("old");
        await cluster.SettleAsync();

        Assert.Equal(JobStatus.Failed, job.Status);
        Assert.EndsWith("pipeline restart old", job.Error!.Advice, StringComparison.Ordinal);
        Assert.Null(await store.FindAsync(JobFiles.Container, Leftover, default));
        Assert.Equal(JobStatus.Failed, (await cluster.GetJobAsync("old")).Status);
        Assert.IsType<Reply.Done>(await session.SendAsync(HttpMethod.Post, "jobs/old/restart"));
        Assert.Equal("1", await session.RunAsync("from t"));
    }
}
