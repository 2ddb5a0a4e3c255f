using Pipeline.Storage;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Governance;

/// <summary>Owners need no operator for what can be undone, and nothing that they drop or swap becomes open.</summary>
[Trait("Tier", "Full")]
public sealed class OwnershipTests(TeamApp app) : IClassFixture<TeamApp>
{
    [Fact]
    public async Task Owner_DropsAndBringsBackATable_WithItsHistoryAndGrants()
    {
        await AddUsersAsync("builder", "helper");
        await SqlAsync("builder", "create table kpi as select 1 as n; update kpi set n = 2; grant modify on kpi to helper");
        await DeniedAsync("helper", "drop table kpi");
        await DeniedAsync("builder", "drop table kpi purge");

        await SqlAsync("builder", "drop table kpi");
        Assert.DoesNotContain("kpi", await app.SendAsync("operator", "GET datasets", OK));
        await DeniedAsync("helper", "undrop table kpi");
        await SqlAsync("builder", "undrop table kpi");

        await DeniedAsync("analyst", "from kpi");
        await app.SendAsync("helper", "POST datasets/kpi/restore?version=0", Forbidden);
        Assert.Contains("[[2]]", await RowsAsync("helper", "from kpi"));
        await app.SendAsync("builder", "POST datasets/kpi/restore?version=0", OK);
        Assert.Contains("[[1]]", await RowsAsync("helper", "from kpi"));
    }

    [Fact]
    public async Task DroppedTable_IsClosedToAll_AndPurgedByADeletion()
    {
        await SqlAsync("operator", "create table wages as select 7 as n; revoke all on wages from public; drop table wages");
        var dropped = (await app.Get<TableCommitter>().RecycleBin.FindAsync("wages", isView: false, default))!.Dataset;

        await DeniedAsync("submitter", $"from \"{dropped}\"");
        await app.SendAsync("operator", "DELETE datasets/wages", NoContent);

        Assert.Contains("purged", await app.SendAsync("operator", "POST query", BadRequest, "undrop table wages"));
    }

    [Fact]
    public async Task Swap_KeepsTheGrantsOfItsName_AndClosesTheOldTableUnderItsNewOne()
    {
        await AddUsersAsync("modeller", "viewer");
        await SqlAsync("modeller", "create table mart as select 1 as n; grant select on mart to viewer");

        await SqlAsync("modeller", """
            begin;
            create table mart_new as select n + 1 as n from mart;
            alter table mart rename to mart_old; alter table mart_new rename to mart;
            commit
            """);

        Assert.Contains("[[2]]", await RowsAsync("viewer", "from mart"));
        Assert.Contains("[[1]]", await RowsAsync("modeller", "from mart_old"));
        await DeniedAsync("analyst", "from mart");
        await DeniedAsync("analyst", "from mart_old");
    }

    [Fact]
    public async Task RemovedUser_HandsOverToAGroup_AndANamesakeInheritsNothing()
    {
        await AddUsersAsync("leaver", "colleague");
        await app.SendAsync("operator", "POST groups/crew", OK, """{ "add": ["colleague"] }""");
        await SqlAsync("leaver", "create table notes (n int)");

        Assert.Contains("crew now owns notes", await app.CliAsync("operator", "users", "remove", "leaver", "--reassign-to", "crew"));
        await app.AddNamesakeAsync("leaver", "submitter");

        await DeniedAsync("leaver", "drop table notes");
        Assert.Contains("group:crew", await RowsAsync("operator", "show grants to colleague"));
        await SqlAsync("colleague", "alter table notes rename to shared_notes");
    }

    [Fact]
    public async Task Write_ThatClosesItsTarget_NamesWhoLosesIt()
    {
        await AddUsersAsync("support", "personnel");
        await SqlAsync("support", "create table tickets as select 1 as n; grant modify on tickets to public");
        await SqlAsync("personnel", "create table roster as select 2 as n; revoke all on roster from public");

        var told = await SqlAsync("personnel", "insert into tickets from roster");

        Assert.Contains("user:support", told);
        Assert.DoesNotContain("user:personnel", told);
        await DeniedAsync("support", "from tickets");
    }

    private async Task AddUsersAsync(params string[] names)
    {
        foreach (var name in names) await app.AddUserAsync(name, "submitter");
    }

    private Task<string> SqlAsync(string user, string sql) => app.CliAsync(user, "query", sql);

    private Task<string> DeniedAsync(string user, string sql) => app.SendAsync(user, "POST query", Forbidden, sql);

    private Task<string> RowsAsync(string user, string sql) => app.SendAsync(user, "POST query", OK, sql);
}
