using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Commits;

/// <summary>Loads, refreshes and grants take effect at the COMMIT, and a rollback leaves nothing of them.</summary>
[Trait("Tier", "Full")]
public sealed class StagingTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _one = new(shared.Cluster);
    private readonly ClusterSession _other = new(shared.Cluster);

    [Fact]
    public async Task CopyInto_AfterARollbackAConflictAndASwap_HasLoadedItsFileOnce()
    {
        const string Load = "copy into loaded from 'lake:week.csv'";
        await File.WriteAllTextAsync(Path.Combine(_cluster.Lake, "week.csv"), "n\n7\n");
        await _one.RunAsync("create table loaded as select 1 n", "begin", "truncate loaded", Load, "rollback", "begin", Load);
        await _other.RunAsync("begin", Load, Load, "commit");

        Assert.Equal(ErrorCodes.WriteConflict, await _one.FailAsync("commit"));
        await _one.RunAsync("begin", "alter table loaded rename to kept", "create table loaded (n int)", "commit");

        Assert.Equal("1 7", await _one.RunAsync("copy into kept from 'lake:week.csv'", "from kept"));
        Assert.Equal("7", await _one.RunAsync(Load, "from loaded"));
    }

    [Theory]
    [InlineData("overtaken", "create table overtaken as select 'a' id", ErrorCodes.WriteConflict)]
    [InlineData("same", "create table same (id varchar)", ErrorCodes.WriteConflict)]
    [InlineData("optional", "create table if not exists optional (n int)", null)]
    public async Task Create_ThatAnEmptyTableOvertakes_LeavesItAlone(string table, string late, string? code)
    {
        using var held = _cluster.Storage.Hold(request => request.Method == "PUT" && request.FullPath.Contains("datasets/.claim-"));
        var creating = code is null ? (Task)_one.RunAsync(late) : FailAsync();
        Assert.Same(held.Sent, await Task.WhenAny(held.Sent, creating));

        await _cluster.SkipWaitsAsync(_other.RunAsync($"create table {table} (id varchar)"));
        held.Release();

        await _cluster.SkipWaitsAsync(creating);
        Assert.Equal("0", await _other.RunAsync($"select count(id) from {table}"));

        async Task FailAsync() => Assert.Equal(code, await _one.FailAsync(late));
    }

    [Fact]
    public async Task Refresh_OverStagedRows_IsRolledBackWithThem_AndLaterRefreshesMissNoRow()
    {
        const string Refresh = "refresh materialized view shown";
        await _one.RunAsync("create table parts as select 1 n", "create materialized view shown as from parts");

        Assert.Equal("", await _one.RunAsync("begin", "delete from parts", Refresh, "from shown"));
        Assert.Equal("1 1", await _one.RunAsync("rollback", "from shown union all from parts"));
        await _one.RunAsync("begin", "insert into parts values (2)", Refresh, "insert into parts values (3)", "commit");

        Assert.Equal("1 2", await _other.RunAsync("from shown"));
        Assert.Equal("1 2 3", await _other.RunAsync(Refresh, "from shown"));
    }

    [Fact]
    public async Task Refresh_AfterAnErasureInItsSource_IsStagedOnlyOnceItHasRunAlone()
    {
        const string Refresh = "refresh materialized view visitors_shown";
        await _one.RunAsync(
            "create table visitors as select 'ada@example.org' visitor", "create materialized view visitors_shown as from visitors");
        await _one.RunAsync("truncate visitors");
        Assert.IsType<Reply.Done>(await _one.SendAsync(HttpMethod.Post, "subjects/forget", """{ "match": ["visitor=ada@example.org"] }"""));
        await _one.RunAsync("begin", "insert into visitors values ('bo')");

        Assert.Equal(ErrorCodes.ActiveTransaction, await _one.FailAsync(Refresh));

        Assert.Equal("", await _one.RunAsync("rollback", Refresh, "from visitors_shown"));
        Assert.Equal("bo", await _one.RunAsync("begin", "insert into visitors values ('bo')", Refresh, "commit", "from visitors_shown"));
    }

    [Fact]
    public async Task MaterializedView_ThatIsSwappedForANewOne_IsRefreshedByTheNewQuery()
    {
        await _one.RunAsync("create table raw as select 1 n", "create materialized view model as from raw");

        await _one.RunAsync(
            "begin", "create materialized view model_tmp as select 10 * n n from raw", "alter materialized view model rename to model_old",
            "alter materialized view model_tmp rename to model", "commit", "drop materialized view model_old");

        Assert.Equal("10 20", await _one.RunAsync("insert into raw values (2)", "refresh materialized view model", "from model"));
    }

    [Fact]
    public async Task Grant_TakesEffectAtTheCommit_UnderTheNameThatItsTableHasThen()
    {
        const string Grant = "grant select on wages to analyst";
        await _one.RunAsync("create table wages as select 1 n", "revoke all on wages from public", "begin", Grant, "rollback");
        await _one.RunAsync("begin", "insert into wages values (2)", "savepoint s", Grant, "rollback to s", "commit");
        Assert.Contains("analyst", await _one.RunAsync("begin", Grant, "show grants on wages"), StringComparison.Ordinal);
        await AssertIsClosedAsync("wages");

        await _one.RunAsync("alter table wages rename to fees", "commit");

        Assert.Equal("1 2", await shared.Analyst.RunAsync("from fees"));
    }

    [Theory]
    [InlineData("rebuilt", "drop table rebuilt; create table rebuilt as select 2 n; commit")]
    [InlineData("swapped", "alter table swapped rename to swapped_old; create table swapped as select 2 n; commit")]
    [InlineData("undone", "drop table undone; commit; undrop table undone")]
    public async Task Revoke_BeforeItsTableLosesTheName_AppliesToTheNextTableOfThatName(string table, string then)
    {
        await _one.RunAsync($"create table {table} as select 1 n", $"grant select on {table} to analyst");

        await _one.RunAsync(["begin", $"revoke all on {table} from analyst", .. then.Split("; ")]);

        await AssertIsClosedAsync(table);
    }

    [Fact]
    public async Task Revoke_WhoseTableAnotherSessionRenames_DoesNotReportSuccess()
    {
        await _one.RunAsync("create table moving as select 1 n", "begin", "revoke all on moving from public");

        await _other.RunAsync("alter table moving rename to moved");

        Assert.Equal(ErrorCodes.WriteConflict, await _one.FailAsync("commit"));
    }

    [Fact]
    public async Task Handover_InWhichAUserRevokesTheirOwnRights_GivesThemToTheOther()
    {
        var deputy = new ClusterSession(_cluster, await _cluster.AddUserAsync("deputy", "submitter"));
        await _one.RunAsync("create table keys as select 1 n", "grant all on keys to deputy");

        await deputy.RunAsync("begin", "grant all on keys to analyst", "revoke all on keys from deputy", "commit");

        _cluster.ExpireCaches();
        Assert.Equal("1", await shared.Analyst.RunAsync("from keys"));
        Assert.IsType<Reply.Failed>(await deputy.TryAsync("from keys"));
    }

    [Fact]
    public async Task View_ThatIsCommittedButNotYetWritten_IsRead()
    {
        await _one.RunAsync("create table tides as select 4 n", "begin", "create view high_tides as from tides");
        using var held = _cluster.Storage.Hold(request => request is { IsChange: true, FullPath: "datasets/high_tides/_view.json" });

        var committing = _one.RunAsync("commit");
        await held.Sent;

        Assert.Equal("4", await _other.RunAsync("from high_tides"));
        held.Release();
        await committing;
    }

    [Fact]
    public async Task Table_ThatItsTransactionCloses_IsClosedWhenItAppears()
    {
        await _cluster.AddUserAsync("clerk", "analyst");
        await _one.RunAsync("begin", "create table bids as select 1 n", "grant select on bids to clerk");
        using var held = _cluster.Storage.Hold(request => request is { IsChange: true, FullPath: "datasets/bids/_SUCCESS" });

        var committing = _one.RunAsync("commit");
        await held.Sent;

        await AssertIsClosedAsync("bids");
        held.Release();
        await committing;
    }

    [Fact]
    public async Task Copy_OfAClosedTableUnderAnInterimName_IsClosed()
    {
        await _one.RunAsync("create table notes as select 1 n", "revoke all on notes from public");

        await _one.RunAsync(
            "begin", "alter table notes rename to aside", "create table copied as from aside",
            "alter table aside rename to notes", "commit");

        await AssertIsClosedAsync("copied");
    }

    [Fact]
    public async Task Rollback_OfAnAlterThatRewritesFiles_DeletesTheCopies()
    {
        await _one.RunAsync("create table guests as select 1 n");
        var before = Files();

        await _one.RunAsync("begin", "alter table guests add column room int default 4");
        Assert.NotEqual(before, Files());
        await _one.RunAsync("rollback");

        Assert.Equal(before, Files());

        List<string> Files() => [.. _cluster.Storage.Paths(DatasetFolders.Container).Where(DatasetFolders.IsTableFile)];
    }

    [Fact]
    public async Task Swap_OfACompactedTable_KeepsWhichFileEachRowCameFrom()
    {
        await UploadAsync("incoming", "mon", 1);
        await UploadAsync("incoming", "tue", 2);
        await _one.RunAsync("optimize incoming", "create table days as select 0 n");
        await _one.RunAsync("begin", "drop table days", "alter table incoming rename to days", "commit");

        await UploadAsync("days", "mon", 5);

        Assert.Equal("2 5", await _one.RunAsync("from days"));
    }

    private async Task UploadAsync(string table, string file, int value)
    {
        Assert.IsType<Reply.Done>(await _one.SendAsync(HttpMethod.Put, $"datasets/{table}/files/{file}.csv", $"n\n{value}\n"));
        Assert.IsType<Reply.Done>(await _one.SendAsync(HttpMethod.Post, $"datasets/{table}/complete"));
    }

    private async Task AssertIsClosedAsync(string table)
    {
        _cluster.ExpireCaches();
        var denied = Assert.IsType<Reply.Failed>(await shared.Analyst.TryAsync($"from {table}"));
        Assert.Contains("SELECT", denied.Message, StringComparison.Ordinal);
    }
}
