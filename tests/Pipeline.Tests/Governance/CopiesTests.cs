using System.Net;
using System.Text.Json;
using Pipeline.Governance;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Storage.Subjects;

namespace Pipeline.Tests.Governance;

/// <summary>One list of the places that get a copy of a dataset's rows. A later policy and an erasure must both reach each.</summary>
[Trait("Tier", "Full")]
public sealed class CopiesTests : IAsyncLifetime
{
    private const string Email = "ida.marsh@example.org";

    // The route that shows the copy, and its files in the store. What an erasure cannot change, its report must name.
    private static readonly (string Route, string Files, string? Reported)[] s_copies =
    [
        ("jobs/plain/result", "results/plain/", null),
        ("jobs/plain/spec", "jobs/plain/", null),
        ("jobs/writing/result", "results/writing/", null),
        ("datasets/written/rows", "datasets/written/", null),
        ("jobs/second/result", "results/second/", null),
        ("datasets/rewritten/rows", "datasets/rewritten/", null),
        ("datasets/created/rows", "datasets/created/", null),
        ("datasets/merged/rows", "datasets/merged/", null),
        ("datasets/stepped/rows", "datasets/stepped/", null),
        ("schedules/nightly", "schedules/nightly", "schedule 'nightly'"),
        ("streams/visits/alerts", "stream-alerts/visits/", null),
        ("datasets/streamed/rows", "datasets/streamed/", null),
        ("subjects/{export}/export", "results/{export}/export.zip", null),
    ];

    private readonly AppFolder _app = new() { Settings = { ["PipelineRegion"] = "westeurope", ["PipelineStreamCommitInterval"] = "0" } };
    private readonly HttpClient _http = new();
    private string _export = "";

    public async ValueTask InitializeAsync()
    {
        await _app.ServeAsync();
        _http.BaseAddress = new Uri(_app.Host.BaseAddress, "api/");
        _http.DefaultRequestHeaders.Add("x-functions-key", _app.Host.FunctionKey);
        await _app.RunAsync("upload", _app.Write("people.csv", $"id,email\n1,{Email}\n2,bob@example.org\n"), "people");
        await _app.RunAsync("upload", _app.Write("merged.csv", "id,email\n3,eve@example.org\n"), "merged");
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _http.Dispose();
    }

    [Fact]
    public async Task Policy_SetLater_ReachesEveryCopy()
    {
        await CopyAsync();
        Assert.Empty(await RoutesWithoutAsync(HttpStatusCode.OK));

        await SetPolicyAsync("people", "eastus");

        Assert.Empty(await RoutesWithoutAsync(HttpStatusCode.Forbidden));
        var listed = (await _app.JsonAsync("datasets")).EnumerateArray().Single(d => d.GetProperty("name").GetString() == "written");
        Assert.Contains("residency/read", listed.GetProperty("fault").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Erasure_ReachesEveryCopy()
    {
        await CopyAsync();
        Assert.All(s_copies, copy => Assert.Contains(Holders(), file => IsIn(file, copy.Files)));

        var signed = await _app.JsonAsync("subject", "forget", $"email={Email}");

        var remains = signed.GetProperty("report").Deserialize<SubjectReport>(JsonSerializerOptions.Web)!.Remains;
        var reported = s_copies.Where(copy => copy.Reported is not null).ToList();
        Assert.All(reported, copy => Assert.Contains(remains, rest => rest.Where.Contains(copy.Reported!, StringComparison.Ordinal)));
        Assert.DoesNotContain(Holders(), file => !reported.Exists(copy => IsIn(file, copy.Files)));
    }

    [Fact]
    public async Task Policy_OfAJobsOutput_BindsItsResultWhicheverComesFirst()
    {
        await RunAsync("before", "people", """, "output": { "dataset": "later" }""");
        await SetPolicyAsync("later", "eastus");
        await SetPolicyAsync("earlier", "westeurope");
        await RunAsync("after", "people", """, "output": { "dataset": "earlier" }""");

        using var refused = await _http.GetAsync("jobs/before/result");
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
        var policy = await File.ReadAllTextAsync(Path.Combine(_app.Root, "store", "results", "after", "_policy.json"));
        Assert.Contains("westeurope", policy, StringComparison.Ordinal);
    }

    private async Task CopyAsync()
    {
        await RunAsync("plain", "people", "");
        await RunAsync("writing", "people", """, "output": { "dataset": "written" }""");
        await RunAsync("second", "written", """, "output": { "dataset": "rewritten" }""");
        await _app.RunAsync("query", "create table created as from people");
        await _app.RunAsync("query", "merge into merged m using people p on m.id = p.id when not matched then insert *");
        await _app.RunAsync("run", _app.Write("flow.json", """
            { "kind": "workflow", "name": "flow", "steps": {
              "copy": { "tables": { "t": "people" }, "query": "from t", "output": { "dataset": "stepped" } } } }
            """));
        await _app.RunAsync("submit", _app.Write("nightly.json", Spec("nightly", "people", """, "schedule": "0 3 1 1 *" """)));
        await _app.RunAsync("stream", "apply", _app.Write("visits.json", """
            { "name": "visits", "hub": "events", "from": "earliest", "columns": { "id": "BIGINT" }, "tables": { "people": "people" },
              "query": "select e.id, p.email from events e join people p on p.id = e.id",
              "sinks": [{ "dataset": "streamed" }, { "alert": { "name": "seen", "when": "id > 0" } }] }
            """));
        await _app.RunAsync("send", "events", _app.Write("visits.jsonl", """{"id":1}"""));
        await EventuallyAsync("streams/visits/alerts");
        await EventuallyAsync("datasets/streamed/rows");
        _export = (await _app.JsonAsync("subject", "export", $"email={Email}")).GetProperty("report").GetProperty("id").GetString()!;
    }

    private Task<string> RunAsync(string id, string table, string more) =>
        _app.RunAsync("run", _app.Write($"{id}.json", Spec(id, table, $$""", "id": "{{id}}" {{more}}""")));

    private static string Spec(string name, string table, string more) => $$"""
        { "kind": "batch", "name": "{{name}}", "tables": { "t": "{{table}}" }, "query": "from t where email = '{{Email}}'" {{more}} }
        """;

    private async Task SetPolicyAsync(string dataset, string region)
    {
        using var body = new StringContent($$"""{ "regions": ["{{region}}"] }""");
        using var response = await _http.PutAsync($"datasets/{dataset}/policy", body);
        response.EnsureSuccessStatusCode();
    }

    private Task<string> EventuallyAsync(string route) => Poll.UntilAsync(async () =>
    {
        using var response = await _http.GetAsync(route);
        return await response.Content.ReadAsStringAsync();
    }, body => body.Contains(Email, StringComparison.Ordinal));

    private async Task<List<string>> RoutesWithoutAsync(HttpStatusCode expected)
    {
        var others = new List<string>();
        foreach (var route in s_copies.Select(copy => Resolve(copy.Route)))
        {
            using var response = await _http.GetAsync(route);
            if (response.StatusCode != expected) others.Add($"{route}: {response.StatusCode}");
        }
        return others;
    }

    // An archive is compressed, and is there only for this person.
    private List<string> Holders()
    {
        var store = Path.Combine(_app.Root, "store");
        string[] containers = ["datasets", "results", "jobs", "schedules", "stream-alerts"];
        var files = containers.SelectMany(container => StoreSearch.Find(Path.Combine(store, container), Email))
            .Concat(Directory.GetFiles(Path.Combine(store, "results"), "export.zip", SearchOption.AllDirectories));
        return [.. files.Select(file => Path.GetRelativePath(store, file).Replace('\\', '/'))];
    }

    private bool IsIn(string file, string prefix) => file.StartsWith(Resolve(prefix), StringComparison.Ordinal);

    private string Resolve(string path) => path.Replace("{export}", _export, StringComparison.Ordinal);
}
