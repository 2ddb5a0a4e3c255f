using Pipeline.Storage;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>SQL finds <c>sales</c> in any case, and nothing creates <c>SALES</c> beside it.</summary>
public sealed class TableCaseTests : IAsyncLifetime
{
    private const string Refusal = "'sales' exists, and SQL cannot tell names apart by case";

    private readonly BatchBed _bed;
    private StorageClient _store = null!;

    public TableCaseTests() => _bed = new BatchBed(over: store => _store = new StorageClient(store));

    private IEnumerable<string> Entries =>
        Directory.GetFileSystemEntries(_bed.Folder["datasets"]).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal);

    public async ValueTask InitializeAsync() => await _bed.SqlAsync("create table sales as from range(3) t(id)");

    public ValueTask DisposeAsync()
    {
        _bed.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("insert into SALES select id + 5 from Sales", "0 1 2 5 6 7")]
    [InlineData("insert into \"SALES\" values (9)", "0 1 2 9")]
    [InlineData("delete from SALES where id in (select max(id) from sales)", "0 1")]
    [InlineData("update Sales set id = 7 where SALES.id = 0", "1 2 7")]
    [InlineData("merge into SALES using (select 4 as id) s using (id) when not matched then insert", "0 1 2 4")]
    [InlineData("create or replace table SALES as select 8 as id", "8")]
    [InlineData("create table if not exists SALES (other int)", "0 1 2")]
    [InlineData("alter table SALES add column n int", "0,- 1,- 2,-")]
    [InlineData("truncate SALES", "")]
    public async Task Statement_WithTheNameInAnotherCase_ChangesTheOneTable(string sql, string expected)
    {
        await _bed.SqlAsync(sql);

        Assert.Equal(expected, await _bed.SqlAsync("from SaLeS"));
        Assert.Equal(["sales"], Entries);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Views_InAnotherCase_AreFoundRefreshedAndDropped()
    {
        await _bed.SqlAsync("create view Big as from SALES where id > 0");
        await _bed.SqlAsync("create or replace view BIG as from SALES where id > 1");
        await _bed.SqlAsync("create materialized view Kept as from big");
        await _bed.SqlAsync("insert into sales values (5)");
        await _bed.SqlAsync("refresh materialized view KEPT");
        Assert.Equal("2 5", await _bed.SqlAsync("from kept"));

        await _bed.SqlAsync("alter table SALES rename to Sold");
        await _bed.SqlAsync("drop view big purge");
        await _bed.SqlAsync("drop materialized view if exists kept purge");

        Assert.Equal(["Sold"], (await StoredData.PathsAsync(_store)).Select(path => path.Split('/')[0]).Distinct());
        await _bed.SqlAsync("create table kept as select 7 as n");
        Assert.Equal("7", await _bed.SqlAsync("from kept"));
    }

    [Theory]
    [InlineData("create table SALES (id int)", "'sales' already exists")]
    [InlineData("create view SALES as select 1", "'sales' is a table")]
    [InlineData("create materialized view SALES as select 1", "'sales' is a table")]
    [InlineData("alter table other rename to SALES", Refusal)]
    public async Task Statement_ThatWouldCreateASecondSpelling_IsRejected(string sql, string expected)
    {
        await _bed.SqlAsync("create table other (id int)");

        Assert.Contains(expected, await _bed.RejectionAsync(sql), StringComparison.Ordinal);
    }

    [Fact]
    public async Task JobAndUpload_ToASecondSpelling_AreRejected()
    {
        var job = await _bed.RefusedAsync("select 1", new { output = new { dataset = "Sales", mode = "replace" } });
        var upload = await Assert.ThrowsAsync<StorageException>(
            () => _bed.Get<DatasetWriter>().WriteAsync("SALES", "a.csv", new MemoryStream("id\n1\n"u8.ToArray()), default));

        Assert.Contains(Refusal, job, StringComparison.Ordinal);
        Assert.Contains(Refusal, upload.Message, StringComparison.Ordinal);
        Assert.Equal(["sales"], Entries);
    }

    [Fact]
    public async Task Stream_WithNamesInAnotherCase_ReadsTheTableAndCreatesNoSecond()
    {
        using var bed = new StreamBed();
        await using var host = bed.Host();
        await bed.WriteDatasetAsync("sales", "select 'a' as symbol, 7 as n");
        var spec = StreamBed.Spec("select n from trades join sales using (symbol)", """ "tables": { "SALES": "SALES" } """);
        await host.PutAsync("one", spec);
        bed.Trade(0, 1, "a", 1, 0);
        await host.DeliverAsync(0, 0, 1);

        var error = await Assert.ThrowsAsync<SpecException>(
            () => host.PutAsync("two", spec.Replace("\"record\": \"all\"", "\"dataset\": \"Sales\"", StringComparison.Ordinal)));

        Assert.Equal(["[7]"], bed.Sink.Rows());
        Assert.Contains(Refusal, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Creators_ThatRace_LeaveOneName()
    {
        var names = _bed.Get<DatasetCatalog>().Names;
        var mayWrite = new TaskCompletionSource();
        var isWriting = new TaskCompletionSource();
        var first = names.CreateAsync("stock", async () =>
        {
            isWriting.SetResult();
            await mayWrite.Task;
            return await WriteAsync("stock");
        }, default);
        await isWriting.Task;
        // The second has found no dataset, and withdraws its claim.
        _store.After = call => Task.FromResult(call.Method == "DELETE" && mayWrite.TrySetResult());

        await Assert.ThrowsAsync<StorageException>(() => names.CreateAsync("STOCK", () => WriteAsync("STOCK"), default));

        await first;
        Assert.Equal(["sales", "stock"], Entries);

        Task<ObjectInfo> WriteAsync(string name) =>
            _store.WriteAsync("datasets", $"{name}/a.txt", Stream.Null, WriteCondition.None, default);
    }

    [Fact]
    public async Task Jobs_PlannedBeforeEitherCommits_CreateOneTable()
    {
        var first = await _bed.BeginAsync("create table stock as select 1");
        var second = await _bed.BeginAsync("create table STOCK as select 2");

        await _bed.EndAsync(first);

        Assert.Contains("'stock' exists", await _bed.EndAsync(second), StringComparison.Ordinal);
        Assert.Equal("1", await _bed.SqlAsync("from STOCK"));
    }

    [Fact]
    public async Task StoredPair_IsUsedByItsExactNames_AndAmbiguityIsRejected()
    {
        Assert.SkipWhen(Directory.Exists(_bed.Folder["datasets", "SALES"]), "This file system cannot store both names.");
        _bed.Add("SALES/a.parquet", "select 10::bigint as id");

        await _bed.SqlAsync("insert into SALES values (11)");

        Assert.Equal("10 11", await _bed.SqlAsync("from SALES"));
        Assert.Equal("0 1 2", await _bed.SqlAsync("from sales"));
        Assert.Equal("0 1 10 11 2", await _bed.SqlAsync("from a union from b", new { tables = new { a = "sales", b = "SALES" } }));
        string[] ambiguous =
        [
            "from Sales", "drop table Sales", "from sales union from SALES", "insert into SALES from sales",
            "delete from SALES where id in (from sales)",
        ];
        foreach (var sql in ambiguous)
        {
            var spec = await StatementRuns.SpecAsync(sql);
            await Assert.ThrowsAsync<SpecException>(() => _bed.ExpandAsync(spec));
        }
    }

    [Fact]
    public async Task Workflow_StepThatReadsAnEarlierOutputInAnotherCase_GetsThatDataset()
    {
        var spec = await _bed.ExpandAsync("""
            { "kind": "workflow", "name": "w", "steps": {
              "a": { "query": "create table Daily as from SALES" }, "b": { "query": "insert into DAILY from daily" } } }
            """);

        Assert.Equal("""{"daily":"Daily"}""", spec!["steps"]!["b"]!["tables"]!.ToJsonString());
    }

    [Fact]
    public async Task Resolve_OfTheExactNameOfACachedTable_ListsNothing()
    {
        var store = StorageClient.Remote(_store);
        using var log = new DeltaLog(store, TimeProvider.System);
        await log.FindAsync("sales", default);
        store.Take();

        Assert.Equal("sales", await new RelationCatalog(store, log).Names.ResolveAsync("sales", default));

        Assert.Equal((2, 0), store.Take());
    }

    [Fact]
    public async Task Resolve_BehindAThousandFilesOfOtherDatasets_FindsTheName()
    {
        var store = new MemoryStore();
        foreach (var path in Enumerable.Range(0, 1_100).Select(i => $"sAa/{i}.parquet").Append("sAlEs/a.parquet"))
            await store.WriteAsync("datasets", path, Stream.Null, WriteCondition.None, default);

        Assert.Equal("sAlEs", await new DatasetNames(store).ResolveAsync("SALES", default));
    }
}
