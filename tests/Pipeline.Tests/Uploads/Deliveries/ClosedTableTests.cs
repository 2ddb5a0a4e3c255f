using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>A closed table keeps its rows and its health until it is reopened.</summary>
[Trait("Tier", "Full")]
public sealed class ClosedTableTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly ClusterSession _session = new(shared.Cluster);

    [Fact]
    public async Task ClosedTable_RejectsEveryWrite_UntilTheStatementInTheErrorReopensIt()
    {
        const string Reopen = """ALTER TABLE "books.march" SET TBLPROPERTIES ('pipeline.closed' = 'false')""";
        const string Table = "books.march";
        await File.WriteAllTextAsync(Path.Combine(shared.Cluster.Lake, "late.csv"), "n\n5\n");
        await _session.RunAsync(
            "create schema books", $"create table {Table} as select 1 n", $"insert into {Table} values (2)", Close(Table));
        string[] statements =
        [
            "insert into @ values (3)", "update @ set n = 9", "delete from @ where n = 1", "truncate @", "copy into @ from 'lake:late.csv'",
            "merge into @ t using (select 7 n) s on t.n = s.n when not matched then insert values (s.n)",
            "create or replace table @ as select 4 n", "alter table @ add column m int", "alter table @ add check (n > 0)",
            "alter table @ set (decimal = 'comma')", "alter table @ rename to april", "drop table @", "drop table @ purge",
            "drop schema books cascade",
        ];

        foreach (var statement in statements)
            AssertClosed(await _session.TryAsync(statement.Replace("@", Table, StringComparison.Ordinal)));
        AssertClosed(await _session.SendAsync(HttpMethod.Put, $"datasets/{Table}/files/a.csv", "n\n6\n"));
        AssertClosed(await _session.SendAsync(HttpMethod.Post, $"datasets/{Table}/restore?version=0"));
        AssertClosed(await _session.SendAsync(HttpMethod.Delete, $"datasets/{Table}"));
        var job = await _session.RunJobAsync("select 8 n", output: new { dataset = Table, mode = "append" });
        Assert.Contains(Reopen, job.Error!.Message);

        await _session.RunAsync($"comment on table {Table} is 'sent'", $"optimize {Table}");
        Assert.Contains(TableConstraints.Feature, (await LogOfAsync(Table)).Protocol.WriterFeatures!);
        Assert.Contains("('pipeline.closed' = 'true');", await _session.RunAsync($"show create table {Table}"));
        Assert.Equal("1 2 3", await _session.RunAsync(Reopen, $"insert into {Table} values (3)", $"from {Table}"));
        Assert.DoesNotContain(TableConstraints.Feature, (await LogOfAsync(Table)).Protocol.WriterFeatures!);

        static void AssertClosed(Reply reply) => Assert.Contains(Reopen, Assert.IsType<Reply.Failed>(reply).Message);
    }

    [Fact]
    public async Task UploadedLog_CannotChangeAClosedTable_ButMayCloseAndReopenANewOne()
    {
        const string Reopen = "alter table sealed set tblproperties ('pipeline.closed' = 'false')";
        await _session.RunAsync("create table sealed as select 1 n", Close("sealed"));
        var table = await LogOfAsync("sealed");
        var removal = $$$"""{"remove":{"path":"{{{table.Files.Values.Single().Path}}}","dataChange":true}}""";

        var reply = await UploadAsync("sealed", table.Version + 1, removal);

        Assert.Contains("is closed", Assert.IsType<Reply.Failed>(reply).Message);
        Assert.Equal("1", await _session.RunAsync("from sealed"));

        await _session.RunAsync(Reopen, "delete from sealed");
        for (var version = 0; version <= table.Version + 2; version++)
        {
            var entry = await shared.Cluster.Storage.Objects.TryReadAllAsync(
                DatasetFolders.Container, DeltaPath.Commit("sealed", version), default);
            Assert.IsType<Reply.Done>(await UploadAsync("twin", version, System.Text.Encoding.UTF8.GetString(entry!)));
            if (version == table.Version) Assert.IsType<Reply.Failed>(await UploadAsync("twin", version + 1, removal));
        }

        Assert.Empty((await LogOfAsync("twin")).Files);

        Task<Reply> UploadAsync(string dataset, long version, string entry) =>
            _session.SendAsync(HttpMethod.Put, $"datasets/{dataset}/files/_delta_log/{version:D20}.json", entry);
    }

    [Fact]
    public async Task Transaction_ThatHasWrittenBeforeTheClosing_CannotCommit()
    {
        var writer = new ClusterSession(shared.Cluster);
        await _session.RunAsync("create table raced as select 1 n");
        await writer.RunAsync("begin", "insert into raced values (2)");

        await _session.RunAsync(Close("raced"));

        Assert.Equal(ErrorCodes.WriteConflict, await writer.FailAsync("commit"));
        Assert.Equal("1", await _session.RunAsync("from raced"));
    }

    [Fact]
    public async Task Erasure_RemovesRowsFromAClosedTable_WhichStaysClosed()
    {
        await _session.RunAsync("create table people as from (values ('ada', 1), ('bob', 2)) v(who, n)", Close("people"));

        Assert.IsType<Reply.Done>(await _session.SendAsync(HttpMethod.Post, "subjects/forget", """{ "match": ["who=ada"] }"""));

        Assert.Equal("bob:2", await _session.RunAsync("from people"));
        await _session.FailAsync("delete from people");
    }

    [Fact]
    public async Task FileCopiedIntoAClosedTable_IsListed_AndLoadsOnceTheTableIsReopened()
    {
        var folder = new DeliveryFolder(shared.Cluster, "till");
        await folder.DeliverAsync("a.csv", "shop,n\n1,100\n");
        await _session.RunAsync("alter table till set (closed = true)");

        await folder.DeliverAsync("a.csv", "shop,n\n1,90\n");

        Assert.Equal("1:100", await _session.RunAsync("from till"));
        Assert.Null((await folder.DescribeAsync()).Health);
        Assert.Contains("To reopen it", await _session.RunAsync("select notes from information_schema.files where table_name = 'till'"));
        await _session.RunAsync("alter table till unset tblproperties if exists ('pipeline.closed')");
        await folder.LoadAsync();
        Assert.Equal("1:90", await _session.RunAsync("from till"));
    }

    [Fact]
    public async Task ClosedTable_AndWhatIsMadeOnlyFromIt_StayHealthy_WhileItsSourceIsNot()
    {
        var folder = new DeliveryFolder(shared.Cluster, "live");
        await folder.DeliverAsync("a.csv", "shop,n\n1,100\n");
        await _session.RunAsync("create table frozen as from live", Close("frozen"), "create table summed as select sum(n) n from frozen",
            "create table thawed as from live", "create table mixed as select n from summed union all select n from thawed");

        await folder.CopyAsync("b.csv", "shop,n\n2,VOID\n");
        await folder.DeliverAsync("c.csv", "shop,n\n3,30\n");
        shared.Cluster.Clock.Advance(TableHealth.CachedFor);

        Assert.Null((await folder.DescribeAsync("frozen")).Health);
        Assert.Null((await folder.QueryAsync("from frozen, summed")).Warnings);
        Assert.Equal("Degraded", (await folder.DescribeAsync("mixed")).Health);
    }

    [Fact]
    public async Task Retention_ThatATableSets_KeepsItsVersionsBeyondTheDefault()
    {
        await _session.RunAsync(
            "create table kept tblproperties (delta.deletedFileRetentionDuration = '3 weeks') as select 1 n", "update kept set n = 2",
            "create table usual as select 1 n", "update usual set n = 2",
            "alter table kept set tblproperties ('delta.logRetentionDuration' = 'interval 400 days')");

        await shared.Cluster.PassDaysAsync(8);

        Assert.Equal("1", await _session.RunAsync("from kept at (version => 0)"));
        await _session.FailAsync("from usual at (version => 0)");
        Assert.Contains(
            "TBLPROPERTIES ('delta.deletedFileRetentionDuration' = 'interval 21 days', 'delta.logRetentionDuration' = 'interval 400 days')",
            await _session.RunAsync("show create table kept"));
    }

    [Theory]
    [InlineData("alter table odd set tblproperties ('delta.logRetentionDuration' = 'interval 3 months')", "hours, days or weeks")]
    [InlineData("alter table odd set tblproperties ('delta.logRetentionDuration' = '1e30 days')", "up to 100 years")]
    [InlineData("alter table odd set tblproperties ('delta.deletedFileRetentionDuration' = '0 hours')", "hours, days or weeks")]
    [InlineData("alter table odd set tblproperties ('delta.enableDeletionVectors' = true)", "The properties are")]
    [InlineData("alter table odd set (closed = 'yes')", "Use 'true' or 'false'")]
    [InlineData("alter table absent set (closed = true)", "There is no dataset")]
    [InlineData("create table even with (closed = true) as select 1 n", "close it with ALTER TABLE")]
    public async Task Property_ThatIsNotValid_IsRejected(string statement, string expected)
    {
        await _session.RunAsync("create table if not exists odd as select 1 n");

        Assert.Contains(expected, Assert.IsType<Reply.Failed>(await _session.TryAsync(statement)).Message);
    }

    [Fact]
    public async Task Table_ThatReadsACopiedParquetBlob_CannotBeClosed()
    {
        using var duck = new Storage.DuckDb();
        var (folder, local) = (new DeliveryFolder(shared.Cluster, "in_place"), Path.Combine(shared.Cluster.Lake, "rows.parquet"));
        duck.Write("from range(3) r(n)", local);
        await folder.CopyAsync("a.parquet", await File.ReadAllBytesAsync(local));
        await folder.LoadAsync();

        Assert.Equal(ErrorCodes.NotSupported, await _session.FailAsync(Close("in_place")));
    }

    internal static string Close(string table) => $"alter table {table} set tblproperties ('pipeline.closed' = 'true')";

    private async Task<DeltaSnapshot> LogOfAsync(string table) =>
        (await shared.Cluster.AnyHost().Get<DatasetCatalog>().Log.FindAsync(table, default))!;
}
