using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Streams;
using Pipeline.DataLineage;

namespace Pipeline.EndToEnd.Lineage;

/// <summary>The lineage follows what happens to the data.</summary>
public sealed class LineageTests
{
    [Fact]
    public async Task Views_AsTheirSourcesChange_AreStaleFailedOrFresh()
    {
        await using var app = await RunningApp.StartAsync();
        await app.ExecuteAsync(
            "create table raw as select '1' as n", "insert into raw values ('2')", "create view typed as select n::int as n from raw",
            "create materialized view silver as from typed", "create materialized view gold as select sum(n) as n from silver",
            "create table gone as from raw", "drop table gone", "optimize raw");
        Assert.Equal(["raw Fresh", "typed Fresh < raw", "silver Fresh < typed", "gold Fresh < silver"], await LinesAsync(app));

        await app.ExecuteAsync("insert into raw values ('x')");
        Assert.Equal(["raw Fresh", "typed Fresh < raw", "silver Stale < typed", "gold Stale < silver"], await LinesAsync(app));

        Assert.StartsWith("error", await app.QueryAsync("refresh materialized view gold"));
        Assert.Equal(["raw Fresh", "typed Fresh < raw", "silver Failed < typed", "gold Stale < silver"], await LinesAsync(app));

        await app.ExecuteAsync("delete from raw where n = 'x'", "refresh materialized view gold");
        Assert.Equal(["raw Fresh", "typed Fresh < raw", "silver Fresh < typed", "gold Fresh < silver"], await LinesAsync(app));

        await app.ExecuteAsync("create or replace view typed as select 2 * n::int as n from raw");
        Assert.Contains("silver Stale < typed", await LinesAsync(app));
    }

    [Fact]
    public async Task JobsModelsSchedulesAndStreams_ConnectWhatTheyReadAndWrite()
    {
        await using var app = await RunningApp.StartAsync();
        await app.ExecuteAsync("create table raw as select range as a, 2.5 * range as b from range(50)");
        await app.RunAsync("""
            { "kind": "workflow", "name": "w", "steps": {
                "m": { "kind": "training", "data": { "dataset": "raw", "label": "b" }, "epochs": 1 },
                "scored": { "query": "select 1::bigint as a", "score": { "model": "m" }, "output": { "dataset": "scored" } } } }
            """);
        using var scheduled = await app.PostAsync("""
            { "kind": "batch", "name": "s", "schedule": "0 0 29 2 *", "query": "from scored", "output": { "dataset": "later" } }
            """);
        await TradeStream.PutAsync(app.Http, "live", """
            { "hub": "events", "columns": { "a": "BIGINT" }, "query": "from events", "sinks": [{ "dataset": "arrived" }] }
            """);
        await app.ExecuteAsync("insert into raw values (0, 0)");

        Assert.Equal(
            [
                "events Unknown", "live Running < events", "arrived Missing < live", "raw Fresh", "m Stale < raw", "scored Stale < m",
                "later Missing < scored",
            ],
            await LinesAsync(app));
        var key = app.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single();
        var printed = await PipelineCommand.RunAsync(app.Root, "lineage", "--url", $"{app.Http.BaseAddress}", "--key", key, "-o", "csv");
        Assert.Matches(@"\nm,model,raw,Stale,\S+Z,raw is newer\.", printed.Expect(0).Out);
    }

    private static async Task<List<string>> LinesAsync(RunningApp app) =>
    [
        .. (await app.Http.GetFromJsonAsync<LineageView>("api/lineage", Responses.Json))!.Nodes.Select(node =>
            $"{node.Name} {node.State}{string.Concat(node.Inputs.Select(input => $" < {input.Split('/')[1]}"))}"),
    ];
}
