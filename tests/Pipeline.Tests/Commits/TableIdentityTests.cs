using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Commits;

/// <summary>Grants, policies and the positions of readers follow a table's rows, whichever name those have.</summary>
[Trait("Tier", "Full")]
public sealed class TableIdentityTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private const string Policy = """{ "regions": ["westeurope"] }""";

    private readonly ClusterSession _sql = new(shared.Cluster);

    [Fact]
    public async Task Table_ThatIsClosedAfterASwap_ClosesItsCopiesAndItsVersionsUnderTheOldName()
    {
        await _sql.RunAsync("create table s as select 1 n", "create table early as from s");
        await _sql.RunAsync("begin", "alter table s rename to s_raw", "create table s as select 2 n", "commit");
        await _sql.RunAsync("create table late as from s", "create table past as from s at (version => 0)");

        foreach (var step in (string[])["alter table s_raw rename to s_x; revoke all on s_x from public", "drop table s_x"])
        {
            await _sql.RunAsync(step.Split("; "));
            Assert.Equal(["s", "late"], await ReadableAsync("s", "late", "early", "past", "s at (version => 0)"));
        }

        Assert.IsType<Reply.Done>(await _sql.SendAsync(HttpMethod.Post, "datasets/s/restore?version=0"));
        Assert.Empty(await ReadableAsync("s"));
    }

    [Fact]
    public async Task Rebuild_OfAClosedTable_ChangesNoRightOnWhatWasMadeOfIt()
    {
        await _sql.RunAsync("create table m as select 1 n", "revoke all on m from public", "create table granted as from m");
        await _sql.RunAsync("create table derived as from m", "grant select on granted to analyst");

        await _sql.RunAsync("begin", "alter table m rename to m_backup", "create table m as select 2 n", "commit");
        Assert.Equal(["granted"], await ReadableAsync("m", "m_backup", "granted", "derived"));
        await _sql.RunAsync("drop table m_backup", "grant select on m to analyst");

        // The copy has the row from before the grant, until it is made again.
        Assert.Equal(["m", "granted"], await ReadableAsync("m", "granted", "derived"));
        await _sql.RunAsync("create or replace table derived as from m");
        Assert.Equal(["derived"], await ReadableAsync("derived"));
    }

    [Fact]
    public async Task Table_ThatIsDroppedAndCreatedAtOnce_CanBeBroughtBack_AndALaterGrantDoesNotOpenItsRows()
    {
        await _sql.RunAsync("create table t as select 1 n", "revoke all on t from public");

        await _sql.RunAsync("begin", "drop table t", "create table t as select 2 n", "commit", "grant select on t to analyst");

        Assert.Equal(["t"], await ReadableAsync("t", "t at (version => 0)"));
        Assert.Equal("1", await _sql.RunAsync("alter table t rename to u", "undrop table t", "from t"));
        Assert.Equal(["u"], await ReadableAsync("t", "u", "u at (version => 0)"));
    }

    [Theory]
    [InlineData("a", "a2", "alter table a rename to a2")]
    [InlineData("b", "b", "drop table b; undrop table b")]
    [InlineData("c", "c2", "begin; alter table c rename to c2; create table c (n int); commit")]
    [InlineData("d", "d", "begin; insert into d values (7), (8); alter table d add x int; delete from d where n in (0, 7, 8); commit")]
    public async Task IncrementalJob_AfterItsSourceHasMovedOrChanged_ReadsEachRowOnce(string table, string then, string statements)
    {
        await _sql.RunAsync($"create table {table} as select unnest([0, 1]) n");
        await ReadAsync(table);
        await _sql.RunAsync([$"insert into {table} values (2), (3)", $"delete from {table} where n = 3", .. statements.Split("; ")]);

        await ReadAsync(then);
        await _sql.RunAsync($"insert into {then} (n) values (4)");
        await ReadAsync(then);

        Assert.Equal("0 1 2 4", await _sql.RunAsync($"from {table}_seen"));

        async Task ReadAsync(string dataset) => Assert.Null((await _sql.RunJobAsync(
            "select n from f", new { f = new { dataset, incremental = true } }, new { dataset = $"{table}_seen", mode = "append" })).Error);
    }

    [Fact]
    public async Task Policy_GoesWithARolledBackCreate_UnlessAnOperatorHasSetIt()
    {
        await _sql.RunAsync("create table eu as select 1 n");
        await _sql.SendAsync(HttpMethod.Put, "datasets/eu/policy", Policy);
        await _sql.SendAsync(HttpMethod.Put, "datasets/preset/policy", Policy);
        shared.Cluster.ExpireCaches();

        await _sql.RunAsync("begin", "create table inherits as from eu", "create table preset as from eu", "rollback");
        Assert.Equal((false, true), (HasPolicy("inherits"), HasPolicy("preset")));

        await _sql.RunAsync("create table inherits as from eu");
        Assert.True(HasPolicy("inherits"));
    }

    [Fact]
    public async Task Policy_OfATableThatWasSwappedOut_CoversTheNameThatHasItsVersions()
    {
        await _sql.RunAsync("create table p as select 1 n", "begin", "alter table p rename to p_raw", "create table p (n int)", "commit");

        await _sql.SendAsync(HttpMethod.Put, "datasets/p_raw/policy", Policy);

        Assert.True(HasPolicy("p"));
    }

    private bool HasPolicy(string table) =>
        shared.Cluster.Storage.Paths(DatasetFolders.Container).Contains($"{table}/{DataUse.PolicyFile}");

    private async Task<List<string>> ReadableAsync(params string[] tables)
    {
        shared.Cluster.ExpireCaches();
        var readable = new List<string>();
        foreach (var table in tables)
        {
            if (await shared.Analyst.TryAsync($"from {table}") is Reply.Failed denied) Assert.Contains("access/grant", denied.Message);
            else readable.Add(table);
        }

        return readable;
    }
}
