using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Architecture;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Governance;

/// <summary>Who may read and change what, once there are grants. Each test has its own tables and users.</summary>
public sealed class GrantTests(TeamApp app) : IClassFixture<TeamApp>
{
    [Fact]
    public async Task Grant_ClosesATable_AndRevokeNeverOpensIt()
    {
        await AddUsersAsync("owner", "guest");
        await app.SendAsync("owner", "PUT datasets/pay/files/a.csv?upload=0123456789ab", Created, "amount\n7\n");
        await app.SendAsync("owner", "POST datasets/pay/complete?upload=0123456789ab", OK);
        await DeniedAsync("guest", "grant select on pay to guest");
        await app.SendAsync("owner", "POST query", BadRequest, "revoke select on pay from guest");
        await app.SendAsync("owner", "POST query", BadRequest, "grant select on pay to nobody");

        Assert.Contains("only its owner user:owner", await SqlAsync("owner", "grant select on PAY to guest, reader"));
        Assert.Equal("[7]", await RowsAsync("guest", "from pay"));
        await app.SendAsync("reader", "POST query", Forbidden, "from pay");
        await app.SendAsync("guest", "PUT datasets/pay/files/b.csv", Forbidden, "amount\n8\n");
        var records = await app.RecordsOfAsync(() => DeniedAsync("guest", "truncate pay"));
        Assert.True(Assert.Single(records) is { Allowed: false, Rule: "access/grant", Action: "TRUNCATE" });
        Assert.Equal("""["table","pay","user:guest","SELECT","user:owner",""]""", await RowsAsync("guest", "show grants on pay to guest"));

        await SqlAsync("owner", "revoke all on pay from guest, reader");
        await DeniedAsync("guest", "from pay");
        await app.SendAsync("guest", "POST query?job=1", Forbidden, "from pay");
        await app.SendAsync("analyst", "POST query?job=1", Forbidden, "from pay");
        await app.SendAsync("reader", "GET datasets/pay/rows", Forbidden);
        foreach (var list in (string[])["datasets", "catalog", "lineage", "grants"])
            Assert.DoesNotContain("\"pay\"", await app.SendAsync("guest", $"GET {list}", OK));
        Assert.Equal("[7]", await RowsAsync("owner", "from pay"));
    }

    [Fact]
    public async Task Copy_IsAsClosedAsItsSource_UntilAnOwnerOfThatOpensIt()
    {
        await AddUsersAsync("keeper", "copier");
        await SqlAsync("keeper", "create table first as select 1 as n");
        await SqlAsync("copier", "create table second as from first; create table third as from second");
        await app.SendAsync("copier", "POST jobs?id=early", Accepted, """{ "kind": "batch", "name": "j", "query": "from second" }""");
        await app.CompletedAsync("early");
        await SqlAsync("copier", "copy second to 'lake:copies/second.csv'");
        await SqlAsync("operator", "drop table second; alter table first rename to renamed");

        await SqlAsync("keeper", "grant select on renamed to copier");
        Assert.Contains("data from 'renamed'", await DeniedAsync("analyst", "from third"));
        await DeniedAsync("analyst", "from 'lake:copies/*.csv'");
        await app.SendAsync("analyst", "GET jobs/early/result", Forbidden);
        await app.SendAsync("copier", "GET jobs/early/result", OK);
        await app.SendAsync("keeper", "DELETE jobs/early?purge=1", Forbidden);

        Assert.Contains("repeats this GRANT", await SqlAsync("copier", "grant select on third to analyst"));
        await DeniedAsync("analyst", "from third");
        Assert.Contains("also opens", await SqlAsync("keeper", "grant select on third to analyst"));
        Assert.Equal("[1]", await RowsAsync("analyst", "from third"));
        await DeniedAsync("keeper", "grant all on third to keeper");
    }

    [Fact]
    public async Task View_MasksAndFilters_WithItsOwnersRights()
    {
        await AddUsersAsync("definer", "east", "west");
        await app.SendAsync("operator", "POST groups/leads", OK, """{ "add": ["west"] }""");
        await SqlAsync("operator", """
            create table deals as from (values ('east', '1', 10), ('west', 'hidden', 20)) t(seller, note, price);
            grant select on deals to definer
            """);
        await SqlAsync("definer", """
            create view mine as select note, if(is_member('Leads'), price, null) as price from deals
            where md5(seller) in (select md5(current_user))
            """);
        await DeniedAsync("east", "from mine");
        await SqlAsync("definer", "grant select on view mine to public");

        Assert.Equal("""["1",null]""", await RowsAsync("east", "from mine where note::int = 1"));
        Assert.Equal("""["hidden",20]""", await RowsAsync("west", "from mine"));
        Assert.Equal("""["1"]""", await RowsAsync("east", "select note from (select 'west' as current_user), mine"));
        await DeniedAsync("east", "from mine, deals");
        await DeniedAsync(
            "east", """{ "kind": "batch", "name": "j", "tables": { "m": "mine" }, "query": "from \"deals (for a view)\"" }""");
        await DeniedAsync("east", "create or replace view mine as select 1");
        Assert.Contains("plain view", await app.SendAsync("east", "POST query", BadRequest, "create materialized view m as from mine"));

        await SqlAsync("west", "create table saved as from mine");
        Assert.Equal("""["hidden",20]""", await RowsAsync("west", "from saved"));
        await DeniedAsync("east", "from saved");
        await SqlAsync("operator", "revoke select on deals from definer");
        Assert.Contains("rights of its owner user:definer", await DeniedAsync("east", "from mine"));
    }

    [Fact]
    public async Task Schema_CoversLaterTables_AndAScheduleThatLosesItPauses()
    {
        const string Spec = """{ "kind": "batch", "name": "yearly", "schedule": "0 0 1 1 *", "query": "from hr.later" }""";
        await AddUsersAsync("member");
        await app.SendAsync("operator", "POST groups/people", OK, """{ "add": ["member"] }""");
        await SqlAsync("operator", "create schema hr; grant modify on schema hr to people");
        await SqlAsync("member", "create schema if not exists hr; create table hr.later as select 1 as n");
        await app.SendAsync("member", "POST jobs", Created, Spec);

        await DeniedAsync("submitter", "create table hr.other (n int)");
        await app.SendAsync("submitter", "GET schedules/yearly", Forbidden);
        await app.SendAsync("submitter", "POST jobs", Forbidden, Spec.Replace("hr.later", "staff", StringComparison.Ordinal));
        Assert.DoesNotContain("\"hr\"", await app.SendAsync("submitter", "GET catalog/schemas", OK));
        Assert.Contains("through group:people", await SqlAsync("operator", "revoke select on schema hr from member"));

        await app.SendAsync("operator", "POST groups/people", OK, """{ "remove": ["member"] }""");
        await app.Get<ScheduleStore>().ChangeAsync("yearly", old => old! with { Through = old.Through.AddYears(-1) }, default);
        await app.SendAsync("operator", "POST tick", OK);
        Assert.Contains("lost a privilege", (await app.ReadAsync<ScheduleView>("schedules/yearly")).PauseReason);
    }

    [Fact]
    public async Task StandingSpecs_WhoseViewIsReplacedByAnOpenOne_StayHidden()
    {
        const string Fields = """ "kind": "batch", "name": "quoting", "tables": { "staff": "staff" }, "query": "from staff, lens" """;
        await SqlAsync("operator", "create table sealed (n int); grant select on sealed to reader; create view lens as from sealed");
        await app.SendAsync("operator", "POST jobs", Created, $$"""{ {{Fields}}, "schedule": "0 0 1 1 *" }""");
        await app.SendAsync("operator", "PUT subscriptions/quoting", Created, $"{{{Fields}}}");

        await SqlAsync("operator", "create or replace view lens as select 1 as n");

        await app.SendAsync("submitter", "GET schedules/quoting", Forbidden);
        Assert.DoesNotContain("quoting", await app.SendAsync("submitter", "GET subscriptions", OK));
        Assert.Contains("quoting", await app.SendAsync("reader", "GET subscriptions", OK));
        await app.SendAsync("operator", "DELETE subscriptions/quoting", NoContent);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Source_ThatIsClosed_ClosesItsViewsTheirStreamsAndItsHub()
    {
        const string View = "create materialized view per_badge as select badge, count(*) as n from doors group by badge";
        await SqlAsync("operator", "create source doors (badge int) with (hub = 'doors')");
        await app.SendAsync("submitter", "POST query", Forbidden, View);
        await app.SendAsync("submitter", "POST query", Forbidden, "drop source doors");
        await SqlAsync("operator", "grant select on source doors to reader");
        await app.SendAsync("submitter", "POST streams/query", Forbidden, """{ "query": "from stream('doors')" }""");
        await SqlAsync("operator", View);

        await DeniedAsync("submitter", "from per_badge");
        await app.SendAsync("submitter", "GET streams/per_badge/windows", Forbidden);
        await SqlAsync("operator", "grant select on per_badge to submitter");
        Assert.Equal("[0]", await RowsAsync("submitter", "select count(*) from per_badge"));
        await SqlAsync("operator", "drop source doors cascade");
    }

    [Fact]
    public async Task Store_DeniesWhatNoAdmissionHasSeen_AndKnowsEntraGroups()
    {
        var group = $"{Guid.NewGuid()}";
        await SqlAsync("operator", $"""create table vault as select 1 as n; grant select on vault to group "entra:{group}" """);
        var path = (await app.Get<DatasetCatalog>().FindAsync("vault", default)).Files[0].Object.Path;

        Assert.NotEmpty(await ReadAsMemberOfAsync(group));
        await Assert.ThrowsAsync<DataPolicyException>(() => ReadAsMemberOfAsync($"{Guid.NewGuid()}"));

        async Task<byte[]> ReadAsMemberOfAsync(string id)
        {
            var claims = new[] { new { typ = "roles", val = "Pipeline.Reader" }, new { typ = "groups", val = id } };
            ClientPrincipal.Read(Convert.ToBase64String(JsonSerializer.SerializeToUtf8Bytes(new { claims })))!.Enter();
            return await app.Get<IObjectStore>().ReadAllAsync(DatasetFolders.Container, path, default);
        }
    }

    [Fact]
    public async Task Grant_ThatRunsTwiceOrWhoseUserIsReplaced_GivesNothing()
    {
        await AddUsersAsync("leaver");
        await SqlAsync("leaver", "create schema old");
        await SqlAsync("operator", "create table old.kept (n int)");
        var grant = (Pipeline.Sql.AccessStatement)Pipeline.Sql.StatementParser.Parse("grant select on old.kept to leaver")!;
        var access = app.Get<DatasetCatalog>().Access;
        await access.RunAsync(grant, "once", default);

        await app.SendAsync("operator", "DELETE users/leaver", NoContent);
        await app.AddNamesakeAsync("leaver", "submitter");
        await access.RunAsync(grant, "once", default);

        await DeniedAsync("leaver", "from old.kept");
    }

    [Fact]
    public async Task Upload_SetsNeitherAnOwnerNorADefinition()
    {
        await SqlAsync("operator", "create table logged (n int); grant modify on logged to submitter");
        var commit = await app.Get<IObjectStore>().ReadAllAsync(DatasetFolders.Container, DeltaPath.Commit("logged", 0), default);
        var log = System.Text.Encoding.UTF8.GetString(commit);

        await app.SendAsync("submitter", $"PUT datasets/{DeltaPath.Commit("logged/files", 1)}", Forbidden, log);
        await app.SendAsync("submitter", $"PUT datasets/{DeltaPath.Commit("cloned/files", 0)}", Forbidden, log);
        await app.SendAsync("operator", "GET datasets/cloned", NotFound);
        await app.SendAsync("submitter", "PUT datasets/cloned/files/_view.json", BadRequest, "{}");
        await app.SendAsync("submitter", "PUT datasets/cloned/files/_policy.json", BadRequest, "{}");
        var foreign = log.Replace("pipeline.", "other.", StringComparison.Ordinal);
        await app.SendAsync("submitter", $"PUT datasets/{DeltaPath.Commit("cloned/files", 0)}", Created, foreign);
    }

    [Fact]
    public async Task DefaultOrCheck_ThatDependsOnTheUser_IsRejected()
    {
        string[] statements =
        [
            "create table audited (who text default current_user)", "alter table staff add check (is_member('leads'))",
            """{ "kind": "batch", "name": "j", "query": "insert into staff values (2)", "checks": ["current_user = 'anna'"] }""",
        ];
        foreach (var sql in statements)
            Assert.Contains("a check cannot use", await app.SendAsync("operator", "POST query", BadRequest, sql));

        await SqlAsync("operator", """
            create table audited ("session_user" text default 'current_user', is_member bool, check (is_member or "session_user" > ''))
            """);
    }

    [Theory]
    [InlineData("table")]
    [InlineData("view")]
    public async Task Schedule_WhoseDerivedInputIsDropped_StaysHidden(string kind)
    {
        await SqlAsync("operator", $"create table {kind}1 (n int); revoke all on {kind}1 from public");
        await SqlAsync("operator", $"create {kind} {kind}2 as from {kind}1");
        await app.SendAsync("operator", "POST jobs", Created, $$"""
            { "kind": "batch", "name": "{{kind}}", "schedule": "0 0 1 1 *", "query": "from {{kind}}2 where n = 7" }
            """);

        await SqlAsync("operator", $"drop {kind} {kind}2");

        await app.SendAsync("reader", $"GET schedules/{kind}", Forbidden);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Model_ThatWasImported_HasAnOwnerAndIsOpenUntilItsFirstGrant()
    {
        await SqlAsync("operator", "create table unrelated (n int); revoke all on unrelated from public");
        var onnx = await File.ReadAllBytesAsync(Path.Combine(Repository.Root, "tests/Pipeline.EndToEnd/Training/Imported/pipeline.onnx"));
        await app.SendAsync("operator", "POST models/imported/import", OK, JsonSerializer.Serialize(new { onnx }));

        Assert.Contains("user:operator", await app.SendAsync("reader", "GET models", OK));
        await SqlAsync("operator", "grant select on model imported to analyst");
        await app.SendAsync("reader", "GET models/imported", Forbidden);
        await app.SendAsync("analyst", "GET models/imported", OK);
    }

    private async Task AddUsersAsync(params string[] names)
    {
        foreach (var name in names) await app.AddUserAsync(name, "submitter");
    }

    private Task<string> SqlAsync(string user, string sql) => app.CliAsync(user, "query", sql);

    private Task<string> DeniedAsync(string user, string sql) => app.SendAsync(user, "POST query", Forbidden, sql);

    private async Task<string> RowsAsync(string user, string sql)
    {
        var result = JsonSerializer.Deserialize<JobResult>(await app.SendAsync(user, "POST query", OK, sql), Responses.Json)!;
        return string.Join(' ', result.Rows.Select(row => row.GetRawText()));
    }
}
