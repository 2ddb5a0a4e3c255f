using System.Net;
using System.Text;
using System.Text.Json;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Streams;
using Pipeline.Streams;

namespace Pipeline.EndToEnd.Governance;

/// <summary>Where data may be processed, through the whole app: an app in West Europe and one in East US share a store.</summary>
public sealed class ResidencyJobTests(RegionalApps apps) : IClassFixture<RegionalApps>, IDisposable
{
    private const string Count = """{ "kind": "batch", "name": "count", "tables": { "patients": "patients" }, "query": "select count(*) as n from patients", "output": { "dataset": "counts" } }""";

    private readonly TestData _data = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    [Trait("Tier", "Quick")]
    public async Task Job_DataThatMayBeHere_RunsAndItsResultCarriesThePolicyOn()
    {
        var app = await apps.InAsync("West Europe");

        var result = await app.RunAsync(Count);

        Assert.Equal("1000", result.Rows[0][0].GetRawText());
        Assert.Equal(["northeurope", "westeurope"], await RegionsAsync(app, "counts"));
        var audit = await AuditAsync(app);
        Assert.Equal(JsonValueKind.Undefined, audit.TryGetProperty("broken", out var broken) ? broken.ValueKind : JsonValueKind.Undefined);
        Assert.Contains(audit.GetProperty("records").EnumerateArray(), r => Entry(r, "what") == "admit" && Entry(r, "who").StartsWith("key:", StringComparison.Ordinal));
        Assert.Contains(audit.GetProperty("records").EnumerateArray(), r => Entry(r, "what") == "inherit" && Entry(r, "detail").Contains("datasets/counts", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Workflow_WithAGovernedInput_BindsOnlyWhatIsMadeOfIt()
    {
        const string Workflow = """
            { "kind": "workflow", "name": "ids", "steps": {
              "ids": { "tables": { "p": "patients" }, "query": "select id from p", "output": { "dataset": "ids" } },
              "few": { "tables": { "i": "ids" }, "query": "from i limit 3", "output": { "dataset": "few-ids" } },
              "free": { "query": "select 1 as n", "output": { "dataset": "free", "mode": "append" } } } }
            """;
        var app = await apps.InAsync("West Europe");
        await app.RunAsync("""{ "kind": "batch", "name": "free", "query": "select 0 as n", "output": { "dataset": "free" } }""");

        await app.RunAsync(Workflow);

        Assert.Equal(["northeurope", "westeurope"], await RegionsAsync(app, "few-ids"));
        using var none = await app.Http.GetAsync("api/datasets/free/policy");
        Assert.Equal(HttpStatusCode.NotFound, none.StatusCode);
        var mixed = Workflow.Replace("\"dataset\": \"ids\"", "\"dataset\": \"free\"", StringComparison.Ordinal);
        Assert.Contains("residency/inherit", (await app.RefusedAsync(mixed)).Detail, StringComparison.Ordinal);
        var abroad = await apps.InAsync("East US");
        Assert.Contains("residency/read", (await abroad.RefusedAsync(Workflow)).Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Command_WithAGovernedInput_RunsOnlyWhereItMay_AndItsOutputCarriesThePolicyOn()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Its programs are those of Linux.");
        const string Copy = """
            { "kind": "command", "name": "copy", "command": ["cp", "-r", "tables/p/.", "out"], "tables": { "p": "patients" },
              "output": { "files": "out/*.parquet", "dataset": "copied" } }
            """;
        var (app, abroad) = (await apps.InAsync("West Europe"), await apps.InAsync("East US"));

        await app.RunAsync(Copy);

        Assert.Equal(["northeurope", "westeurope"], await RegionsAsync(app, "copied"));
        Assert.Contains("residency/read", (await abroad.RefusedAsync(Copy)).Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Simulation_OfAMatrixWithAPolicy_ItsResultCarriesThePolicyOn()
    {
        var app = await apps.InAsync("West Europe");
        using var uploaded = await app.Http.PutAsync("api/datasets/matrices/files/a.mtx", new StringContent("%%MatrixMarket matrix coordinate real symmetric\n2 2 2\n1 1 2\n2 2 4\n"));
        using var put = await app.Http.PutAsync("api/datasets/matrices/policy", new StringContent(RegionalApps.Policy));
        Assert.Equal((HttpStatusCode.Created, true), (uploaded.StatusCode, put.IsSuccessStatusCode));

        var id = await app.SubmitAsync("""{ "kind": "simulation", "name": "solve", "program": "conjugate-gradient", "parameters": { "matrix": "matrices/a.mtx" }, "outputs": { "fields": true } }""");
        await app.ResultAsync(id);

        // What the job keeps for itself, too: its spec, its plan, its partial results.
        foreach (var container in new[] { "results", "jobs" })
        {
            using var policy = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(app.Root, "store", container, id, "_policy.json")));
            Assert.Equal(["northeurope", "westeurope"], policy.RootElement.GetProperty("regions").EnumerateArray().Select(r => r.GetString()).Order());
        }
    }

    [Theory]
    [InlineData("api/jobs")]
    [InlineData("api/jobs/plan")]
    public async Task Job_DataThatMayNotBeHere_IsRefusedWithTheRule(string route)
    {
        var app = await apps.InAsync("East US");

        var problem = await app.RefusedAsync(Count, route);

        Assert.Equal((ProblemTypes.Policy, 403), (problem.Type, problem.Status));
        Assert.Contains("residency/read", problem.Detail, StringComparison.Ordinal);
        Assert.Contains((await AuditAsync(app)).GetProperty("records").EnumerateArray(), r => Entry(r, "rule") == "residency/read");
    }

    [Fact]
    public async Task Dataset_ThatMayNotBeHere_IsNeitherShownNorTaken()
    {
        var app = await apps.InAsync("East US");

        using var described = await app.Http.GetAsync("api/datasets/patients");
        using var uploaded = await app.Http.PutAsync("api/datasets/patients/files/more.parquet", new ByteArrayContent(_data.Parquet("select 1 as id")));

        Assert.Equal(HttpStatusCode.Forbidden, described.StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, uploaded.StatusCode);
    }

    [Fact]
    public async Task Stream_ReferenceDataThatMayNotLeave_IsRefusedItsWebhook()
    {
        var app = await apps.InAsync("West Europe");
        const string Spec = """
            { "hub": "trades", "columns": { "id": "BIGINT" }, "tables": { "patients": "patients" },
              "query": "select t.id from trades t join patients p on p.id = t.id",
              "sinks": [{ "webhook": "https://example.net/hook", "secretSetting": "HOOK_SECRET" }] }
            """;

        using var answer = await app.Http.PutAsync("api/streams/leak", new StringContent(Spec, Encoding.UTF8, "application/json"));

        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
        Assert.Contains("residency/leave", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stream_OfAHubThatGovernedRowsWereSentTo_ItsDatasetCarriesThePolicyOn()
    {
        var app = await apps.InAsync("West Europe");
        await PutAsync("sends", """{ "hub": "trades", "columns": { "id": "BIGINT" }, "tables": { "patients": "patients" }, "query": "select p.id, p.name from trades t join patients p on p.id = t.id", "sinks": [{ "hub": "events" }] }""");
        await PutAsync("reads", """{ "hub": "events", "columns": { "id": "BIGINT", "name": "VARCHAR" }, "query": "select * from events", "sinks": [{ "dataset": "again" }] }""");

        await TradeStream.SendAsync(app.Services, [new OutgoingEvent("""{ "id": 7 }"""u8.ToArray())]);

        using var rows = await Poll.UntilAsync(() => app.Http.GetAsync("api/datasets/again/rows"), answer => answer.IsSuccessStatusCode);
        Assert.Contains(Canary.Value, await rows.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(["northeurope", "westeurope"], await RegionsAsync(app, "again"));

        async Task PutAsync(string stream, string spec)
        {
            using var answer = await app.Http.PutAsync($"api/streams/{stream}", new StringContent(spec, Encoding.UTF8, "application/json"));
            Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        }
    }

    private static async Task<IEnumerable<string?>> RegionsAsync(RunningApp app, string dataset) =>
        (await app.Http.GetFromJsonAsync<JsonElement>($"api/datasets/{dataset}/policy")).GetProperty("regions").EnumerateArray().Select(r => r.GetString());

    private static Task<JsonElement> AuditAsync(RunningApp app) => app.Http.GetFromJsonAsync<JsonElement>("api/audit");

    private static string Entry(JsonElement record, string field) => record.GetProperty("entry").TryGetProperty(field, out var value) ? value.GetString() ?? "" : "";
}
