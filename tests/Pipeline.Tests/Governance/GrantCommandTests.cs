using Pipeline.Storage;
using Pipeline.Tests.Storage;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Governance;

/// <summary>Grants, groups and the copies of local files, from the command line.</summary>
public sealed class GrantCommandTests(TeamApp app) : IClassFixture<TeamApp>
{
    [Fact]
    public async Task File_ThatIsQueried_IsItsUsersAlone_WithAndWithoutGrants()
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, "offers.csv");
        await File.WriteAllTextAsync(file, "amount\n4711\n");
        await app.AddUserAsync("colleague", "submitter");

        await app.RunAsync("submitter", $"create table shared as from '{file}'");
        var copy = (await app.ReadAsync<DatasetView[]>("datasets")).Single(one => one.Name.StartsWith("offers", StringComparison.Ordinal));
        await app.SendAsync("colleague", $"GET datasets/{copy.Name}/rows", Forbidden);
        await app.SendAsync("colleague", $"PUT copies/{copy.Name}", Conflict);
        Assert.DoesNotContain("offers", await app.CliAsync("colleague", "datasets"));
        Assert.Contains("4711", await app.SendAsync("colleague", "POST query", OK, "from shared"));

        await app.CliAsync("operator", "groups", "add", "team", "analyst", "reader");
        Assert.Contains("From now on", await app.CliAsync("operator", "grants", "add", "SELECT", "public", "team", "--type", "schema"));
        Assert.Contains("4711", await app.CliAsync("colleague", "query", $"from '{file}'", "--output", "csv"));
        await app.SendAsync("colleague", "POST query", Forbidden, "from shared");
        await app.SendAsync("analyst", $"GET datasets/{copy.Name}/rows", Forbidden);
        Assert.Contains("schema,public,group:team,SELECT", await app.CliAsync("analyst", "grants", "--on", "shared", "--output", "csv"));

        await app.CliAsync("operator", "groups", "remove", "team", "reader");
        await app.SendAsync("reader", "GET datasets/shared", Forbidden);
        await app.CliAsync("operator", "grants", "revoke", "all", "public", "team", "--type", "schema");
        await app.SendAsync("analyst", "GET datasets/shared", Forbidden);
        await app.CliAsync("operator", "groups", "delete", "team");
        Assert.Contains("No groups", await app.CliAsync("operator", "groups"));
    }
}
