using System.Text.Json.Nodes;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Governance;

/// <summary>No way leads a grantee to the rows that a table had lost before the grant.</summary>
[Trait("Tier", "Full")]
public sealed class EarlierVersionTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _owner = new(shared.Cluster);

    [Fact]
    public async Task Grantee_EvenOfAll_GetsABlankedValueByNoWay()
    {
        var (guest, key) = await AddUserAsync("guest");
        await _owner.RunAsync("create table staff as select 5200 pay", "revoke all on staff from public");
        var before = await _owner.RunJobAsync("from staff");
        var then = $"{_cluster.Clock.GetUtcNow():O}";
        await _owner.RunAsync("update staff set pay = 0", "grant all on staff to guest", "update staff set pay = 1");
        await _owner.RunAsync("create view pinned as from staff at (version => 0)");
        string[] jobs =
            [before.Id, (await _owner.RunJobAsync("from staff at (version => 0)")).Id, (await _owner.RunJobAsync("from pinned")).Id];
        var after = await _owner.RunJobAsync("from staff");
        _cluster.ExpireCaches();

        Assert.Equal("0", await guest.RunAsync("from staff at (version => 1)"));
        Assert.Equal("1", Assert.IsType<Reply.Done>(await guest.SendAsync(HttpMethod.Get, $"jobs/{after.Id}/result")).Rows);
        foreach (var sql in (string[])[
            "from staff at (version => 0)", $"from staff at (timestamp => '{then}')", "from pinned",
            "create table loot as from staff at (version => 0)", "copy (from staff at (version => 0)) to 'lake:loot.csv'"])
            AssertIsDenied(await guest.TryAsync(sql));
        AssertIsDenied(await guest.SendAsync(HttpMethod.Post, "query?format=csv", "from staff at (version => 0)"));
        AssertIsDenied(await guest.SendAsync(HttpMethod.Post, "jobs", """
            { "kind": "batch", "name": "j", "query": "from t", "tables": { "t": { "dataset": "staff", "version": 0 } } }
            """));
        AssertIsDenied(await guest.SendAsync(HttpMethod.Post, "datasets/staff/restore?version=0"));
        foreach (var job in jobs) AssertIsDenied(await guest.SendAsync(HttpMethod.Get, $"jobs/{job}/result"));
        Assert.Equal(2, JsonNode.Parse((await _cluster.AnyHost().SendAsync(HttpMethod.Get, "datasets/staff/history", null, key)).Body)!
            .AsArray().Count);

        await _owner.RunAsync("grant select on pinned to guest");
        Assert.Equal("5200", await guest.RunAsync("from pinned"));
    }

    [Fact]
    public async Task Grantee_OfASource_ReadsNoEarlierVersionOfItsView()
    {
        await _owner.RunAsync("create table pins as select 4711 pin", "revoke all on pins from public");
        await _owner.RunAsync("create materialized view pin_copy as from pins");
        var before = await _owner.RunJobAsync("from pin_copy");
        await _owner.RunAsync("update pins set pin = 0", "refresh materialized view pin_copy", "grant select on pins to analyst");
        _cluster.ExpireCaches();

        Assert.Equal("0", await shared.Analyst.RunAsync("from pin_copy"));
        AssertIsDenied(await shared.Analyst.TryAsync("from pin_copy at (version => 0)"));
        AssertIsDenied(await shared.Analyst.SendAsync(HttpMethod.Get, $"jobs/{before.Id}/result"));
    }

    [Fact]
    public async Task Grantee_OfASource_ReadsOnlyTheCopiesOfTheVersionsFromTheGrantOn()
    {
        await _owner.RunAsync("create table fees as select 900 fee", "revoke all on fees from public");
        await _owner.RunAsync("create table old_fees as from fees", "create materialized view fee_view as from fees");
        await _owner.RunAsync("update fees set fee = 0", "create table new_fees as from fees", "grant select on fees to analyst");
        await _owner.RunAsync("update fees set fee = 1", "update old_fees set fee = fee", "insert into old_fees from fees where false");
        _cluster.ExpireCaches();

        AssertIsDenied(await shared.Analyst.TryAsync("from old_fees"));
        AssertIsDenied(await shared.Analyst.TryAsync("from fee_view"));
        Assert.Equal("0", await shared.Analyst.RunAsync("from new_fees"));

        await _owner.RunAsync("refresh materialized view fee_view", "grant select on old_fees to analyst");
        _cluster.ExpireCaches();
        Assert.Equal("1 900", await shared.Analyst.RunAsync("from fee_view union all from old_fees"));
        AssertIsDenied(await shared.Analyst.TryAsync("from fee_view at (version => 0)"));
    }

    [Fact]
    public async Task Copy_ThatIsReplacedAfterTheGrant_OpensWithoutItsEarlierVersions_UntilOneIsRestored()
    {
        await _owner.RunAsync("create table tips as select 5 tip", "revoke all on tips from public", "create table tip_copy as from tips");
        await _owner.RunAsync("update tips set tip = 0", "grant select on tips to analyst");
        await _owner.RunAsync("create or replace table tip_copy as from tips");
        _cluster.ExpireCaches();

        Assert.Equal("0", await shared.Analyst.RunAsync("from tip_copy"));
        AssertIsDenied(await shared.Analyst.TryAsync("from tip_copy at (version => 0)"));

        Assert.IsType<Reply.Done>(await _owner.SendAsync(HttpMethod.Post, "datasets/tip_copy/restore?version=0"));
        _cluster.ExpireCaches();
        AssertIsDenied(await shared.Analyst.TryAsync("from tip_copy"));
    }

    [Theory]
    [InlineData("itself", "create or replace table $c as from $c", "$c")]
    [InlineData("dropped", "create table $d as from $c; drop table $c purge", "$d")]
    [InlineData("renewed", "create table $d as from $c; create or replace table $c as from $t", "$d")]
    [InlineData("inserted", "create table $d as from $t; insert into $d from $c; drop table $c purge", "$d")]
    [InlineData("merged", "create table $d as from $t; merge into $d using $c on false when not matched then insert; drop table $c", "$d")]
    [InlineData("viewed", "create materialized view $d as from $c; create or replace table $c as from $t", "$d")]
    [InlineData("refreshed", "create materialized view $d as from $c; insert into $c values (1); refresh materialized view $d", "$d")]
    [InlineData("travelled", "create table $d as from $t at (version => 0)", "$d")]
    [InlineData("moved", "alter table $c rename to $d", "$d")]
    [InlineData("undropped", "drop table $c; undrop table $c", "$c")]
    [InlineData("swapped", "create table $d as from $t; begin; drop table $d; alter table $c rename to $d; commit", "$d")]
    [InlineData("renamed", "alter table $t rename to $d", "$c")]
    [InlineData("twice", "alter table $t rename to $d; alter table $d rename to $d2", "$c")]
    [InlineData("gone", "drop table $t purge", "$c")]
    [InlineData("reborn", "drop table $t purge; create table $t as select 0 pay", "$c")]
    public async Task BlankedValue_InACopy_StaysClosedWhereverItGoes(string name, string statements, string read)
    {
        await CopyThenBlankAndGrantAsync(name);
        await _owner.RunAsync(statements.Replace("$", $"{name}_").Split("; "));
        _cluster.ExpireCaches();

        Assert.Contains("5200", await _owner.RunAsync($"from {read.Replace("$", $"{name}_")}"));
        AssertIsDenied(await shared.Analyst.TryAsync($"from {read.Replace("$", $"{name}_")}"));
    }

    [Theory]
    [InlineData("rebuilt", "create or replace table $c as from $t")]
    [InlineData("purged", "drop table $c purge")]
    public async Task BlankedValue_InAnothersResultFromACopy_StaysClosedOnceTheCopyHasLostIt(string name, string statement)
    {
        await CopyThenBlankAndGrantAsync(name);
        await _owner.RunAsync($"create table {name}_d as from {name}_c");
        string[] jobs = [(await _owner.RunJobAsync($"from {name}_c")).Id, (await _owner.RunJobAsync($"from {name}_d")).Id];
        await _owner.RunAsync(statement.Replace("$", $"{name}_"), statement.Replace("$c", "$d").Replace("$", $"{name}_"));
        _cluster.ExpireCaches();

        foreach (var job in jobs) AssertIsDenied(await shared.Analyst.SendAsync(HttpMethod.Get, $"jobs/{job}/result"));
    }

    [Theory]
    [InlineData("joined", "create table $d as select pay from $t, $rates")]
    [InlineData("again", "create or replace table $c as from $t; create table $d as from $c; drop table $c purge")]
    [InlineData("named", "create table $d as from $t; update $t set pay = 1; alter table $t rename to $u; alter table $u rename to $v")]
    [InlineData("pinned", "update $t set pay = 1; create table $d as from $t at (version => 1)")]
    [InlineData("left", "create table $d as from $t; drop table $t purge")]
    public async Task Copy_OfACoveredVersion_IsOpenHoweverOldItsOtherSourcesAre(string name, string statements)
    {
        await _owner.RunAsync($"create table {name}_base as select 1 n", $"create table {name}_rates as from {name}_base");
        await CopyThenBlankAndGrantAsync(name);
        await _owner.RunAsync(statements.Replace("$", $"{name}_").Split("; "));
        _cluster.ExpireCaches();

        Assert.Equal("0", await shared.Analyst.RunAsync($"from {name}_d"));
    }

    [Theory]
    [InlineData("kept_dropped", "drop table $t purge")]
    [InlineData("kept_changed", "update $t set pay = 1; drop table $t; create table $t as select 2 pay")]
    [InlineData("kept_renamed", "update $t set pay = 1; alter table $t rename to $u; drop table $u purge")]
    [InlineData("kept_swapped", "begin; create table $n as select 2 pay; drop table $t; alter table $n rename to $t; commit")]
    public async Task Copy_OfTheVersionThatALaterGrantBeganWith_StaysOpenWhenItsSourceIsGone(string name, string statements)
    {
        await _owner.RunAsync(
            $"create table {name}_t as select 0 pay", $"revoke all on {name}_t from public", $"create table {name}_c as from {name}_t",
            $"grant select on {name}_t to analyst");
        await _owner.RunAsync(statements.Replace("$", $"{name}_").Split("; "));
        _cluster.ExpireCaches();

        Assert.Equal("0", await shared.Analyst.RunAsync($"from {name}_c"));
    }

    [Fact]
    public async Task Copy_OfATableThatWasBlankedByReplacingIt_IsOpen()
    {
        await _owner.RunAsync("create table wages as select 5200 pay", "revoke all on wages from public");
        await _owner.RunAsync("create or replace table wages as select 0 pay from wages", "create table wage_copy as from wages");
        await _owner.RunAsync("grant select on wages to analyst");
        _cluster.ExpireCaches();

        Assert.Equal("0 0", await shared.Analyst.RunAsync("from wages union all from wage_copy"));
    }

    [Fact]
    public async Task Table_ThatMovesToAGrantedSchema_OpensNoEarlierVersion()
    {
        await _owner.RunAsync(
            "create schema shown", "grant select on schema shown to analyst", "create table draft as select 7 n",
            "revoke all on draft from public", "update draft set n = 0", "alter table draft set schema shown");
        _cluster.ExpireCaches();

        Assert.Equal("0", await shared.Analyst.RunAsync("from shown.draft"));
        AssertIsDenied(await shared.Analyst.TryAsync("from shown.draft at (version => 0)"));
    }

    [Fact]
    public async Task ListOfFiles_LeavesOutThoseThatWereRemovedBeforeTheGrant()
    {
        const string Files = "select file_name from information_schema.files where table_name = 'cases'";
        await _owner.RunAsync("create table cases (n bigint)");
        foreach (var name in (string[])["ada", "bo"])
        {
            Assert.IsType<Reply.Done>(await _owner.SendAsync(HttpMethod.Put, $"datasets/cases/files/{name}.csv", $"n\n{name.Length}\n"));
            Assert.IsType<Reply.Done>(await _owner.SendAsync(HttpMethod.Post, "datasets/cases/complete"));
        }

        Assert.IsType<Reply.Done>(await _owner.SendAsync(HttpMethod.Delete, "datasets/cases/files/ada.csv"));
        await _owner.RunAsync("grant select on cases to analyst");
        _cluster.ExpireCaches();

        Assert.Equal(("ada.csv bo.csv", "bo.csv"), (await _owner.RunAsync(Files), await shared.Analyst.RunAsync(Files)));
    }

    [Fact]
    public async Task IncrementalJob_GetsNoRowThatWasDeletedWhileItsUserHadNoGrant()
    {
        const string Job = """
            { "kind": "batch", "name": "follow", "query": "from t", "tables": { "t": { "dataset": "feed", "incremental": true } },
              "output": { "dataset": "followed", "mode": "append" } }
            """;
        var (follower, _) = await AddUserAsync("follower");
        await _owner.RunAsync("create table feed as select 1 n");
        Assert.IsType<Reply.Done>(await follower.SendAsync(HttpMethod.Post, "jobs", Job));
        await _owner.RunAsync(
            "revoke all on feed from public", "insert into feed values (2), (666)", "optimize feed", "delete from feed where n = 666",
            "grant select on feed to follower");
        _cluster.ExpireCaches();

        Assert.Contains("granted", Assert.IsType<Reply.Failed>(await follower.SendAsync(HttpMethod.Post, "jobs", Job)).Message);
    }

    [Fact]
    public async Task Grant_ThatAReleaseStoredWithoutATime_CoversTheVersionsFromTheLastChangeOfGrants()
    {
        await _owner.RunAsync("create table old as select 7 n", "update old set n = 0", "grant select on old to analyst");
        var store = _cluster.Storage.Objects;
        var rules = JsonNode.Parse(await store.ReadAllAsync(UserStore.Container, "grants.json", default))!;
        Assert.True(rules["objects"]!["datasets/old"]!["grants"]![0]!.AsObject().Remove("since"));
        _cluster.ExpireCaches();
        await store.WriteJsonAsync(UserStore.Container, "grants.json", rules, StoredJson.Options, default);
        _cluster.ExpireCaches();

        await _owner.RunAsync("update old set n = 1", "create table unrelated (n int)", "grant select on unrelated to analyst");
        _cluster.ExpireCaches();

        Assert.Equal("0", await shared.Analyst.RunAsync("from old at (version => 1)"));
        AssertIsDenied(await shared.Analyst.TryAsync("from old at (version => 0)"));
    }

    private static void AssertIsDenied(Reply reply) => Assert.Contains("from the grant on", Assert.IsType<Reply.Failed>(reply).Message);

    private Task<string> CopyThenBlankAndGrantAsync(string name) => _owner.RunAsync(
        $"create table {name}_t as select 5200 pay", $"revoke all on {name}_t from public", $"create table {name}_c as from {name}_t",
        $"update {name}_t set pay = 0", $"grant select on {name}_t to analyst");

    private async Task<(ClusterSession Session, string Key)> AddUserAsync(string name)
    {
        var key = await _cluster.AddUserAsync(name, "submitter");
        return (new ClusterSession(_cluster, key), key);
    }
}
