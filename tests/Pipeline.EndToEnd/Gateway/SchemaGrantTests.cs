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
