using Npgsql;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>What dumps of PostgreSQL say about schemas opens no table.</summary>
[Collection(PostgresPortTests.Name)]
public sealed class SchemaGrantTests(GatewaySite site)
{
    [Fact]
    public async Task Grant_OfPostgresPrivilegesOnASchema_GivesNoRowsAndSaysHowTo()
    {
        await using var owner = await site.OpenPostgresAsync("submitter");
        await using var analyst = await site.OpenPostgresAsync();
        await owner.TextAsync("create schema vault; create table vault.pay as select 5200 as n; revoke all on vault.pay from public");
        var notices = new List<string>();
        owner.Notice += (_, e) => notices.Add(e.Notice.MessageText);
        string[] grants =
        [
            "GRANT ALL ON SCHEMA vault TO PUBLIC", "/* a */ grant all privileges on schema public, \"vault\" to analyst with grant option",
            "grant usage on schema vault to analyst", "grant create, usage on schema vault to a_role_of_the_dump",
        ];

        foreach (var grant in grants)
        {
            notices.Clear();
            await owner.TextAsync(grant);
            Assert.Contains("write GRANT SELECT ON", Assert.Single(notices), StringComparison.Ordinal);
            Assert.Equal(PostgresErrorCodes.InsufficientPrivilege, (await analyst.FailsAsync("select n from vault.pay")).SqlState);
        }

        await owner.TextAsync("grant select on schema vault to analyst");
        Assert.Equal("5200", await analyst.TextAsync("select n from vault.pay"));
    }

    [Fact]
    public async Task HasTablePrivilege_FollowsGrantsRolesAndLineage()
    {
        await using var owner = await site.OpenPostgresAsync("submitter", "Search Path=review");
        await using var analyst = await site.OpenPostgresAsync();
        await owner.TextAsync("create schema review; create table closed as select 1 as n; create table open (n int)");
        await owner.TextAsync("revoke all on closed from public");
        await owner.TextAsync("create table copied as select * from closed");

        Assert.Equal("closed,copied,open", await TablesAsync("oid, 'insert'"));
        Assert.Equal("open", await TablesAsync("'analyst', relname, 'delete, SELECT'"));
        Assert.Equal("none", await TablesAsync("'analyst', oid, 'update'"));
        Assert.Equal("false", await analyst.TextAsync("select has_table_privilege('review.closed', 'select')::text"));
        Assert.Contains("no user", (await owner.FailsAsync("select has_table_privilege('nobody', 'open', 'select')")).MessageText);

        Task<string> TablesAsync(string arguments) => owner.TextAsync($"""
            select coalesce(string_agg(relname, ',' order by relname) filter (where has_table_privilege({arguments})), 'none')
            from pg_class where relnamespace = 'review'::regnamespace
            """);
    }

    [Theory]
    [InlineData("revoke all on schema public from public", "REVOKE SELECT")]
    [InlineData("revoke usage on schema public from public", "REVOKE SELECT")]
    [InlineData("revoke create on schema public from public", "MODIFY")]
    [InlineData("grant select, all on schema public to public", "ALL cannot be listed")]
    [InlineData("grant usage, select on schema public to public", "Write SELECT")]
    [InlineData("grant all on all tables in schema public to public", "ON SCHEMA with SELECT")]
    [InlineData("alter schema public owner to analyst", "may read all of its tables")]
    public async Task Statement_WithoutAnEquivalent_IsRejectedWithTheRemedy(string sql, string remedy)
    {
        await using var connection = await site.OpenPostgresAsync("submitter");

        Assert.Contains(remedy, (await connection.FailsAsync(sql)).MessageText, StringComparison.Ordinal);
    }
}
