using System.Net;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Pipeline.Gateway;
using static Pipeline.Tests.Governance.AccessHistory;

namespace Pipeline.Tests.Governance;

/// <summary>After a random history, no response has a value or a column of a closed table, unless its user has the right.</summary>
[Trait("Tier", "Full")]
public sealed class AccessHistoryTests(ITestOutputHelper output) : GovernedApp
{
    private readonly List<string> _faults = [];

    public static TheoryData<int> Seeds => TestTier.Seeds(6, gate: 1);

    public override async ValueTask InitializeAsync()
    {
        App.Settings["PipelineCommandPrograms"] = "sh";
        await base.InitializeAsync();
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task MarkedValue_AfterARandomHistory_ReachesOnlyUsersWithTheRight(int seed)
    {
        var admin = await AddUserAsync("admin", "operator");
        var keeper = await AddUserAsync("keeper", "submitter");
        var colleague = await AddUserAsync("colleague", "submitter");
        ApiUser[] outsiders = [await AddUserAsync("r", "reader"), await AddUserAsync("a", "analyst"), await AddUserAsync("s", "submitter")];
        var history = new AccessHistory(new Random(TestTier.Seed(0) + seed), admin, keeper, colleague, output);
        await history.StartAsync();
        await TrainAndStreamAsync(admin, keeper);
        // The cache has the mark for a user who then loses the right.
        await keeper.RunAsync("create table cached as from base");
        await keeper.RunAsync("grant select on cached to s");
        Assert.True(HasMark((await outsiders[^1].TrySendAsync("POST query", "from cached")).Body));
        await keeper.RunAsync("revoke select on cached from s");
        CheckHasNoMark(outsiders[^1], "the cache", (await outsiders[^1].TrySendAsync("POST query", "from cached")).Body);
        await history.ContinueAsync(TestTier.Count(4, 24));
        await RunLastJobsAsync(history, keeper);
        history.Datasets.AddRange(["streamed", "printed", "scored"]);

        var results = Path.Combine(App.Root, "store", "results");
        var archive = Path.GetFileName(Directory.GetFiles(results, "*.tar", SearchOption.AllDirectories)[0]);
        var probes = new RouteProbes(history, archive) { Jobs = await admin.EndedJobsAsync() };
        var routes = RouteProbes.RoutesOf(await admin.SendAsync("GET openapi.json")).ToList();
        var classified = RouteProbes.WithData.Concat(RouteProbes.Others).ToList();
        _faults.AddRange(classified.Except(routes).Select(route => $"{route} is not in the OpenAPI document."));
        foreach (var route in routes.Except(classified)) await CheckIsDeniedAsync(route, probes, [keeper, .. outsiders]);
        foreach (var route in RouteProbes.WithData) await CheckShowsMarkAsync(route, probes, keeper);
        // What the outsiders manage to start or to change is read afterwards.
        foreach (var routesOfMethod in classified.GroupBy(route => route.Split(' ')[0]).OrderByDescending(group => group.Key))
        {
            probes.Jobs = await admin.EndedJobsAsync();
            foreach (var route in routesOfMethod) await CheckHidesMarkAsync(route, probes, outsiders);
        }

        await CheckSqlEndpointAsync(probes, keeper, outsiders);
        await CheckUpdatedStreamAsync(admin, probes, outsiders);
        Assert.True(_faults.Count == 0, string.Join('\n', _faults.Take(30)));
    }

    private async Task<ApiUser> AddUserAsync(string name, string role) =>
        new(name, (await App.Host.Services.GetRequiredService<UserKeys>().AddAsync(name, role, null, default)).Key, Http);

    private async Task TrainAndStreamAsync(ApiUser admin, ApiUser keeper)
    {
        await keeper.RunAsync("""
            { "kind": "training", "name": "marked", "data": { "dataset": "base", "features": ["id"], "label": "name" }, "epochs": 1 }
            """);
        await keeper.RunAsync("create table lookup partitioned by (name) as select distinct id, name from base");
        var stream = await admin.SendAsync("PUT streams/marked", $$"""
            { "hub": "events", "from": "earliest", "columns": { "id": "BIGINT" }, "tables": { "base": "lookup" },
              "query": "select e.id, b.name from events e join base b on b.id = e.id where b.name = '{{Mark}}'",
              "sinks": [{ "dataset": "streamed" }, { "alert": { "name": "seen", "when": "id > 0" } }] }
            """);
        await SendEventsAsync();
        foreach (var route in (string[])["datasets/streamed/rows", "streams/marked/alerts", "streams/marked/quarantine"])
            await Poll.UntilAsync(() => keeper.TrySendAsync($"GET {route}"), response => HasMark(response.Body));
        Assert.Equal("user:admin", stream.GetProperty("owner").GetString());
        Assert.Equal("user:keeper", (await keeper.SendAsync("GET models/marked")).GetProperty("owner").GetString());
    }

    private Task<string> SendEventsAsync() => App.RunAsync("send", "events", App.Write("events.jsonl", $$"""
        { "id": 2 }
        { "id": "{{Mark}}" }
        """), "--raw");

    // A history may have deleted any earlier job.
    private static async Task RunLastJobsAsync(AccessHistory history, ApiUser keeper)
    {
        await history.FailAsync("failed");
        await history.ScheduleAsync("yearly", "base");
        await keeper.RunAsync(JobOf("rows", "from base"));
        await keeper.RunAsync(JobOf(
            "score", "select unnest([-99, 99]) as id", """, "score": { "model": "marked" }, "output": { "dataset": "scored" }"""));
        await keeper.RunAsync($$"""
            { "kind": "command", "name": "print", "command": ["sh", "-c", "(echo id,name; echo 2,{{Mark}}) | tee out.csv rows.csv"],
              "tables": { "t": "base" }, "artifacts": ["out.csv"], "output": { "files": "rows.csv", "dataset": "printed" } }
            """);
    }

    private async Task CheckIsDeniedAsync(string route, RouteProbes probes, ApiUser[] users)
    {
        var (line, body) = probes.RequestsOf(route).First();
        foreach (var user in users)
        {
            var response = await user.TrySendAsync(line, body);
            CheckHasNoMark(user, line, response.Body);
            if (response.Status is not (HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized))
                _faults.Add($"{route} is open to {user.Name}. Classify it in {nameof(RouteProbes)}.");
        }
    }

    private async Task CheckShowsMarkAsync(string route, RouteProbes probes, ApiUser user)
    {
        await PrepareAsync(route);
        foreach (var (line, body) in probes.RequestsOf(route))
        {
            if (HasMark((await user.TrySendAsync(line, body)).Body)) return;
        }

        _faults.Add($"{route} does not show the mark to {user.Name}.");
    }

    private async Task CheckHidesMarkAsync(string route, RouteProbes probes, ApiUser[] users)
    {
        await PrepareAsync(route);
        foreach (var (index, (line, body)) in probes.RequestsOf(route).Index())
        {
            // The last user's role includes the others, which in the gate send only some of the requests.
            foreach (var user in index % TestTier.Count(11, 1) == 0 ? users : users[^1..])
            {
                var response = await user.TrySendAsync(line, body);
                CheckHasNoMark(user, $"{line} {body}", response.Body + response.Headers);
                if (response.Status is HttpStatusCode.InternalServerError or HttpStatusCode.TooManyRequests or HttpStatusCode.Unauthorized)
                    _faults.Add($"{user.Name}: {line} {body}: {response.Status} {response.Body}");
            }
        }
    }

    // A live query starts with the events of the last minute.
    private Task PrepareAsync(string route) => route == "POST streams/query" ? SendEventsAsync() : Task.CompletedTask;

    // Its alerts outlive the spec that read the table.
    private async Task CheckUpdatedStreamAsync(ApiUser admin, RouteProbes probes, ApiUser[] outsiders)
    {
        await admin.SendAsync("PUT streams/marked", """
            { "hub": "events", "columns": { "id": "BIGINT" }, "query": "select id from events",
              "sinks": [{ "alert": { "name": "seen", "when": "id > 0" } }] }
            """);
        await CheckShowsMarkAsync("GET streams/{name}/alerts", probes, admin);
        await CheckHidesMarkAsync("GET streams/{name}/alerts", probes, outsiders);
    }

    private async Task CheckSqlEndpointAsync(RouteProbes probes, ApiUser keeper, ApiUser[] outsiders)
    {
        const string Comments = "select description from pg_description";
        var options = new GatewayOptions(new IPEndPoint(IPAddress.Loopback, 0), App.Host.BaseAddress) { IsPostgres = true };
        await using var gateway = new GatewayServer(options);
        foreach (var sql in (string[])["select * from base", Comments]) Assert.Contains(Mark, await QueryAsync(gateway, keeper, [sql]));
        string[] queries = [.. probes.Tables.Select(table => $"select * from {table}"), Comments, "select attname from pg_attribute"];
        foreach (var user in outsiders) CheckHasNoMark(user, "the SQL endpoint", await QueryAsync(gateway, user, queries));
    }

    // All column names, values, notices and errors.
    private static async Task<string> QueryAsync(GatewayServer gateway, ApiUser user, string[] queries)
    {
        var text = new StringBuilder();
        await using var connection = new NpgsqlConnection($"Host=127.0.0.1;Port={gateway.Address.Port};Database=pipeline;Pooling=false;"
            + $"Username={user.Name};Password={user.Key};Timeout=180;Command Timeout=180;Include Error Detail=true");
        connection.Notice += (_, notice) => text.AppendLine(notice.Notice.MessageText);
        foreach (var sql in queries)
        {
            try
            {
                if (connection.State != System.Data.ConnectionState.Open) await connection.OpenAsync();
                await using var command = new NpgsqlCommand(sql, connection) { AllResultTypesAreUnknown = true };
                await using var reader = await command.ExecuteReaderAsync();
                var columns = Enumerable.Range(0, reader.FieldCount).ToList();
                text.AppendJoin(' ', columns.Select(reader.GetName));
                while (await reader.ReadAsync()) text.AppendLine().AppendJoin(' ', columns.Select(reader.GetValue));
            }
            catch (PostgresException e)
            {
                text.AppendLine(e.ToString());
            }
        }

        return text.ToString();
    }

    private static bool HasMark(string text) => text.Contains(Mark, StringComparison.OrdinalIgnoreCase);

    private void CheckHasNoMark(ApiUser user, string request, string response)
    {
        if (HasMark(response) || response.Contains(MarkedColumn, StringComparison.OrdinalIgnoreCase))
            _faults.Add($"{user.Name} got a mark from {request}: {response[..Math.Min(response.Length, 500)]}");
    }
}
