using System.Collections.Concurrent;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Streams;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>Members are killed with SIGKILL, and the results are still those of one process.</summary>
public sealed class ClusterCrashTests(ClusterCrashTests.Fixture fixture, ITestOutputHelper output)
    : IClassFixture<ClusterCrashTests.Fixture>
{
    [Fact]
    public async Task BatchAndStream_WorkerKilledInATaskAndHubsRestarted_LoseAndDoubleNothing()
    {
        var cluster = await fixture.GetAsync();
        var trades = new TradeStream(seed: 6, count: 2000);
        await TradeStream.PutAsync(cluster.Front.Http, "totals", ClusterWorkload.Stream(""));
        await cluster.SendAsync(cluster.Workers[0], [.. trades.Messages.Take(1000)]);
        await cluster.UntilAsync(() => TradeStream.StateAsync(cluster.Front.Http, "totals"), state => state.Counters.Events == 1000);

        await cluster.Front.Http.EnsureSubmittedAsync("killed", ClusterWorkload.Shuffle, cluster.Token);
        await cluster.KillInAsync("killed", "RunStageTask");
        await cluster.SendAsync(cluster.Front, [.. trades.Messages.Skip(1000).Take(500)]);
        // It comes back on other ports, which the workers must find.
        await cluster.Front.StartAsync(cluster.Token);
        await cluster.SendAsync(cluster.Workers[1], [.. trades.Messages.Skip(1500), .. TradeStream.Flush(4)]);

        await cluster.CompareAsync("killed", ClusterWorkload.Shuffle);
        var expected = trades.Batch(ClusterWorkload.StreamAsBatch);
        await cluster.UntilAsync(() => TradeStream.RowsAsync(cluster.Front.Http, "totals"), rows => rows.SequenceEqual(expected));
        Assert.Equal(2004, (await TradeStream.StateAsync(cluster.Front.Http, "totals")).Counters.Events);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Batch_WorkerKilledInTheOrchestratorsFirstTurn_KeepsItsRun()
    {
        var cluster = await fixture.GetAsync();
        var held = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        var runs = new ConcurrentDictionary<string, bool>();
        foreach (var (index, proxy) in cluster.Proxies.Index())
        {
            // The engine queues a turn's activities before it saves the turn. That save never arrives.
            proxy.Holds = sent =>
                sent.Contains("pipelineHistory") && sent.Contains("\"PartitionKey\":\"turn\"") && held.TrySetResult(index);
            proxy.OnRequest = (_, line) =>
            {
                if (Uri.UnescapeDataString(line).Split('/') is [_, _, "jobs", "turn", var run, "plan.json HTTP", _])
                    runs[run] = true;
            };
        }

        await cluster.Front.Http.EnsureSubmittedAsync("turn", ClusterWorkload.Shuffle, cluster.Token);
        var victim = cluster.Workers[await held.Task.WaitAsync(cluster.Token)];
        await cluster.UntilAsync(() => Task.FromResult(runs.Count), count => count > 0);
        await victim.Process.KillAsync();
        await victim.StartAsync(cluster.Token);

        await cluster.CompareAsync("turn", ClusterWorkload.Shuffle);
        // The repeated turn plans again, or takes the result of the lost turn's task. Either way, all tasks use one plan.
        Assert.Single(runs);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Training_WorkerKilledInARound_NeedsFewMoreTasksForTheSameWeights()
    {
        var cluster = await fixture.GetAsync();
        var otherModel = ClusterWorkload.Training.Replace("\"name\": \"shapes\"", "\"name\": \"calm\"", StringComparison.Ordinal);
        await cluster.Front.Http.EnsureSubmittedAsync("calm", otherModel, cluster.Token);
        await cluster.CompletedAsync("calm");

        await cluster.Front.Http.EnsureSubmittedAsync("disturbed", ClusterWorkload.Training, cluster.Token);
        await cluster.KillInAsync("disturbed", "TrainRound");
        await cluster.CompletedAsync("disturbed");

        await ClusterWorkload.AssertSameWeightsAsync(cluster);
        var (calm, disturbed) = (cluster.Workers.Sum(w => w.Started("calm")), cluster.Workers.Sum(w => w.Started("disturbed")));
        output.WriteLine($"{disturbed} tasks after a kill, {calm} without.");
        Assert.True(disturbed <= 1.3 * calm, $"{disturbed} tasks after a kill, {calm} without.");
    }

    /// <summary>One cluster for all of these tests, each of which restarts what it has killed.</summary>
    public sealed class Fixture : IAsyncLifetime
    {
        private Task<ThreeMembers>? _cluster;

        public ValueTask InitializeAsync() => ValueTask.CompletedTask;

        public async ValueTask DisposeAsync()
        {
            if (_cluster?.IsCompletedSuccessfully == true)
                await (await _cluster).DisposeAsync();
        }

        internal Task<ThreeMembers> GetAsync() => _cluster ??= StartAsync();

        private static async Task<ThreeMembers> StartAsync()
        {
            var cluster = await ThreeMembers.StartAsync();
            await ClusterWorkload.UploadAsync(cluster);
            return cluster;
        }
    }
}
