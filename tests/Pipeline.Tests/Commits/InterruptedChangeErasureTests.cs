using Pipeline.Storage;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commits;

/// <summary>A change of names stops at one of its writes, and an erasure follows before anybody else uses those names.</summary>
[Trait("Tier", "Full")]
public sealed class InterruptedChangeErasureTests
{
    [Theory]
    [InlineData("purge", 4)]
    [LongData("purge", 1)]
    [LongData("rename", 2)]
    [LongData("undrop", 3)]
    [LongData("rollback", 4)]
    [LongData("swap", 6)]
    public async Task Erasure_AfterAKillAtEveryFewWrites_LeavesThePersonInNoLog(string workload, int stride)
    {
        var seed = TestTier.Seed(0);
        for (var skipped = seed % stride; ; skipped += stride)
        {
            // An erasure visits every table, so a shared cluster would make each round slower than the last.
            await using var cluster = await TestCluster.StartAsync(seed, hosts: 2);
            var history = await History.StartAsync(cluster, $"Seed {seed}, {workload}");
            if (!await InterruptAsync(cluster, history, workload, request => request is { IsOfDatasets: true, IsChange: true }, skipped))
            {
                Assert.InRange(skipped, stride, int.MaxValue);
                return;
            }

            await history.CheckAsync();
            await history.EraseAsync();
        }
    }

    [Fact]
    public async Task Erasure_RightAfterADeletionWasKilled_WaitsAndTakesOver()
    {
        await using var cluster = await TestCluster.StartAsync(seed: 0, hosts: 2);
        var history = await History.StartAsync(cluster, "A killed purge");

        Assert.True(await InterruptAsync(cluster, history, "purge", IsDeletionOfData, skipped: 0));
        await history.EraseAsync();

        Assert.DoesNotContain(cluster.Storage.Paths("datasets"), path => IsDataOf(history.Names.A, path));

        bool IsDeletionOfData(StorageRequest request) => request.Method == "DELETE" && IsDataOf(history.Names.A, request.Path);

        static bool IsDataOf(string table, string path) =>
            path.StartsWith($"{table}/", StringComparison.Ordinal) && DatasetFolders.IsTableFile(path);
    }

    // Returns false if the workload has ended without so many such requests.
    private static async Task<bool> InterruptAsync(
        TestCluster cluster, History history, string workload, Func<StorageRequest, bool> mayStop, int skipped)
    {
        await history.ResetAsync();
        using var held = cluster.Storage.Hold(mayStop, skipped);
        var session = history.RunAsync(Workloads.Main[workload](history.Steps, history.Names));
        if (await Task.WhenAny(held.Sent, session) == session) return false;
        history.Note($"The host is killed at {await held.Sent}");
        await cluster.RestartAsync(await held.Sent);
        held.Release();
        await cluster.SkipWaitsAsync(session);
        return true;
    }
}
