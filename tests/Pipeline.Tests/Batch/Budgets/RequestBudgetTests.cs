using System.Net;
using System.Text;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Budgets;

/// <summary>Holds statements and the dashboard's pages to a number of storage requests, on a warm instance.</summary>
[Trait("Tier", "Full")]
public sealed class RequestBudgetTests(ITestOutputHelper output) : IAsyncLifetime
{
    // A stall of the processor can only pull concurrent requests apart, so the shortest of several runs is the true sequence.
    private const int MaxRuns = 12;
    private const int Tables = 1_000;
    private const int Commits = 10_000;

    private static readonly TimeSpan s_latency = TimeSpan.FromMilliseconds(15);

    // A # stands for a number that is new in each run. SQL is in lower case.
    private static readonly Budget[] s_ofOneTable =
    [
        new("select count(*), max(n) from t", Requests: 4, InSequence: 2),
        new("select name, # from names where id = 7", 4, 2),
        new("select name, sum(n), # from t join names using (id) group by 1", 7, 2),
        new("select *, # from plain", 9),
        new("insert into t values (#, 1)", 24, 9),
        new("update t set n = n + 1 where id = 1", 24, 11),
        new("merge into t using (select 2 id, # n) s using (id) when matched then update", 24, 11),
        new("delete from t where id = 3 and n < 0", 21, 12),
        new("create table new_# (id int, n int)", 35, 10),
        new("create table copy_# as from names", 45),
        new("create view view_# as from names", 37),
        new("refresh materialized view total", 17, 8),
        new("alter table wide add column c# int", 24),
        new("comment on table wide is '#'", 22),
        new("create schema s#", 17),
        new("show create table t", 6),
        new("describe t", 4),
        new("explain select * from t", 3),
        new("PUT datasets/inbox/files/#.csv a,b\n#,x\n", 15, 10),
        new("GET datasets/t", 4),
        new("GET datasets/names/rows", 3),
        new("GET datasets/names/deliveries", 6),
        new("GET catalog?table=t", 4),
        new("GET jobs", 0),
        new("GET streams", 1),
        new("GET models", 1),
        new("GET schedules", 1),
    ];

    // These describe every table, and may make so many requests for each.
    private static readonly Budget[] s_ofAllTables =
    [
        new("GET datasets", Requests: 4, InSequence: 3),
        new("GET datasets?details=1", 4, 3),
        new("GET lineage", 4),
    ];

    private RemoteApp _app = null!;
    private int _number = 1_000;

    public async ValueTask InitializeAsync()
    {
        _app = await RemoteApp.StartAsync();
        await _app.RunAsync("create table t as select range::int id, 0 n from range(100)");
        await _app.RunAsync("create table names as select range::int id, 'n' || range as name from range(100)");
    }

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    [Trait("Tier", "Long")]
    public async Task IdentitiesUpsertsAndUndrop_StayWithinTheirBudgets()
    {
        await _app.RunAsync("create table keyed (id serial primary key, n int)");

        await MeasureAsync(new("insert into keyed (n) values (#) returning id", 55));
        await MeasureAsync(new("insert into keyed values (1, #) on conflict (id) do update set n = excluded.n", 31));
        foreach (var budget in (Budget[])[new("drop table t", 77), new("undrop table t", 100)])
        {
            var requests = await _app.RequestsOfAsync(budget.Line);
            output.WriteLine($"{requests.Count,5} requests: {budget.Line}");
            AssertAtMost(budget.Requests, budget, requests);
        }
    }

    [Fact]
    public async Task Statements_BesideAThousandTablesAndAfterTenThousandCommits_MakeTheSameFewRequests()
    {
        await _app.RunAsync("create table wide (id int)");
        await _app.RunAsync("create view plain as from names");
        await _app.RunAsync("create materialized view total as select count(*) n from names");
        await _app.RunAsync("PUT datasets/inbox/files/first.csv a,b\n1,x\n");
        // These come first: each further run of a CREATE adds a table, and a list describes only so many at once.
        foreach (var budget in s_ofAllTables) await MeasureAsync(budget with { Requests = int.MaxValue });
        var small = new List<int>();
        foreach (var budget in s_ofOneTable) small.Add((await MeasureAsync(budget)).Count);
        foreach (var budget in s_ofAllTables) await _app.RunAsync(budget.Line);
        await DropAsync(); // The first one finds that the uploaded dataset is no view.
        var dropInSmall = await DropAsync();

        await AddTablesAsync();
        await AddCommitsAsync("t");

        Assert.Equal(dropInSmall, await DropAsync());
        foreach (var (budget, requests) in s_ofOneTable.Zip(small))
            AssertAtMost(requests, budget, await MeasureAsync(budget with { InSequence = null }));
        var names = await _app.Store.Objects.ListFoldersAsync(DatasetFolders.Container, "", default);
        foreach (var budget in s_ofAllTables)
        {
            // Views and plain folders take some more.
            var requests = await MeasureAsync(new Budget(budget.Line, (budget.Requests * names.Count) + 100));
            Assert.DoesNotContain(requests.SelectMany(request => request.Listed), IsFileOfTable);
        }

        _app.Store.TakeRequests();
        var (status, error) = await _app.SendAsync("from namse");
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains("Did you mean", error, StringComparison.Ordinal);
        AssertAtMost(30, new Budget("from namse", 30), _app.Store.TakeRequests());
    }

    [Fact]
    public async Task ReportsOnAllTablesAndDrop_WithMoreTablesAndUploads_MakeTheSameRequestsAndStayCurrent()
    {
        var analyst = await _app.AddUserAsync("analyst", "analyst");
        var file = await _app.Store.Objects.ListAsync(DatasetFolders.Container, "names/", default).FirstAsync(IsParquet);
        var rows = await _app.Store.Objects.ReadAllAsync(file.Container, file.Path, default);

        // The function has_table_privilege reads the catalog and the privileges.
        (string Line, string? Key)[] reports =
        [
            ("grant select on names to analyst", null), ("show tables", null), ("show tables", analyst), ("GET privileges", analyst),
        ];
        await AddTablesAsync(40);
        var ofCatalog = await CountAsync(("GET catalog", analyst));
        await AddTablesAsync(80);
        Assert.Equal(ofCatalog, await CountAsync(("GET catalog", analyst)));
        var few = await CountAsync(reports);
        await AddTablesAsync(120);
        for (var i = 0; i < 40; i++) await WriteAsync($"upload{i}/a.parquet", rows);
        Assert.Equal(few, await CountAsync(reports));

        await DropAsync();
        await _app.RunAsync("create table last (n int)");
        Assert.DoesNotContain(await _app.RequestsOfAsync("drop table last"), request => request.FullPath.Contains("/upload"));

        await using var other = await RemoteApp.StartAsync(_app.Store);
        await other.RunAsync("insert into t values (-1, 0)");
        await other.RunAsync("drop table upload0");
        var shown = await _app.RunAsync("show tables");
        Assert.Contains("[\"t\",2,", shown, StringComparison.Ordinal);
        Assert.DoesNotContain("upload0", shown, StringComparison.Ordinal);

        static bool IsParquet(ObjectInfo one) => one.Path.EndsWith(DatasetFolders.Extension, StringComparison.Ordinal);

        // Each comes after a pause in which the cached policies expire.
        async Task<List<int>> CountAsync(params (string Line, string? Key)[] lines)
        {
            var counts = new List<int>();
            foreach (var (line, key) in lines)
                counts.Add((await MeasureAsync(new Budget(line, 45), key, () => _app.Clock.Advance(UserStore.KeptFor))).Count);
            return counts;
        }
    }

    [Fact]
    public async Task Upload_OfManyFilesToANewTable_DoesNotListThoseThatWaitForTheCommit()
    {
        const string Upload = "upload=0123456789ab";
        for (var i = 0; i < 30; i++) await _app.RunAsync($"PUT datasets/many/files/{i}.csv?{Upload} a,b\n{i},x\n");

        var requests = await _app.RequestsOfAsync($"PUT datasets/many/files/last.csv?{Upload} a,b\n30,x\n");

        Assert.DoesNotContain(requests.SelectMany(request => request.Listed), IsFileOfTable);
        var (status, error) = await _app.SendAsync($"PUT datasets/NAMES/files/a.csv?{Upload} a,b\n1,x\n");
        Assert.True(status >= HttpStatusCode.BadRequest && error.Contains("cannot tell names apart", StringComparison.Ordinal), error);
        await _app.RunAsync($"POST datasets/many/complete?{Upload}");
        Assert.Contains("[[31]]", await _app.RunAsync("select count(*)::int from many"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Overview_AfterManyMoreJobs_MakesNoMoreRequests()
    {
        string[] page = ["GET me", "GET jobs?top=100", "GET lineage", "GET datasets?details=1"];
        var few = await CountAsync();
        for (var i = 0; i < 60; i++) await _app.RunAsync($"insert into t values ({i}, 0)");

        Assert.InRange(await CountAsync(), 1, few);

        async Task<int> CountAsync()
        {
            var total = 0;
            foreach (var line in page) total += (await MeasureAsync(new Budget(line, 25))).Count;
            return total;
        }
    }

    [Fact]
    public async Task Query_OfAnAnalyst_MakesTheSameRequestsWithTenAncestorsAsWithNone()
    {
        var analyst = await _app.AddUserAsync("analyst", "analyst");
        await _app.RunAsync("create table a0 as from names");
        for (var i = 1; i <= 10; i++) await _app.RunAsync($"create table a{i} as from a{i - 1}");
        await _app.RunAsync("grant select on names to analyst");

        var withNone = await MeasureAsync(new Budget("select *, # from t", 4, 2), analyst);
        await MeasureAsync(new Budget("select *, # from a10", withNone.Count, 2), analyst);

        // Once the lineage has expired, all ancestors are checked again at once.
        await MeasureAsync(new Budget("select *, # from a10", 4 * 11, 7), analyst, before: () => _app.Clock.Advance(UserStore.KeptFor));
    }

    [Fact]
    public async Task Instances_ThatShareAStore_SeeEachOthersWritesAndClosedRowsAtOnce()
    {
        await using var other = await RemoteApp.StartAsync(_app.Store);
        var analyst = await _app.AddUserAsync("analyst", "analyst");
        await _app.AddUserAsync("owner", "submitter");
        await _app.RunAsync("grant select on names to owner");
        Assert.Contains("[[100,0]]", await other.RunAsync("select count(*), sum(n)::int from t", analyst), StringComparison.Ordinal);

        await _app.RunAsync("update t set n = 1 where id < 5");
        Assert.Contains("[[100,5]]", await other.RunAsync("select count(*), sum(n)::int from t", analyst), StringComparison.Ordinal);
        await other.RunAsync("from t", analyst);

        await _app.RunAsync("insert into t select id, length(name) from names");
        Assert.Equal(HttpStatusCode.Forbidden, (await other.SendAsync("from t", analyst)).Status);
    }

    [Fact]
    public async Task Erasure_EmptiesTheCachedChunks_OfItsInstanceAndOfOneThatNextOpensTheTable()
    {
        await using var other = await RemoteApp.StartAsync(_app.Store);
        await _app.RunAsync("drop table t");
        await other.RunAsync("from names");
        var chunks = other.Get<FooterReader>().Chunks;
        Assert.NotEqual(0, chunks.Bytes);

        await _app.RunAsync("delete from names where id = 7");
        var table = await _app.Get<DatasetCatalog>().Log.FindAsync("names", default);
        await _app.Get<DatasetListing>().Upkeep.ForgetPastAsync(table!, default);

        Assert.Equal(0, _app.Get<FooterReader>().Chunks.Bytes);
        await other.RunAsync("GET datasets/names");
        Assert.Equal(0, chunks.Bytes);
        Assert.Equal(HttpStatusCode.BadRequest, (await other.SendAsync("from names at (version => 0)")).Status);
    }

    // A dropped table's folder is listed for blobs that have arrived since, and still holds the files that UNDROP needs.
    private static bool IsFileOfTable(ObjectInfo file) =>
        DatasetFolders.IsTableFile(file.Path) && !file.Path.StartsWith("dropped_", StringComparison.Ordinal);

    private static void AssertAtMost(int max, Budget budget, List<StorageRequest> requests) =>
        Assert.True(requests.Count <= max, $"{budget.Line}: {requests.Count} requests, not {max}\n{string.Join('\n', requests.Take(99))}");

    // Runs a line until it is warm, and asserts its budget.
    private async Task<List<StorageRequest>> MeasureAsync(Budget budget, string? key = null, Action? before = null)
    {
        await RunAsync();
        await RunAsync();
        _app.Store.Latency = budget.InSequence is null ? TimeSpan.Zero : s_latency;
        var requests = await RunAsync();
        for (var run = 1; run < MaxRuns && StorageRequest.InSequence(requests) > budget.InSequence; run++)
        {
            // On a busy machine, the computation before a concurrent request can outlast the others.
            _app.Store.Latency += 2 * s_latency;
            requests = await RunAsync();
        }

        _app.Store.Latency = TimeSpan.Zero;

        var inSequence = StorageRequest.InSequence(requests);
        output.WriteLine($"{requests.Count,5} requests{(budget.InSequence is null ? "" : $", {inSequence} in sequence")}: {budget.Line}");
        AssertAtMost(budget.Requests, budget, requests);
        Assert.False(inSequence > budget.InSequence, $"{budget.Line}: {inSequence} in sequence\n{string.Join('\n', requests)}");
        return requests;

        Task<List<StorageRequest>> RunAsync()
        {
            before?.Invoke();
            return _app.RequestsOfAsync(budget.Line.Replace("#", $"{++_number}", StringComparison.Ordinal), key);
        }
    }

    // The number of requests of a DROP TABLE.
    private async Task<int> DropAsync()
    {
        var name = $"dropped_{++_number}";
        await _app.RunAsync($"create table {name} as select 1 as n");
        await _app.RunAsync("GET datasets");
        var requests = await _app.RequestsOfAsync($"drop table {name}");
        Assert.DoesNotContain(requests.SelectMany(request => request.Listed), file => IsFileOfTable(file) && !file.Path.Contains(name));
        output.WriteLine($"{requests.Count,5} requests: drop table");
        return requests.Count;
    }

    // Copies a table as its commit would have stored it.
    private async Task AddTablesAsync(int count = Tables)
    {
        var objects = _app.Store.Objects;
        for (var i = 0; i < count; i++) await new ViewIndex(objects).AddTableAsync($"t{i}", default);
        foreach (var file in await objects.ListAsync(DatasetFolders.Container, "names/", default).ToListAsync())
        {
            var content = await objects.ReadAllAsync(file.Container, file.Path, default);
            for (var i = 0; i < count; i++) await WriteAsync($"t{i}/{file.Path["names/".Length..]}", content);
        }
    }

    private async Task AddCommitsAsync(string dataset)
    {
        var table = await _app.Get<DatasetCatalog>().Log.FindAsync(dataset, default);
        for (var version = table!.Version + 1; version <= Commits; version++)
            await WriteAsync(DeltaPath.Commit(dataset, version), Encoding.UTF8.GetBytes("""{"commitInfo":{"operation":"WRITE"}}"""));
        await _app.RunAsync($"insert into {dataset} values (-1, 0)"); // It writes the checkpoint.
    }

    private Task<ObjectInfo> WriteAsync(string path, byte[] content) =>
        _app.Store.Objects.WriteAsync(DatasetFolders.Container, path, new MemoryStream(content), WriteCondition.None, default);

    private sealed record Budget(string Line, int Requests, int? InSequence = null);
}
