using System.Text;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Sinks;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>With several instances, each partition has one owner: output is repeated only after a crash, and none is held back.</summary>
[Trait("Tier", "Full")]
public sealed class PartitionOwnershipTests
{
    private const string Ids = "select id from trades";
    private const string Windows =
        "select symbol, window_start, count(*) as n from trades group by symbol, tumble(time, interval '10 seconds')";
    private const string BatchWindows =
        "select symbol, time_bucket(interval '10 seconds', time) as w, count(*) as n from trades group by all";
    private const string Idle = """ "watermark": { "idle": "5s" } """;
    private const string Local = $"{Idle}, {StreamBed.Local}";

    private static readonly int s_takeover = (int)(PartitionLeases.Expiry + PartitionLeases.DefaultAdoptionDelay).TotalSeconds + 2;

    [Theory]
    [InlineData(Windows, BatchWindows, Idle)]
    [LongData(Windows, BatchWindows, Local)]
    [LongData(Ids, Ids, Idle)]
    public async Task Output_TimerAndHubsOnDifferentInstances_IsSentOnce(string query, string batch, string options)
    {
        await using var receiver = await Receiver.StartAsync();
        await using var cluster = new StreamCluster(partitions: 2);

        await SendBurstsAsync(cluster, Spec(query, options, receiver));

        AssertSentOnce(cluster, receiver);
        Assert.Equal(cluster.Bed.Batch(batch), cluster.Bed.Sink.Rows());
        Assert.Equal(cluster.Bed.Batch(batch).Count, cluster.Bed.Hubs.Log("events", 0).Count);
        Assert.Empty(cluster.Warnings);
        Assert.Empty(cluster.Timer.Runtime.Workers.All);
    }

    [Fact]
    public async Task Output_HubPartitionMovesOrItsInstanceStops_IsSentOnce()
    {
        await using var receiver = await Receiver.StartAsync();
        await using var cluster = new StreamCluster();
        StreamHost[] hubs = [cluster.Add(), cluster.Add()];
        await cluster.Api.PutAsync("ids", Spec(Ids, Idle, receiver));

        for (var id = 0; id < 4; id++)
            await TradeAsync(cluster, hubs[id % 2], id);
        await cluster.StopAsync(hubs[1]);
        await TradeAsync(cluster, hubs[0], 4);

        AssertSentOnce(cluster, receiver);
        Assert.Equal(cluster.Bed.Batch(Ids), cluster.Bed.Sink.Rows());
        Assert.Empty(cluster.Warnings);
    }

    [Fact]
    public async Task Windows_OwnerDies_AreClosedByTheTimersInstance()
    {
        await using var cluster = new StreamCluster();
        var hub = cluster.Add();
        await cluster.Api.PutAsync("bars", StreamBed.Spec(Windows, Local));
        await TradeAsync(cluster, hub, 0);

        await cluster.KillAsync(hub);
        cluster.Bed.Trade(0, 1, "S1", 1, 1);
        await cluster.RunAsync(10);
        Assert.Empty(cluster.Timer.Runtime.Workers.All);
        await cluster.RunAsync(s_takeover);

        Assert.Equal(cluster.Bed.Batch(BatchWindows), cluster.Bed.Sink.Rows());
    }

    [Fact]
    public async Task Partition_OwnerCannotRenewItsLease_IsDroppedThereOnceAnotherHasIt()
    {
        await using var cluster = new StreamCluster();
        var hub = cluster.Add();
        await cluster.Api.PutAsync("ids", StreamBed.Spec(Ids));
        await TradeAsync(cluster, hub, 0);

        cluster.StoreOf(hub).Before = call => call.IsChange ? throw new IOException("No writes.") : Task.CompletedTask;
        await cluster.RunAsync(s_takeover + 1);
        Assert.Single(cluster.Timer.Runtime.Workers.All, worker => worker.IsOwner);
        Assert.DoesNotContain(hub.Runtime.Workers.All, worker => worker.IsOwner);
        cluster.StoreOf(hub).Before = _ => Task.CompletedTask;
        await TradeAsync(cluster, hub, 1);

        Assert.Equal(cluster.Bed.Batch(Ids), cluster.Bed.Sink.Rows());
        Assert.Equal(0, cluster.RejectedCommits);
    }

    [Fact]
    public async Task Lease_WhoseReleaseFailed_IsReleasedLater()
    {
        await using var cluster = new StreamCluster();
        var hub = cluster.Add();
        await cluster.Api.PutAsync("other", StreamBed.Spec(Ids));
        await cluster.Api.PutAsync("ids", StreamBed.Spec(Ids));
        await TradeAsync(cluster, hub, 0);
        await cluster.Api.Streams.SetStatusAsync("ids", StreamStatus.Paused, default);
        using var observer = new PartitionLeases(cluster.Bed.Store, cluster.Bed.Time);
        var place = new StreamPlace("ids", 1, StreamStage.Input, 0);

        cluster.StoreOf(hub).Before = call => call.IsChange && call.Path.StartsWith("_lease.ids", StringComparison.Ordinal)
            ? throw new IOException("Not this lease.")
            : Task.CompletedTask;
        await cluster.RunAsync(2);
        Assert.False((await observer.ListAsync(default)).IsFree(place));
        cluster.StoreOf(hub).Before = _ => Task.CompletedTask;
        await cluster.RunAsync(1);

        Assert.True((await observer.ListAsync(default)).IsFree(place));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Pause_AtAnotherInstance_WritesAllCountedRowsToTheDataset(bool ownerDies)
    {
        await using var cluster = new StreamCluster();
        var hub = cluster.Add();
        await cluster.Api.PutAsync("ids", WithSinks(StreamBed.Spec(Ids), """{ "dataset": "ids" }"""));
        for (var id = 0; id < 4; id++)
            await TradeAsync(cluster, hub, id);
        Assert.Single(await DatasetFetcher.ReadAsync(cluster.Bed.Store.Inner, "ids", "id"));

        await cluster.Api.Streams.SetStatusAsync("ids", StreamStatus.Paused, default);
        if (ownerDies)
            await cluster.KillAsync(hub);
        await cluster.RunAsync(ownerDies ? s_takeover : 1);

        var state = await cluster.Api.StateAsync("ids");
        Assert.Equal((4, 0), (state.Counters.Events, state.Partitions.Single().Pending));
        Assert.Equal(["0", "1", "2", "3"], (await DatasetFetcher.ReadAsync(cluster.Bed.Store.Inner, "ids", "id")).Order());
        Assert.Empty(cluster.Timer.Runtime.Workers.All);
    }

    [Theory]
    [InlineData("flush")]
    [InlineData("change")]
    [InlineData("rewind")]
    [InlineData("delete")]
    public async Task Request_AtAnotherInstanceRightAfterOutput_RepeatsNothing(string request)
    {
        await using var receiver = await Receiver.StartAsync();
        await using var cluster = new StreamCluster();
        var (api, hub) = (cluster.Api, cluster.Add());
        await api.PutAsync("ids", Spec(Ids, Idle, receiver));
        await TradeAsync(cluster, hub, 0);

        await cluster.AwaitAsync(api, request switch
        {
            "flush" => api.Runtime.FlushAsync("ids", default),
            "change" => api.PutAsync("ids", Spec("select id, symbol from trades", Idle, receiver)),
            "rewind" => api.RewindAsync("ids", "\"earliest\""),
            _ => api.Streams.DeleteAsync("ids", default),
        });
        await cluster.RunAsync(6);

        AssertSentOnce(cluster, receiver);
        Assert.Equal(request == "rewind" ? 2 : 1, receiver.Calls.Count);
        int[] generations = request switch { "delete" => [], "flush" => [1], _ => [2] };
        Assert.Equal(generations, hub.Runtime.Workers.All.Select(worker => worker.Place.Generation));
        Assert.Empty(api.Runtime.Workers.All.Concat(cluster.Timer.Runtime.Workers.All));
        Assert.Empty(cluster.Warnings);
    }

    [Fact]
    public async Task Resume_AtAnotherInstance_CatchesUpOnTheHubsInstance()
    {
        await using var cluster = new StreamCluster();
        var hub = cluster.Add();
        await cluster.Api.PutAsync("ids", StreamBed.Spec(Ids));
        await TradeAsync(cluster, hub, 0);
        await cluster.Api.Streams.SetStatusAsync("ids", StreamStatus.Paused, default);
        await TradeAsync(cluster, hub, 1);
        Assert.Equal(["[0]"], cluster.Bed.Sink.Rows());

        await cluster.Api.Streams.SetStatusAsync("ids", StreamStatus.Running, default);
        await cluster.RunAsync(5);

        Assert.Equal(["[0]", "[1]"], cluster.Bed.Sink.Rows());
        Assert.Single(hub.Runtime.Workers.All);
        Assert.Empty(cluster.Timer.Runtime.Workers.All);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task CatchUp_ThatTakesLong_DelaysNoOtherStream(bool hasHubInstance)
    {
        await using var cluster = new StreamCluster();
        var owner = hasHubInstance ? cluster.Add() : cluster.Timer;
        await cluster.Api.PutAsync("bars", StreamBed.Spec(Windows, Local));
        cluster.Bed.Trade(0, 0, "S1", 1, 0);
        await (hasHubInstance ? cluster.DeliverAsync(owner) : cluster.RunAsync(4));
        var (reached, gate) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        cluster.Bed.Hubs.BeforeBatch = () => reached.TrySetResult() ? gate.Task : Task.CompletedTask;

        await cluster.Api.PutAsync("slow", StreamBed.Spec(Ids));
        await cluster.RunAsync(hasHubInstance ? 1 : 4, except: "slow");
        await reached.Task;
        Assert.Empty(cluster.Bed.Sink.Rows());
        await cluster.RunAsync(12, except: "slow");
        var meanwhile = cluster.Bed.Sink.Rows();
        gate.SetResult();
        await owner.Runtime.Scheduler.WhenIdleAsync();

        Assert.Equal(cluster.Bed.Batch(BatchWindows), meanwhile);
        Assert.Contains("[0]", cluster.Bed.Sink.Rows());
        Assert.Equal(2, owner.Runtime.Workers.All.Count(worker => worker.IsOwner));
    }

    [Fact]
    public async Task CatchUp_OnTheTimersInstance_IsHandedOverWhenEventsArriveElsewhere()
    {
        await using var cluster = new StreamCluster();
        var (hub, hubs) = (cluster.Add(), cluster.Bed.Hubs);
        var (reached, gate) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        var batches = 0;
        hubs.BeforeBatch = () => ++batches == 2 && reached.TrySetResult() ? gate.Task : Task.CompletedTask;
        cluster.Bed.Trades(new Random(1), 300);
        await cluster.Api.PutAsync("ids", StreamBed.Spec(Ids));
        await cluster.RunAsync(4, except: "ids");
        await reached.Task;

        var delivery = hub.DeliverAtOnceAsync(0, 299, 1);
        using var observer = new PartitionLeases(cluster.Bed.Store, cluster.Bed.Time);
        while ((await observer.ListAsync(default)).Leases.Values.Single().Lease.Next is null)
            await Task.Yield();
        await cluster.RunAsync(1, except: "ids");
        gate.SetResult();
        await delivery;
        await cluster.RunAsync(1);

        Assert.Equal(cluster.Bed.Batch(Ids), cluster.Bed.Sink.Rows());
        Assert.Equal((2, 0), (hubs.Reads, cluster.RejectedCommits));
        Assert.Empty(cluster.Warnings);
    }

    [Fact]
    public async Task ReferenceTable_ThatChanges_IsReloadedOnEveryInstance()
    {
        await using var cluster = new StreamCluster(partitions: 2);
        StreamHost[] hubs = [cluster.Add(), cluster.Add()];
        using var folder = new TemporaryFolder();
        using var duck = new DuckDb();
        for (var version = 0; version < 2; version++)
        {
            duck.Write($"SELECT 'S1' AS symbol, {version} AS version", folder[$"{version}.parquet"]);
            await using (var content = File.OpenRead(folder[$"{version}.parquet"]))
                await cluster.Bed.Store.WriteAsync("datasets", "symbols/symbols.parquet", content, WriteCondition.None, default);
            if (version == 0)
            {
                await cluster.Api.PutAsync("versions", StreamBed.Spec(
                    "select id, version from trades join symbols using (symbol)", """ "tables": { "symbols": "symbols" } """));
            }
            await cluster.RunAsync(4);
            for (var partition = 0; partition < 2; partition++)
            {
                cluster.Bed.Trade(partition, version, "S1", 1, 0);
                await cluster.DeliverAsync(hubs[partition], partition);
            }
        }

        Assert.Equal(["[0,0]", "[0,0]", "[1,1]", "[1,1]"], cluster.Bed.Sink.Rows());
    }

    [Fact]
    public async Task Leases_OfADeletedStreamAndStoppedInstances_AreDeleted()
    {
        await using var cluster = new StreamCluster();
        var hub = cluster.Add();
        await cluster.Api.PutAsync("ids", StreamBed.Spec(Ids));
        await TradeAsync(cluster, hub, 0);
        await cluster.StopAsync(hub);
        await cluster.Api.Streams.DeleteAsync("ids", default);
        Assert.NotEmpty(await cluster.Bed.ListAsync(StateStore.Container));

        cluster.Bed.Time.Advance(TimeSpan.FromMinutes(11));
        await cluster.Timer.TickAsync();

        Assert.Empty(await cluster.Bed.ListAsync(StateStore.Container));
    }

    [Fact]
    public async Task Lease_ThatIsCorrupt_IsOverwritten()
    {
        await using var cluster = new StreamCluster();
        await cluster.Api.PutAsync("ids", StreamBed.Spec(Ids));
        await cluster.Bed.Store.WriteAsync(
            StateStore.Container, "_lease.ids.1.input-0", new MemoryStream(Encoding.UTF8.GetBytes("{")), WriteCondition.None, default);

        await TradeAsync(cluster, cluster.Add(), 0);

        Assert.Equal(["[0]"], cluster.Bed.Sink.Rows());
    }

    [Fact]
    public async Task StorageRequests_PerCommitAndWhenIdle_DoNotGrowWithLeases()
    {
        StorageClient store = null!;
        await using var cluster = new StreamCluster(over: inner => store = StorageClient.Remote(inner));
        var hub = cluster.Add();
        await cluster.Api.PutAsync("ids", StreamBed.Spec(Ids));
        await TradeAsync(cluster, hub, 0);
        await cluster.RunAsync(2);

        store.Take();
        await cluster.RunAsync(10);
        var idle = store.Take();
        var commits = (Reads: 0L, Writes: 0L);
        for (var id = 1; id <= 10; id++)
        {
            await cluster.RunAsync(1);
            cluster.Bed.Trade(0, id, "S1", 1, id);
            store.Take();
            await cluster.DeliverAsync(hub);
            var (reads, writes) = store.Take();
            commits = (commits.Reads + reads, commits.Writes + writes);
        }

        // A commit writes the state, and the sink checks the fence. Idle, two instances list streams and leases, and one writes heartbeats.
        Assert.Equal((10, 10), commits);
        Assert.Equal((0, 10 + 10 + 10 + 5 + 2), idle);
    }

    private static string WithSinks(string spec, string sinks) => spec.Replace("""{ "record": "all" }""", sinks, StringComparison.Ordinal);

    private static string Spec(string query, string options, Receiver receiver) =>
        WithSinks(StreamBed.Spec(query, options), $$"""{ "record": "all" }, { "webhook": "{{receiver.Url}}" }, { "hub": "events" }""");

    private static void AssertSentOnce(StreamCluster cluster, Receiver receiver)
    {
        Assert.NotEmpty(receiver.Calls);
        Assert.Equal(receiver.Calls.Select(call => call.Key).Distinct(), receiver.Calls.Select(call => call.Key));
        Assert.Equal(0, cluster.RejectedCommits);
    }

    private static async Task TradeAsync(StreamCluster cluster, StreamHost hub, int id)
    {
        await cluster.RunAsync(1);
        cluster.Bed.Trade(0, id, "S1", 1, id);
        await cluster.DeliverAsync(hub);
    }

    // The timer is first at every partition. Two bursts follow, each with a pause in which its last windows close.
    private static async Task SendBurstsAsync(StreamCluster cluster, string spec)
    {
        StreamHost[] hubs = [cluster.Add(), cluster.Add()];
        await cluster.Api.PutAsync("s", spec);
        await cluster.RunAsync(4);
        for (var second = 0; second < 48; second++)
        {
            await cluster.RunAsync(1);
            for (var partition = 0; partition < 2; partition++)
            {
                for (var i = 0; i < 3 && second % 24 < 12; i++)
                    cluster.Bed.Trade(partition, (second * 6) + (partition * 3) + i, $"S{partition}{i}", 1, second * 5);
                await cluster.DeliverAsync(hubs[partition], partition);
            }
            for (var partition = 0; partition < 2; partition++)
                await cluster.DeliverAsync(hubs[1 - partition], partition, FakeHubs.Shuffle);
        }
    }
}
