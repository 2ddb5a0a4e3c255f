using System.Diagnostics;
using System.Text.Json.Nodes;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Governance;

/// <summary>What grants add to an analyst's small query over HTTP. Two apps take turns, so that both see the same machine.</summary>
internal sealed class GrantsBenchmark : IBenchmark
{
    private const int Tables = 1_000;
    private const int Grants = 100;
    private const int WarmUp = 50;

    public string Name => "grants";

    public string Summary => "a small query in an app with 1,000 tables and 100 grants, beside one with two tables and no grants";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        await using var open = await JobsApp.StartAsync(cancellationToken);
        await using var closed = await JobsApp.StartAsync(cancellationToken);
        using var without = await PrepareAsync(open, tables: 1, grants: 0, cancellationToken);
        using var with = await PrepareAsync(closed, Tables, Grants, cancellationToken);

        var samples = new Samples();
        for (var i = 0; i < WarmUp + (run.Quick ? 150 : 1_000); i++)
        {
            foreach (var (name, analyst) in new[] { ("without", without), ("with", with) })
            {
                var watch = Stopwatch.StartNew();
                await PostAsync(analyst, "query", $"select n from derived where n = {Figures.Whole(i)}", cancellationToken);
                if (i >= WarmUp) samples.Add(name, watch.Elapsed.TotalMilliseconds);
            }
        }

        new MarkdownTable("app", "median ms")
            .Row("without grants", Figures.Readable(samples["without"]))
            .Row("with grants", Figures.Readable(samples["with"]))
            .WriteTo(run.Output);
        var figures = new Figures();
        figures.Add("without_ms", samples["without"]);
        figures.Add("with_ms", samples["with"]);
        figures.Add("ratio", samples["with"] / samples["without"]);
        return figures;
    }

    // Returns an analyst's client. The table that it queries is derived from one that is granted to the analyst's group.
    private static async Task<HttpClient> PrepareAsync(JobsApp app, int tables, int grants, CancellationToken ct)
    {
        using var admin = ClientOf(app, app.Key);
        var (id, _) = await app.RunAsync("""{ "kind": "batch", "name": "rows", "query": "from range(2000) t(n)" }""", ct);
        var parquet = await admin.GetByteArrayAsync(new Uri($"jobs/{id}/result?format=parquet", UriKind.Relative), ct);
        foreach (var table in Enumerable.Range(0, tables))
        {
            using var content = new ByteArrayContent(parquet);
            using var response = await admin.PutAsync(new Uri($"datasets/t{table}/files/a.parquet", UriKind.Relative), content, ct);
            await PostAsync(admin, $"datasets/t{table}/complete", "", ct);
        }

        await app.RunAsync("""{ "kind": "batch", "name": "derive", "query": "create table derived as from t0" }""", ct);
        var user = await PostAsync(admin, "users/analyst", """{ "role": "analyst" }""", ct);
        await PostAsync(admin, "groups/team", """{ "add": ["analyst"] }""", ct);
        foreach (var table in Enumerable.Range(0, grants))
        {
            var grant = $$"""{ "action": "grant", "privilege": "select", "name": "t{{table}}", "principals": ["team"] }""";
            await PostAsync(admin, "grants", grant, ct);
        }

        return ClientOf(app, (string)JsonNode.Parse(user)!["key"]!);
    }

    private static HttpClient ClientOf(JobsApp app, string key) => new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new Uri(app.Address, "api/"),
        DefaultRequestHeaders = { { "x-functions-key", key } },
    };

    private static async Task<string> PostAsync(HttpClient http, string path, string body, CancellationToken ct)
    {
        using var content = new StringContent(body);
        using var response = await http.PostAsync(new Uri(path, UriKind.Relative), content, ct);
        var text = await response.Content.ReadAsStringAsync(ct);
        return response.IsSuccessStatusCode ? text : throw new BenchmarkException($"{path} returned {(int)response.StatusCode}: {text}");
    }
}
