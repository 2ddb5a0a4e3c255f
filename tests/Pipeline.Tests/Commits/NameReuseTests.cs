using Pipeline.Storage;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Uploads.Deliveries;

namespace Pipeline.Tests.Commits;

/// <summary>A dropped table leaves its log's entries taken, and its name free for anything.</summary>
[Trait("Tier", "Full")]
public sealed class NameReuseTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private const string Container = DatasetFolders.Container;

    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _sql = new(shared.Cluster);

    [Fact]
    public async Task Table_OnAUsedName_CountsItsOwnVersions_AndKeepsThemThroughRenames()
    {
        await _sql.RunAsync("create table t as select 0 n", "insert into t values (0)", "drop table t");
        await _sql.RunAsync("create table t as select 1 n", "insert into t values (2)");
        await _sql.RunAsync("alter table t rename to u", "insert into u values (3)", "alter table u rename to t");
        await _sql.RunAsync("drop table t", "undrop table t", "delete from t where n = 1");

        string[] versions = ["1", "1 2", "1 2", "1 2 3", "1 2 3", "1 2 3", "1 2 3", "2 3"];
        foreach (var (version, rows) in versions.Index()) Assert.Equal(rows, await _sql.RunAsync($"from t at (version => {version})"));
    }

    [Fact]
    public async Task Rebuild_InATransaction_WritesNoEntryOfALiveTableTwice()
    {
        _cluster.Storage.TakeRequests();

        await _sql.RunAsync("begin", "create table m as select 1 n", "commit", "begin", "create table next as select 2 n");
        await _sql.RunAsync("alter table m rename to m_old", "alter table next rename to m", "commit");

        var entries = _cluster.Storage.TakeRequests().Where(request => request.IsChange).Select(request => request.FullPath)
            .Where(path => path.StartsWith("datasets/m", StringComparison.Ordinal) && DeltaPath.Parse(path) is not null).ToList();
        Assert.NotEmpty(entries);
        Assert.Distinct(entries);
    }

    [Fact]
    public async Task Name_OfAPurgedTable_HasNoValuesLeft_AndTakesAViewAFolderOrAnotherCase()
    {
        await _sql.RunAsync("create table free as select 'confidential' s", "drop table free purge");

        foreach (var path in PathsOf("free")) Assert.Equal(-1, (await ReadAsync(path)).AsSpan().IndexOf("confidential"u8));
        Assert.DoesNotContain("free", await _sql.RunAsync("show tables"), StringComparison.Ordinal);
        Assert.Equal("1", await _sql.RunAsync("create view free as select 1 n", "from free"));
        Assert.Equal("2", await _sql.RunAsync("drop view free", "create table \"Free\" as select 2 n", "from free"));
        var file = await ReadAsync(PathsOf("Free").Single(DatasetFolders.IsTableFile));
        await _sql.RunAsync("drop table free");
        await WriteAsync("free/copied.parquet", file);
        Assert.Equal("2", await _sql.RunAsync("from free"));
        Assert.Equal("2 3", await _sql.RunAsync("insert into free values (3)", "from free"));
    }

    [Fact]
    public async Task Undrop_OfAClosedTable_EndsTheGrantsThatAnotherTableOfItsNameHasGot()
    {
        await _sql.RunAsync("create table plans as select 1 n", "revoke all on plans from public", "drop table plans");
        await _sql.RunAsync("create table plans as select 2 n", "grant select on plans to analyst", "alter table plans rename to drafts");

        var job = await _cluster.WaitForJobAsync(await _cluster.AnyHost().SendAsync(HttpMethod.Post, "query", "undrop table plans"));

        _cluster.ExpireCaches();
        Assert.Contains(job.Output!.Warnings!, warning => warning.Contains("to user:analyst have ended", StringComparison.Ordinal));
        Assert.IsType<Reply.Failed>(await shared.Analyst.TryAsync("from plans"));
        Assert.Equal("2", await shared.Analyst.RunAsync("from drafts"));
    }

    [Fact]
    public async Task Insert_ThatIsRepeatedAfterItsTableWasRenamed_LeavesTheNextTableOfTheNameAlone()
    {
        await _sql.RunAsync("create table today as select 1 n");
        using var held = _cluster.Storage.Hold(request => request is { IsChange: true, FullPath: "datasets/today/_SUCCESS" });
        var inserting = new ClusterSession(_cluster).TryAsync("insert into today values (2)");
        var afterCommit = await held.Sent;
        await _sql.RunAsync("alter table today rename to yesterday", "create table today as select 3 n");

        await _cluster.RestartAsync(afterCommit);
        await _cluster.SkipWaitsAsync(inserting);

        Assert.Equal(("1 2", "3"), (await _sql.RunAsync("from yesterday"), await _sql.RunAsync("from today")));
    }

    [Fact]
    public async Task Rename_ThatLosesAConflict_LeavesNoRetentionOnTheNewName()
    {
        const string Rename = "alter table visits rename to stays";
        await _sql.RunAsync("create table visits as select now() seen");
        await _sql.SendAsync(HttpMethod.Put, "datasets/visits/retention", """{ "column": "seen", "keep": "30d" }""");
        using var held = _cluster.Storage.Hold(sent => sent is { IsChange: true, FullPath: $"datasets/stays/{RowRetention.FileName}" });
        var renaming = new ClusterSession(_cluster).FailAsync(Rename);
        await held.Sent;

        await _sql.RunAsync("insert into visits values (now())");
        held.Release();

        Assert.Equal(ErrorCodes.WriteConflict, await renaming);
        Assert.Empty(await StoredData.PathsAsync(_cluster.Storage.Objects, "stays/"));
        Assert.Equal("2", await _sql.RunAsync(Rename, "select count(*) from stays"));
        Assert.Contains($"stays/{RowRetention.FileName}", PathsOf("stays"));
    }

    [Theory]
    [InlineData("by_job")]
    [InlineData("by_request")]
    public async Task Blob_CopiedAfterAKilledDeletion_BecomesTheNextTable(string table)
    {
        await _sql.RunAsync($"create table {table} as select 1 n");
        using var held = _cluster.Storage.Hold(
            request => request.Method == "PUT" && request.FullPath == $"{Container}/{DeltaPath.Commit(table, 1)}");
        var deleting = table == "by_job" ? _sql.TryAsync($"drop table {table}") : _sql.SendAsync(HttpMethod.Delete, $"datasets/{table}");
        await _cluster.RestartAsync(await held.Sent);
        held.Release();
        await _cluster.SkipWaitsAsync(deleting);
        await _cluster.SettleAsync();

        await new DeliveryFolder(_cluster, table).DeliverAsync("a.csv", "n,m\n2,3\n");

        Assert.Equal("2:3", await _sql.RunAsync($"from {table}"));
        var jobs = await _cluster.AnyHost().SendAsync(HttpMethod.Get, "jobs?status=Failed");
        Assert.DoesNotContain(table, jobs.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("wanted", true, "2")]
    [InlineData("unwanted", false, "1")]
    public async Task Name_ThatAnIdleTransactionHasReserved_IsFreedOnlyForACopiedBlob(string table, bool isCopied, string expected)
    {
        using var duck = new DuckDb();
        var (local, source) = (Path.Combine(_cluster.Lake, $"{table}.parquet"), new DeliveryFolder(_cluster, $"{table}_old"));
        duck.Write("select 1 n", local);
        await source.CopyAsync("plain.parquet", await File.ReadAllBytesAsync(local));
        await source.LoadAsync();
        await _sql.RunAsync("begin", $"alter table {table}_old rename to {table}");
        _cluster.Clock.Advance(TimeSpan.FromMinutes(2));
        var folder = new DeliveryFolder(_cluster, table);

        await (isCopied ? folder.DeliverAsync("a.csv", "n\n2\n") : folder.LoadAsync());

        Assert.Equal(isCopied, await _sql.TryAsync("commit") is Reply.Failed);
        Assert.Equal(expected, await new ClusterSession(_cluster).RunAsync($"from {table}"));
    }

    [Fact]
    public async Task Deletion_ThatIsMinutesLate_LeavesTheNextViewOfItsNameAlone()
    {
        await _sql.RunAsync("create view shown as select 1 n");
        using var held = _cluster.Storage.Hold(request => request is { Method: "DELETE", FullPath: "datasets/shown/_view.json" });
        var dropping = new ClusterSession(_cluster).TryAsync("drop view shown");
        await held.Sent;
        _cluster.Clock.Advance(TimeSpan.FromMinutes(2));

        // The task hub has taken the statement over from its request.
        await _cluster.SkipWaitsAsync(Poll.ValueAsync(() => PathsOf("shown"), paths => !paths.Contains("shown/_view.json")));
        await _sql.RunAsync("create view shown as select 2 n");
        held.Release();
        await dropping;

        Assert.Equal("2", await _sql.RunAsync("from shown"));
    }

    [Fact]
    public async Task DeltaTable_CopiedOverAVacantLog_IsReported_AndOpensAfterTheRemedy()
    {
        await _sql.RunAsync("create table saved as select 1 n", "create table lost as select 2 n", "drop table lost");

        await CopyAsync();
        Assert.Contains("Delete the dataset", $"{await _sql.TryAsync("from lost")}", StringComparison.Ordinal);
        Assert.IsType<Reply.Done>(await _sql.SendAsync(HttpMethod.Delete, "datasets/lost"));
        await CopyAsync();

        Assert.Equal("1", await _sql.RunAsync("from lost"));

        async Task CopyAsync()
        {
            foreach (var path in PathsOf("saved")) await WriteAsync($"lost{path["saved".Length..]}", await ReadAsync(path));
        }
    }

    [Fact]
    public async Task Log_WhoseCopyEndsWithinItsEmptiedEntries_BreaksNoList_AndCanBeDeleted()
    {
        await _sql.RunAsync("create table whole as select 1 n", "drop table whole");
        await WriteAsync(DeltaPath.Commit("half", 0), await ReadAsync(DeltaPath.Commit("whole", 0)));

        Assert.Contains("half", await _sql.RunAsync("show tables"), StringComparison.Ordinal);
        await _sql.SendAsync(HttpMethod.Delete, "datasets/half");

        Assert.Empty(PathsOf("half"));
    }

    [Fact]
    public async Task VacantLog_IsRemovedAfterTheRetention_AndACreateThatIsLateForThatStartsOver()
    {
        await _sql.RunAsync("create table old as select 1 n", "drop table old");
        var host = _cluster.Hosts[0];
        await ExpireAsync(days: 6);
        Assert.NotEmpty(PathsOf("old"));
        using var held = _cluster.Storage.Hold(request => request.IsChange && DeltaPath.Parse(request.FullPath) is not null);
        var creating = host.Get<TableCommitter>()
            .CommitAsync("old", _ => new TableChange("WRITE") { Columns = [new("n", "INTEGER")] }, default);
        await held.Sent;

        await ExpireAsync(days: 2);
        Assert.Empty(PathsOf("old"));
        held.Release();
        await creating;

        Assert.Equal([DeltaPath.Commit("old", 0)], PathsOf("old"));

        async Task ExpireAsync(int days)
        {
            _cluster.Clock.Advance(TimeSpan.FromDays(days));
            await new RecycleBin(host.Get<DatasetCatalog>(), _cluster.Clock).ExpireAsync(default);
            await host.Get<TableCommitter>().Deletion.ExpireAsync(host.Get<DatasetCatalog>().Relations, default);
        }
    }

    private List<string> PathsOf(string name) => [.. _cluster.Storage.Paths(Container).Where(path => path.Split('/')[0] == name)];

    private Task<byte[]> ReadAsync(string path) => _cluster.Storage.Objects.ReadAllAsync(Container, path, default);

    private Task<ObjectInfo> WriteAsync(string path, byte[] content) =>
        _cluster.Storage.Objects.WriteAsync(Container, path, new MemoryStream(content), WriteCondition.None, default);
}
