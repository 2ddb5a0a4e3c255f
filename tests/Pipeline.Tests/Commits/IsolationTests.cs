using Pipeline.Sql;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commits;

/// <summary>What a statement sees of other sessions, and which commits conflict.</summary>
[Trait("Tier", "Full")]
public sealed class IsolationTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _one = new(shared.Cluster);
    private readonly ClusterSession _other = new(shared.Cluster);

    [Fact]
    public async Task Statement_AfterItsTransactionHasChangedATable_SeesLaterCommitsToIt()
    {
        await _one.RunAsync("create table stock as select 1 id, 8 n", "begin", "update stock set n = n - 3 where id = 1");
        await _other.RunAsync("insert into stock values (2, 0)");

        await _one.RunAsync("update stock set n = n + 3 where id = 2", "COMMIT WORK; -- moved");

        Assert.Equal("1:5 2:3", await _other.RunAsync("from stock"));
    }

    [Theory]
    [InlineData("reloaded", "truncate reloaded", "insert into reloaded values (1, 1)")]
    [InlineData("counted", "select 1", "insert into counted values (1, 1) on conflict (id) do update set n = counted.n + 1")]
    public async Task Transactions_ThatBothRelyOnAnAbsentRow_CommitOnlyOnce(string table, string first, string second)
    {
        await _one.RunAsync($"create table {table} (id int primary key, n int)", "begin", first, second);
        await _other.RunAsync("begin", first, second, "commit");

        Assert.Equal(ErrorCodes.WriteConflict, await _one.FailAsync("commit"));
        Assert.Equal("1:1", await _one.RunAsync($"from {table}"));
    }

    [Fact]
    public async Task Query_WhoseProbeOfOneTableIsLate_SeesAllOfACommitOrNone()
    {
        const string Total = "select (from east) + (from west)";
        var reader = new ClusterSession(_cluster) { Host = _cluster.Hosts[0] };
        await reader.RunAsync("create table east as select 5 n", "create table west as select 5 n", Total);
        await _one.RunAsync("begin", "update east set n = 1", "update west set n = 9");
        using var held = _cluster.Storage.Hold(request => request.FullPath == "datasets/west/_delta_log/00000000000000000001.json");

        var total = reader.RunAsync(Total);
        await held.Sent;
        await _one.RunAsync("commit");
        held.Release();

        Assert.Equal("10", await total);
    }

    [Fact]
    public async Task SerializableTransactions_ThatEachWriteWhatTheOtherHasRead_DoNotBothCommit()
    {
        var (early, late) = (Serializable(), Serializable());
        await early.RunAsync(
            "create table day as select 1 n", "create table night as select 1 n", "begin", "from night", "delete from day");
        await late.RunAsync("begin", "from day", "delete from night");

        await early.RunAsync("commit");

        Assert.Equal(ErrorCodes.WriteConflict, await late.FailAsync("commit"));
        Assert.Equal("1", await _one.RunAsync("from day union all from night"));
    }

    [Fact]
    public async Task SerializableTransaction_ThatHasReadATableOfAnUndecidedCommit_DoesNotCommit()
    {
        var (early, late) = (Serializable(), Serializable());
        await early.RunAsync(
            "create table doctors as select 1 n", "create table nurses as select 1 n", "begin", "from nurses", "delete from doctors");
        await late.RunAsync("begin", "from doctors", "delete from nurses");
        using var decision = _cluster.Storage.Hold(IsWriteOfRecord, skipped: 1);

        var commit = early.RunAsync("commit");
        await decision.Sent;
        var reply = await late.TryAsync("commit");
        decision.Release();
        await commit;

        Assert.Equal(ErrorCodes.WriteConflict, Assert.IsType<Reply.Failed>(reply).Code);
        Assert.Equal("1", await _one.RunAsync("from doctors union all from nurses"));
    }

    [Fact]
    public async Task SerializableQuery_ThatSeesALaterCommit_DoesNotMissAnUndecidedEarlierOne()
    {
        var (report, reader) = (Serializable(), Serializable());
        await _one.RunAsync("create table receipts as select 1 n", "create table totals (n bigint)");
        await report.RunAsync("begin", "insert into totals select count(*) from receipts");
        await reader.RunAsync("begin", "from totals");
        // A commit to one table writes its record, prepares the table, and then decides.
        using var decision = new HeldCommit(_cluster.Storage, skipped: 2);
        var commit = report.RunAsync("commit");
        await decision.Sent;
        await _other.RunAsync("insert into receipts values (2)");

        // The report has not counted the second receipt, so whoever sees that receipt must also see the report's total.
        var receipts = reader.TryAsync("from receipts");
        await Task.WhenAny(receipts, decision.HasWaiter);
        decision.Release();
        await commit;

        Assert.Equal(ErrorCodes.WriteConflict, Assert.IsType<Reply.Failed>(await receipts).Code);
        Assert.Equal("1", await _one.RunAsync("from totals"));
    }

    [Fact]
    public async Task RepeatedRead_HasTheSameRowsAfterACompaction_AndFailsAfterAnInsert()
    {
        var reader = Serializable();
        await reader.RunAsync("create table seats as select 1 n", "insert into seats values (2)", "begin", "from seats");

        await _other.RunAsync("optimize seats");
        Assert.Equal("1 2", await reader.RunAsync("from seats"));
        await _other.RunAsync("insert into seats values (3)");

        Assert.Equal(ErrorCodes.WriteConflict, await reader.FailAsync("from seats"));
    }

    private static bool IsWriteOfRecord(StorageRequest request) => request.Method == "PUT" && HeldCommit.IsOfRecord(request);

    private ClusterSession Serializable() => new(_cluster) { Isolation = TransactionModes.Serializable };
}
