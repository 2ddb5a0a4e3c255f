using System.Net;
using Pipeline.Tests.Storage.Subjects;

namespace Pipeline.Tests.Cli;

/// <summary>Three stacked materialized views, as users work with them.</summary>
[Trait("Tier", "Full")]
public sealed class ViewCommandTests : IAsyncLifetime
{
    private const string Gold = "select day, total::int from gold order by day";

    private readonly AppFolder _app = new() { Settings = { ["PipelineRegion"] = "westeurope" } };

    public async ValueTask InitializeAsync()
    {
        await _app.ServeAsync();
        await UploadAsync("monday", "1,1,10,ida@example.org\n2,1,5,bob@example.org\n3,1,0,bob@example.org\n");
        await _app.RunAsync("query", "create materialized view bronze as from orders where amount > 0");
        await _app.RunAsync("query", "create materialized view silver as select distinct on (id) * from bronze order by id, day desc");
        await _app.RunAsync("query", "create materialized view gold as select day, sum(amount) as total from silver group by day");
    }

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task Refresh_OfTheLastView_RefreshesThoseBeforeIt()
    {
        await UploadAsync("tuesday", "2,2,7,bob@example.org\n");

        await _app.RunAsync("query", "refresh materialized view gold");

        Assert.Equal("1,10 2,7", await _app.QueryAsync(Gold));
    }

    [Fact]
    public async Task Subscription_ToARefresh_RunsWhenTheFirstSourceChanges()
    {
        await _app.RunAsync("subscriptions", "add", _app.Write("gold.json", """
            { "kind": "batch", "name": "gold", "query": "refresh materialized view gold" }
            """));

        await UploadAsync("tuesday", "4,2,1,eve@example.org\n");

        await Poll.UntilAsync(() => _app.QueryAsync(Gold), rows => rows == "1,15 2,1");
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Subscription_ToAViewOfAStreamsOutput_FollowsItsCommits()
    {
        await _app.RunAsync("query", "create table clicks (n bigint)");
        await _app.RunAsync("query", "create materialized view sums as select sum(n)::int as n from clicks");
        await _app.RunAsync("subscriptions", "add", _app.Write("sums.json", """
            { "kind": "batch", "name": "sums", "query": "refresh materialized view sums" }
            """));
        await _app.RunAsync("stream", "apply", _app.Write("clicks.json", """
            { "name": "clicks", "hub": "events", "columns": { "n": "BIGINT" }, "query": "select n from events",
              "sinks": [{ "dataset": "clicks" }] }
            """));

        await _app.RunAsync("send", "events", _app.Write("clicks.jsonl", "{\"n\": 2}\n{\"n\": 3}\n"));

        await Poll.UntilAsync(() => _app.QueryAsync("from sums"), rows => rows == "5", PollOptions.Every(1_000, null));
    }

    [Fact]
    public async Task Workflow_OfDefinitions_CreatesAndThenRefreshesInDependencyOrder()
    {
        var flow = _app.Write("flow.json", """
            { "kind": "workflow", "name": "flow", "steps": {
              "top": { "tables": { "big": "big" }, "query": "create or refresh materialized view top as select max(id) from big" },
              "big": { "tables": { "o": "orders" }, "query": "create or refresh materialized view big as from o where amount > 6" } } }
            """);
        await _app.RunAsync("run", flow);
        await UploadAsync("tuesday", "4,2,9,eve@example.org\n");

        await _app.RunAsync("run", flow);

        Assert.Equal("4", await _app.QueryAsync("from top"));
    }

    [Fact]
    public async Task Erasure_ReachesAggregatesWithTheNextRefresh()
    {
        await _app.RunAsync("subject", "forget", "email=ida@example.org");
        Assert.Equal("2", await _app.QueryAsync("select id from silver"));

        await _app.RunAsync("query", "refresh materialized view gold");

        Assert.Equal("1,5", await _app.QueryAsync(Gold));
    }

    [Fact]
    public async Task Pseudonymisation_OfTheSource_LeavesNoRealValueAfterTheNextRefresh()
    {
        await _app.RunAsync("datasets", "pseudonyms", "orders", "email");

        await _app.RunAsync("query", "refresh materialized view gold");

        Assert.Equal("2", await _app.QueryAsync("select count(*) from silver where email like 'psn%'"));
        Assert.Empty(StoreSearch.Find(Path.Combine(_app.Root, "store", "datasets"), "ida@example.org"));
    }

    [Fact]
    public async Task Policy_OfTheSource_BindsEveryView()
    {
        await _app.RunAsync("query", "create view plain as from orders");
        using var http = new HttpClient { BaseAddress = new Uri(_app.Host.BaseAddress, "api/") };
        http.DefaultRequestHeaders.Add("x-functions-key", _app.Host.FunctionKey);
        using var policy = new StringContent("""{ "regions": ["eastus"] }""");

        (await http.PutAsync("datasets/orders/policy", policy)).EnsureSuccessStatusCode();

        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync("datasets/gold/rows")).StatusCode);
        Assert.NotEqual(0, (await _app.TryAsync("query", "refresh materialized view bronze full")).ExitCode);
        Assert.Contains("eastus", (await _app.TryAsync("query", "from plain")).Error, StringComparison.Ordinal);
    }

    private Task<string> UploadAsync(string day, string rows) =>
        _app.RunAsync("upload", _app.Write($"{day}.csv", $"id,day,amount,email\n{rows}"), "orders");
}
