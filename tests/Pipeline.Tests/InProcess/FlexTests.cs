using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.InProcess;

/// <summary>Statements where HTTP instances read no queue.</summary>
[Trait("Tier", "Full")]
public sealed class FlexTests : IAsyncLifetime
{
    private TestCluster _cluster = null!;
    private ClusterSession _session = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await TestCluster.StartFlexAsync(seed: 2);
        _session = new ClusterSession(_cluster);
        await _session.RunAsync("create table t (id int not null, n int)");
    }

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task SmallStatements_WithoutATaskInstance_EndAsTheirOrchestrationsLaterShow()
    {
        _cluster.Flex!.ScaleToZero();
        string[] statements =
        [
            "insert into t values (1, 0), (2, 0)", "update t set n = n + 1", "delete from t where id = 2 returning id",
            "create view v as from t", "drop view v", "create table u as from t", "alter table u add column s text",
            "alter table u rename to w", "drop table w", "grant select on t to public", "insert into t values (null, 0)",
        ];
        var jobs = new List<JobView>();
        foreach (var sql in statements) jobs.Add(await EndOfAsync(await PostAsync(sql)));
        var staged = await PostAsync("insert into t values (3, 0)", "new");
        await EndOfAsync(staged);
        Assert.Equal(HttpStatusCode.OK, (await PostAsync("commit", staged.Transaction)).Status);

        Assert.Equal([.. statements[1..].Select(_ => (string?)null), ErrorCodes.NotNullViolation], jobs.Select(job => job.Error?.Code));
        Assert.Equal("2", await _session.SendAsync(HttpMethod.Get, $"jobs/{jobs[2].Id}/result") is Reply.Done done ? done.Rows : null);
        Assert.Equal("1:1 3:0", await _session.RunAsync("from t"));

        _cluster.Storage.TakeRequests();
        _cluster.Flex.ScaleOut();
        await _cluster.SettleAsync();
        Assert.DoesNotContain(_cluster.Storage.TakeRequests(), request => request.IsOfDatasets && request.IsChange);
        foreach (var job in jobs) Assert.Equal(JsonSerializer.Serialize(job), JsonSerializer.Serialize(await _cluster.GetJobAsync(job.Id)));
    }

    [Fact]
    public async Task Insert_UntilItsJobShowsItsEnd_MakesTenRequestsInSequence()
    {
        const int Budget = 10;
        _cluster.Flex!.ScaleToZero();
        var (host, fewest) = (_cluster.Hosts[0], int.MaxValue);

        // Stalls, cold caches and work in the background can only lengthen a sequence.
        for (var run = 1; run <= 20 && fewest > Budget; run++)
        {
            _cluster.Storage.Latency = TimeSpan.FromMilliseconds(20 + (3 * run));
            _cluster.Storage.TakeRequests();
            var id = (string)JsonNode.Parse((await host.SendAsync(HttpMethod.Post, "query", "insert into t values (1, 0)")).Body)!["id"]!;
            await Poll.UntilAsync(() => host.SendAsync(HttpMethod.Get, $"jobs/{id}"), job => job.Body.Contains("Completed"));
            var requests = _cluster.Storage.TakeRequests()
                .FindAll(request => request.FullPath.Contains(id) || request.FullPath.Split('/')[0] is "datasets" or "audit");
            fewest = Math.Min(fewest, StorageRequest.InSequence(requests));
        }

        Assert.InRange(fewest, 1, Budget);
    }

    [Fact]
    public async Task Insert_InItsRequest_ProbesItsTableOnlyForAdmissionAndCommit()
    {
        await _session.RunAsync("insert into t values (1, 0)");
        await _cluster.SettleAsync();
        _cluster.Storage.TakeRequests();

        await EndOfAsync(await PostAsync("insert into t values (2, 0)"));

        Assert.Equal(2, _cluster.Storage.TakeRequests().Count(request => request.Path == $"t/{DatasetFolders.Pseudonyms}"));
    }

    [Theory]
    [InlineData("insert into t values (2, 0)", "update t set n = n + 1", "1:1 2:0")]
    [InlineData("insert into t (id) values (2)", "alter table t drop column n", "1 2")]
    [InlineData("update t set n = n + 10", "update t set n = n + 1", "1:11")]
    [InlineData("insert into t values (2, 0)", "truncate t", "2:0")]
    public async Task Write_WhoseTableChangesAfterItsAdmission_KeepsBothChanges(string sql, string other, string rows)
    {
        await _session.RunAsync("insert into t values (1, 0)");
        await _cluster.SettleAsync();
        using var held = _cluster.Storage.Hold(request => request.IsChange && request.Path.EndsWith("spec.json", StringComparison.Ordinal));
        var response = PostAsync(sql);
        await held.Sent;

        await _session.RunAsync(other);
        held.Release();

        Assert.Null((await EndOfAsync(await response)).Error?.Message);
        Assert.Equal(rows, await _session.RunAsync("from t"));
    }

    [Theory]
    [InlineData("spec.json")]
    [InlineData("plan.json")]
    public async Task Insert_WhoseTableIsDroppedBeforeItsCommit_FailsAndCreatesNoTable(string file)
    {
        await _session.RunAsync("insert into t values (1, 0)");
        await _cluster.SettleAsync();
        using var held = _cluster.Storage.Hold(request => request.IsChange && request.Path.EndsWith(file, StringComparison.Ordinal));
        var response = PostAsync("insert into t values (2, 0)");
        await held.Sent;

        await _session.RunAsync("drop table t purge");
        held.Release();

        Assert.NotNull((await EndOfAsync(await response)).Error);
        await _session.FailAsync("from t");
    }

    [Theory]
    [InlineData("/_delta_log/", true)]
    [InlineData("outcome.json", false)]
    [LongData("/_delta_log/", false)]
    [LongData("outcome.json", true)]
    [LongData("plan.json", true)]
    [LongData(".parquet", true)]
    [LongData("summary.parquet", true)]
    public async Task Insert_WhoseInstanceDiesOrStallsAtAWrite_HappensOnce(string path, bool dies)
    {
        using var held = _cluster.Storage.Hold(request => request.IsChange && request.FullPath.Contains(path, StringComparison.Ordinal));
        var response = PostAsync("insert into t values (1, 0)");
        var request = await held.Sent;
        Assert.Equal(HostRoles.Http, _cluster.Hosts[request.Host].Roles);
        if (dies) await _cluster.RestartAsync(request);

        await _cluster.SkipWaitsAsync(response);
        await _cluster.SkipWaitsAsync(_cluster.Hub.Client.WaitForInstanceCompletionAsync(request.Job!));
        await _session.RunAsync("update t set n = n + 1");
        held.Release();
        await _cluster.SettleAsync();

        Assert.Equal(1, (await _cluster.GetJobAsync(request.Job!)).Output!.RowsAffected);
        Assert.Equal("1:1", await _session.RunAsync("from t"));
    }

    [Fact]
    public async Task QueriesUploadsAndTasks_WaitForTheMemoryOfTheirInstance()
    {
        var (http, tasks) = (_cluster.Hosts[0], _cluster.Hosts[2]);
        var leases = new List<IDisposable>();
        foreach (var memory in new[] { http, tasks }.Select(host => host.Get<InstanceMemory>()))
        {
            while (memory.Capacity - memory.Leased >= InstanceMemory.Unit) leases.Add(await memory.LeaseAsync(long.MaxValue, 1, default));
        }

        var upload = http.SendAsync(HttpMethod.Put, "datasets/u/files/a.csv", "a,b\n1,x\n");
        var query = http.SendAsync(HttpMethod.Post, "query", "select sum(n) from t");
        await _cluster.SkipWaitsAsync(query);
        var job = _cluster.WaitForJobAsync(await query);
        Assert.False(await _cluster.TrySkipWaitsAsync(Task.WhenAny(upload, job)));
        leases.ForEach(lease => lease.Dispose());

        Assert.Equal((HttpStatusCode.Created, JobStatus.Completed), ((await upload).Status, (await job).Status));
        Assert.Equal(0, tasks.Get<InstanceMemory>().Leased);
    }

    private Task<HostResponse> PostAsync(string sql, string? transaction = null) => _cluster.AnyHost()
        .SendAsync(HttpMethod.Post, "query", transaction is null ? sql : JsonSerializer.Serialize(new { query = sql, transaction }));

    private Task<JobView> EndOfAsync(HostResponse accepted)
    {
        Assert.True(accepted.Status == HttpStatusCode.Accepted, accepted.Body);
        var id = (string)JsonNode.Parse(accepted.Body)!["id"]!;
        return Poll.UntilAsync(() => _cluster.GetJobAsync(id), job => job.Status is JobStatus.Completed or JobStatus.Failed);
    }
}
