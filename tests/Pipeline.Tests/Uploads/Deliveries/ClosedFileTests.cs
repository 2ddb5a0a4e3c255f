using System.Text;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>A closed table lists the deliveries that it was computed from, and what has become of them.</summary>
[Trait("Tier", "Full")]
public sealed class ClosedFileTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly ClusterSession _session = new(shared.Cluster);

    [Fact]
    public async Task List_HasTheFilesThatWereRead_AndTheLaterChangesOfTheirPeriod_AlsoWithoutTheSource()
    {
        var folder = await CreateAsync(
            "sales", ("feb.csv", "02-28,1"), ("a.csv", "03-01,100"), ("b.csv", "03-02,20"), ("c.csv", "03-03,3"));
        await _session.RunAsync("optimize sales", $"create table march as {TotalOf("sales")}");
        await DeliverAsync(folder, ("late.csv", "03-04,4"), ("april.csv", "04-01,5"));

        await _session.RunAsync(ClosedTableTests.Close("march"));

        await DeliverAsync(folder, ("a.csv", "03-01,90"), ("may.csv", "05-01,6"));
        await folder.DeleteFileAsync("b.csv");
        await _session.RunAsync("optimize sales");
        Assert.Equal("a.csv:False:added a.csv:True:replaced b.csv:True:removed c.csv:True: late.csv:False:added", await ListAsync("march"));
        await _session.RunAsync("drop table sales purge", "alter table march reset (closed)", ClosedTableTests.Close("march"));
        Assert.Equal("a.csv:True:unknown b.csv:True:unknown c.csv:True:unknown", await ListAsync("march"));
        Assert.Equal("123", await _session.RunAsync("select total::int from march"));
    }

    [Fact]
    public async Task List_FollowsAReportsPartitionToItsFiles_AfterTheVersionsHaveExpired()
    {
        var folder = await CreateAsync("tills", ("a.csv", "03-01,100"), ("b.csv", "04-01,20"));
        foreach (var month in (string[])["03", "04"])
        {
            var query = "select last_day(day) as month_end, sum(n) as total from tills "
                + $"where last_day(day) = last_day(date '2026-{month}-01') group by 1";
            var output = new { dataset = "report", mode = "replace-partitions", partitionBy = (string[])["month_end"] };
            Assert.Null((await _session.RunJobAsync(query, output: output)).Error);
        }

        await DeliverAsync(folder, ("c.csv", "05-01,3"));
        await _session.RunAsync("optimize tills");
        await shared.Cluster.PassDaysAsync(1);
        await ForgetVersionsAsync("tills");
        await _session.RunAsync(
            "begin", "create table sent as from report where month_end = '2026-03-31'", ClosedTableTests.Close("sent"), "commit");

        Assert.Equal("a.csv:True:", await ListAsync("sent"));
    }

    [Fact]
    public async Task Closing_WarnsOfFilesThatAreNotLoaded_AndOfAListThatItCannotMake()
    {
        var folder = await CreateAsync("doubts", ("a.csv", "03-01,100"), ("b.csv", "03-02,VOID"));
        await _session.RunAsync($"create table partial as {TotalOf("doubts")}", "create table added (total bigint)",
            $"insert into added {TotalOf("doubts")}", "create table unrelated as select 1 n");

        Assert.Contains("1 delivered file flagged or not loaded", Assert.Single(await CloseAsync("partial")));
        Assert.Contains("is incomplete", Assert.Single(await CloseAsync("added")));
        Assert.Empty(await CloseAsync("unrelated"));
        Assert.Equal("added:doubts::unknown partial:doubts:a.csv:loaded partial:doubts:b.csv:not loaded", await _session.RunAsync(
            "select table_name, source_table, file_name, state from information_schema.closed_files where source_table = 'doubts'"));

        async Task<IReadOnlyList<string>> CloseAsync(string table) =>
            (await _session.RunJobAsync(ClosedTableTests.Close(table))).Output!.Warnings ?? [];
    }

    [Fact]
    public async Task List_OfASourceThatTheUserMayNotRead_IsLeftOutWithAWarning()
    {
        var folder = await CreateAsync("secret", ("a.csv", "03-01,100"));
        var key = await shared.Cluster.AddUserAsync("auditor", "analyst");
        await _session.RunAsync("revoke all on secret from public", $"create table shown as {TotalOf("secret")}",
            "grant select on shown to auditor", ClosedTableTests.Close("shown"));
        shared.Cluster.ExpireCaches();
        Assert.Single((await folder.QueryAsync("from shown", key)).Rows);

        var result = await folder.QueryAsync("from information_schema.closed_files where table_name = 'shown'", key);

        Assert.Empty(result.Rows);
        Assert.Contains("'shown' from sources that you may not read", Assert.Single(result.Warnings!));
        Assert.Equal("a.csv:True:", await ListAsync("shown"));
    }

    [Fact]
    public async Task Erasure_MasksAPersonInTheNamesOfTheList_AndInTheLog()
    {
        var folder = new DeliveryFolder(shared.Cluster, "orders");
        await folder.CopyAsync("adams-12.csv", "who,id,n\nadams,13,2\n");
        await folder.DeliverAsync("ada-12.csv", "who,id,n\nada,12,1\n");
        await _session.RunAsync("create table ordered as select sum(n) as total from orders", ClosedTableTests.Close("ordered"));

        await _session.SendAsync(HttpMethod.Post, "subjects/forget", """{ "match": ["who=ada", "id=12"] }""");

        Assert.Equal("[erased]-12.csv:True:removed adams-12.csv:True:", await ListAsync("ordered"));
        var store = shared.Cluster.Storage.Objects;
        await foreach (var file in store.ListAsync(DatasetFolders.Container, "ordered/", default))
            Assert.DoesNotContain("ada-12", Encoding.UTF8.GetString((await store.TryReadAllAsync(file.Container, file.Path, default))!));
    }

    private static string TotalOf(string table) => $"select sum(n) as total from {table} where day between '2026-03-01' and '2026-03-31'";

    private static async Task DeliverAsync(DeliveryFolder folder, params (string Name, string Row)[] files)
    {
        foreach (var (name, row) in files) await folder.CopyAsync(name, $"day,n\n2026-{row}\n");
        await folder.LoadAsync();
    }

    private async Task<DeliveryFolder> CreateAsync(string table, params (string Name, string Row)[] files)
    {
        var folder = new DeliveryFolder(shared.Cluster, table);
        await _session.RunAsync($"create table {table} (day date, n int)");
        await DeliverAsync(folder, files);
        return folder;
    }

    private async Task ForgetVersionsAsync(string table)
    {
        var listing = shared.Cluster.AnyHost().Get<DatasetListing>();
        await listing.Upkeep.ForgetPastAsync((await listing.Log.FindAsync(table, default))!, default);
        foreach (var host in shared.Cluster.Hosts) host.Get<DatasetCatalog>().Log.Purge(table);
    }

    private Task<string> ListAsync(string table) =>
        _session.RunAsync($"select file_name, is_included, later_change from information_schema.closed_files where table_name = '{table}'");
}
