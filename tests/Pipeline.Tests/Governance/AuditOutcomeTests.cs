using System.Net;
using Npgsql;
using Pipeline.Gateway;
using Pipeline.Governance;
using Pipeline.Storage;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Governance;

/// <summary>The audit log has the outcome of a request, and what it did.</summary>
public sealed class AuditOutcomeTests(TeamApp app) : IClassFixture<TeamApp>
{
    private const string Drop = """{ "kind": "batch", "name": "drop", "query": "drop table scrap purge" }""";

    [Theory]
    [InlineData("reader", "GET datasets/staff/rows?format=csv", null, "export datasets/staff")]
    [InlineData("reader", "DELETE datasets/staff", null, "change datasets/staff")]
    [InlineData("reader", "GET audit", null, "request audit")]
    [InlineData("analyst", "DELETE jobs/other", null, "change jobs/other")]
    [InlineData("analyst", "POST query", "delete from staff", "DELETE datasets/staff")]
    [InlineData("submitter", "POST query", "drop table scrap purge", "DROP TABLE PURGE datasets/scrap")]
    [InlineData("submitter", "POST jobs", Drop, "DROP TABLE PURGE datasets/scrap")]
    [InlineData("submitter", "POST jobs/plan", Drop, "EXPLAIN datasets/scrap")]
    [InlineData("submitter", "PUT subscriptions/s", Drop, "DROP TABLE PURGE datasets/scrap; change subscriptions/s")]
    [InlineData("submitter", "POST jobs",
        """{ "kind": "workflow", "name": "w", "steps": { "a": { "query": "drop table scrap purge" } } }""",
        "WORKFLOW datasets/scrap; VALIDATE datasets/scrap")]
    public async Task Request_BeyondTheRole_IsRecordedOnlyAsDenied(string user, string request, string? body, string expected)
    {
        var records = await app.RecordsOfAsync(() => app.SendAsync(user, request, Forbidden, body));

        Assert.Equal(expected, string.Join("; ", records.Select(entry => $"{entry.Action ?? entry.What} {Join(entry.Subjects)}")));
        Assert.All(records, entry => Assert.Equal(($"user:{user}", false, "access/role"), (entry.Who, entry.Allowed, entry.Rule)));
    }

    [Theory]
    [InlineData("POST grants", """{ "action": "grant", "privilege": "select", "name": "staff", "principals": ["nobody"] }""")]
    [InlineData("POST grants", """{ "action": "grant", "privilege": "select", "name": "none", "principals": ["analyst"] }""", NotFound)]
    [InlineData("POST query", "grant select on staff to nobody")]
    [InlineData("POST query", "update staff set missing = 1")]
    public async Task Request_ThatFailsBeforeAnyChange_IsRecordedAsRejected(string request, string body, HttpStatusCode status = BadRequest)
    {
        var records = await app.RecordsOfAsync(() => app.SendAsync("operator", request, status, body));

        Assert.True(Assert.Single(records) is { Allowed: false, Rule: "rejected" });
    }

    [Theory]
    [InlineData("POST query", "admit")]
    [InlineData("POST query?format=csv", "export")]
    [InlineData("POST query?format=xlsx", "export")]
    [InlineData("POST query?format=arrow", "export")]
    public async Task Query_WhoseRowsLeaveAsAFile_IsRecordedAsAnExport(string request, string what)
    {
        var record = Assert.Single(await app.RecordsOfAsync(() => app.SendAsync("analyst", request, OK, "from staff")));

        Assert.Equal((what, true, "datasets/staff"), (record.What, record.Allowed, Join(record.Reads)));
    }

    [Fact]
    public async Task Select_OnThePostgresPort_IsRecordedAsASelect()
    {
        var options = new GatewayOptions(new IPEndPoint(IPAddress.Loopback, 0), app.Address) { IsPostgres = true };
        await using var gateway = new GatewayServer(options);
        await using var connection = new NpgsqlConnection(
            $"Host=127.0.0.1;Port={gateway.Address.Port};Username=analyst;Password={app.KeyOf("analyst")};Pooling=false;Timeout=180");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand("select id from staff", connection);

        var records = await app.RecordsOfAsync(command.ExecuteScalarAsync);

        var read = Assert.Single(records, record => record.Reads is not null);
        Assert.Equal(("admit", "SELECT", "datasets/staff"), (read.What, read.Action, Join(read.Reads)));
    }

    [Fact]
    public async Task Request_AgainstAPolicy_IsRecordedOnlyAsDenied_EachTime()
    {
        await app.RunAsync("operator", "create table abroad as select 1 as id");
        await app.SendAsync("operator", "PUT datasets/abroad/policy", OK, """{ "regions": ["eastus"] }""");
        (string, string?)[] requests =
        [
            ("GET datasets/abroad/rows", null), ("GET datasets/abroad", null), ("POST query", "from abroad"),
            ("PUT datasets/abroad/files/more.csv", "id\n2\n"),
        ];

        foreach (var (request, body) in requests.Concat(requests))
        {
            var records = await app.RecordsOfAsync(() => app.SendAsync("submitter", request, Forbidden, body));

            Assert.NotEmpty(records);
            Assert.DoesNotContain(records, entry => entry.Allowed);
        }
    }

    [Fact]
    public async Task Statements_AreRecorded_WithTheirCommandAndDataButNoValues()
    {
        string[] statements =
        [
            "select 'secret' from staff", "copy staff to 'lake:staff.csv'", "create table t as from staff",
            "update t set id = length('secret')", "drop table t",
        ];

        var records = await app.RecordsOfAsync(async () =>
        {
            foreach (var sql in statements)
                await app.RunAsync("operator", sql);
        });

        Assert.Equal(
            [
                "SELECT|datasets/staff||", "COPY|datasets/staff||the file lake:staff.csv", "CREATE TABLE|datasets/staff|datasets/t|",
                "UPDATE|datasets/t|datasets/t|", "DROP TABLE|datasets/t|datasets/t|",
            ],
            records.Where(e => e.What == "admit").Select(e => $"{e.Action}|{Join(e.Reads)}|{Join(e.Writes)}|{Join(e.Destinations)}"));
        Assert.Contains("datasets/staff → the file lake:staff.csv", await app.CliAsync("operator", "audit"), StringComparison.Ordinal);
        Assert.DoesNotContain("secret", await app.SendAsync("operator", "GET audit", OK), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Key_ThatIsNoLongerValid_IsRecordedOnce_AndAStrangersNever()
    {
        await app.AddUserAsync("removed", "reader");
        await app.AddUserAsync("expired", "reader");
        await app.SendAsync("expired", "GET jobs", OK);
        await app.CliAsync("operator", "users", "remove", "removed");
        await app.CliAsync("operator", "users", "renew", "expired", "--grace", "0s");

        var records = await app.RecordsOfAsync(async () =>
        {
            foreach (var (index, user) in "removed expired stranger removed expired".Split(' ').Index())
                await app.SendAsync(user, $"GET jobs/{index}", Unauthorized);
        });

        Assert.Equal(["user:removed access/removed-user", "user:expired access/expired-key"], records.Select(e => $"{e.Who} {e.Rule}"));
    }

    [Fact]
    public async Task Role_ThatIsGiven_IsNamed()
    {
        var records = await app.RecordsOfAsync(async () =>
        {
            await app.CliAsync("operator", "users", "add", "new", "--role", "analyst");
            await app.CliAsync("operator", "users", "role", "new", "operator");
        });

        Assert.Equal(["POST /api/users/new: role analyst", "PUT /api/users/new: role operator"], records.Select(entry => entry.Detail));
    }

    [Fact]
    public async Task Request_ThatCannotBeRecorded_IsNotDone()
    {
        var store = app.Get<IObjectStore>().Innermost();
        var log = Path.Combine(((DirectoryObjectStore)store).FolderOf(AuditLog.Container), "batches");
        Directory.Move(log, $"{log}-moved");
        await File.WriteAllTextAsync(log, "A file in the place of the folder.");
        try
        {
            await app.SendAsync("operator", "GET datasets/staff/rows?format=csv", ServiceUnavailable);
            await app.SendAsync("operator", "PUT users/reader", ServiceUnavailable, """{ "role": "operator" }""");
            await app.SendAsync("operator", "PUT datasets/unrecorded/files/a.csv", ServiceUnavailable, "id\n1\n");
            await app.SendAsync("reader", "GET audit", ServiceUnavailable);
        }
        finally
        {
            File.Delete(log);
            Directory.Move($"{log}-moved", log);
        }

        await app.SendAsync("reader", "GET users", Forbidden);
        Assert.Empty(await store.ListAsync(DatasetFolders.Container, "unrecorded/", default).ToListAsync());
    }

    private static string Join(IReadOnlyList<string>? names) => string.Join(' ', names ?? []);
}
