using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Governance;

/// <summary>Rights end with the role or the account that gave them.</summary>
[Trait("Tier", "Full")]
public sealed class FormerRightsTests(TeamApp app) : IClassFixture<TeamApp>
{
    [Fact]
    public async Task View_WhoseOwnerIsNoLongerAnOperator_StopsReadingClosedTables()
    {
        await app.AddUserAsync("chief", "operator");
        await app.RunAsync("operator", "create table salaries as select 1 as n; revoke all on salaries from public");
        await app.RunAsync("chief", "create view payroll as from salaries; grant select on payroll to analyst");
        await app.SendAsync("analyst", "POST query", OK, "from payroll");

        await app.CliAsync("operator", "users", "role", "chief", "submitter");

        Assert.Contains("rights of its owner", await app.SendAsync("analyst", "POST query", Forbidden, "from payroll"));
    }

    [Fact]
    public async Task RemovedUser_LeavesAllGroups_SoANamesakeGetsNoneOfTheirGrants()
    {
        await app.AddUserAsync("member", "analyst");
        await app.SendAsync("operator", "POST groups/finance", OK, """{ "add": ["member"] }""");
        await app.RunAsync("operator", "create table ledger as select 1 as n; grant select on ledger to finance");
        await app.SendAsync("member", "POST query", OK, "from ledger");

        await app.SendAsync("operator", "DELETE users/member", NoContent);
        await app.AddNamesakeAsync("member", "analyst");

        await app.SendAsync("member", "POST query", Forbidden, "from ledger");
    }
}
