using System.Net;

namespace Pipeline.Tests.Streams;

/// <summary>A view over live views equals its query over their tables, or says why it is refreshed.</summary>
[Trait("Tier", "Full")]
public sealed class LayeredViewTests : StreamingApp
{
    private const string Clicks = "create or replace source clicks (page string, n int) with (hub = 'events')";
    private const string PerPage = "create or replace materialized view per_page as select page, sum(n) as n from clicks group by page";

    // Each reads only those before it.
    private static readonly (string Name, string Kind, string Query)[] s_layers =
    [
        ("large", "view", "select page, n from {clicks} where n > 2"),
        ("per_page", "materialized view", "select page, sum(n) as n, count(*) as c from {large} group by page"),
        ("shares", "materialized view", "select page, c.n, p.n as total from {clicks} c join {per_page} p using (page)"),
        ("sizes", "materialized view", "with clicks as (select c % 3 as c from {per_page}) select c, count(*) from clicks group by c"),
        ("busy", "materialized view", "select count(*) as pages from {per_page} where n > 12"),
        ("pairs", "materialized view", "select page, count(*), max(c) from {shares} join {per_page} using (page) group by page"),
    ];

    [Fact]
    [Trait("Tier", "Long")]
    public async Task ArgMinNullsLast_OverAUnionWhoseFirstPartHasOnlyNullKeys_GivesTheRowOfTheMinimum()
    {
        await SqlAsync(Clicks, PerPage, """
            create materialized view least as select page, arg_min_nulls_last(v, i) as v from (
                select page, null::int as i, 1 as v from per_page union all select page, 1, n from per_page) group by page
            """);

        await SendAsync(["""{"page": "a", "n": 10}"""]);
        await SqlAsync("flush");

        Assert.Equal(await App.QueryAsync("select 'a' as page, 10 as v"), await App.QueryAsync("from least"));
    }

    [Fact]
    public async Task Layers_EqualTheirQueries_UnderRandomEventsFieldsAndDefinitions()
    {
        var random = new Random(TestTier.Seed(1));
        await SqlAsync(Clicks, "create table t_clicks (page text, n bigint)");
        foreach (var layer in s_layers) await DefineAsync(layer);

        for (var step = 0; step < TestTier.Count(2, 12); step++)
        {
            var events = Enumerable.Range(0, 8).Select(_ => (Page: $"p{random.Next(4)}", N: random.Next(10))).ToList();
            await SendAsync([.. events.Select(one => $$"""{"page": "{{one.Page}}", "n": {{one.N}}, "f{{step}}": "text"}""")]);
            await SqlAsync($"insert into t_clicks values {string.Join(", ", events.Select(one => $"('{one.Page}', {one.N})"))}");
            if (step % 2 == 0) await SqlAsync($"create or replace source clicks (f{step} int, page text, n int) with (hub = 'events')");
            else await DefineAsync(s_layers[0] with { Query = $"select page, n from {{clicks}} where n > {random.Next(3, 7)}" });

            await SqlAsync("flush");

            foreach (var (name, _, _) in s_layers.Skip(1))
                Assert.Equal(await App.QueryAsync($"from t_{name} order by all"), await App.QueryAsync($"from {name} order by all"));
        }

        await RejectsAsync("is a view over a source", "from large");
        await RejectsAsync("Drop it first", "create or replace view large as select 'a' as page, 1 as n");
        await RejectsAsync("cannot read itself", "create or replace view large as select page, n from per_page union all from clicks");
        await RejectsAsync("'per_page'", "drop view large");
        await SqlAsync("drop view large cascade");
        Assert.DoesNotContain("pairs", await Http.GetStringAsync("streams"));
    }

    [Fact]
    public async Task View_ThatCannotFollow_IsRefreshedWithAWarning_UntilItIsReplaced()
    {
        await SendAsync("""{"page": "a", "n": 2}""");
        await SqlAsync(Clicks, PerPage, "create materialized view short with (state.ttl = '1h') as select count(*) as n from clicks");
        await SqlAsync("flush");

        Assert.Contains("has no schedule", await NoticesAsync("create materialized view copy check (n > 0) as from per_page"));
        await SqlAsync("create materialized view other as from short");
        await SendAsync("""{"page": "a", "n": 3}""");
        await SqlAsync("refresh materialized view per_page");
        Assert.Equal("a,5 a,2", await App.QueryAsync("from per_page union all from copy order by n desc"));

        Assert.Contains("CREATE OR REPLACE makes it", await NoticesAsync("create or refresh materialized view copy as from per_page"));
        await SqlAsync("create or replace materialized view copy as select n + 1 as m from per_page");
        Assert.Equal("6", await App.QueryAsync("from copy"));
        await SendAsync("""{"page": "a", "n": 4}""");
        await ExpectAsync("10", "from copy");

        await App.RunAsync("stream", "pause", "copy");
        await RejectsAsync("'copy' lacks events", "flush");
        await SendAsync("""{"page": "a", "n": 5}""");
        await SqlAsync("refresh materialized view per_page");
        await ExpectAsync("4", "from other");
        Assert.Contains("Its stream has a lag of", await Http.GetStringAsync("lineage"));
    }

    [Fact]
    public async Task View_ThatJoinsATable_IsLive_UnlessItIsStoredAsRefreshed()
    {
        const string Query = "select page, n from per_page join limits using (page) where n > most";
        await SqlAsync(Clicks, "create table limits as select 'a' as page, 100 as most");
        await SqlAsync("create table per_page as select 'a' as page, 1 as n");
        await SqlAsync($"create materialized view stored as {Query}", "drop table per_page", PerPage);

        Assert.Contains("drop it and create it again", await NoticesAsync($"create or replace materialized view stored as {Query}"));
        Assert.DoesNotMatch("does not follow|lookup", await NoticesAsync($"create materialized view breaches as {Query}"));
        await SqlAsync(
            "create materialized view room as select sum(most - n) as n from per_page join limits using (page)",
            "create materialized view all_clicks as from clicks");
        Assert.Contains("is a lookup", await NoticesAsync("create materialized view met as from all_clicks join limits using (page)"));
        await SendAsync("""{"page": "a", "n": 150}""");
        await SqlAsync("flush");

        Assert.Equal(("a,150", ""), (await App.QueryAsync("from breaches"), await App.QueryAsync("from stored")));
        await SqlAsync("update limits set most = 200");
        await ExpectAsync("0", "select count(*) from breaches");
        await ExpectAsync("50", "from room");
        Assert.Equal("a,150,100", await App.QueryAsync("from met"));
    }

    [Fact]
    public async Task Window_InFrom_TakesATimeThatIsQualifiedByItsSourceOrCte()
    {
        const string Windows = "interval '1' minute, interval '2' minute) group by window_start";
        await SqlAsync(
            "create source c (time timestamp) with (hub = 'events', event_time = 'time')",
            $"create materialized view plain as select window_start, count(*) as n from hop(c, time, {Windows}",
            $"create materialized view qualified as select window_start, count(*) as n from hop(c, c.time, {Windows}",
            $"create materialized view cte as with d as (from c) select window_start, count(*) as n from hop(d, d.time, {Windows}");
        await SendAsync("""{"time": "2026-01-05T08:00:10Z"}""", """{"time": "2026-01-05T08:01:10Z"}""");

        foreach (var view in (string[])["plain", "qualified", "cte"])
        {
            await App.RunAsync("stream", "flush", view);
            await ExpectAsync("59,1 0,2 1,1", $"select minute(window_start), n from {view} order by window_start");
        }

        await RejectsAsync("other", $"create materialized view wrong as select window_start from hop(c, other.time, {Windows}");
    }

    [Fact]
    public async Task Flush_EmitsWindowsThatHaveEnded_AndLeavesTheOthersOpen()
    {
        await SqlAsync(
            "create source clicks (page text, time timestamp) with (hub = 'events', event_time = 'time', partition_key = 'page')",
            "create materialized view minutes as select page, window_start, count(*) as n "
                + "from tumble(clicks, time, interval '1' minute) group by page, window_start",
            "create materialized view peaks as select page, max(n) as n from minutes group by page",
            "create materialized view none as select count(*) from clicks where page = 'b'",
            "flush");
        Assert.Equal("0", await App.QueryAsync("from none"));
        var times = ((string[])["00:10", "00:20", "01:10"]).Select(time => $$"""{"page": "a", "time": "2026-01-05T08:{{time}}Z"}""");
        await App.RunAsync("send", "events", App.Write("events.jsonl", string.Join('\n', times)), "--partition-key", "page");

        await SqlAsync("flush");

        Assert.Equal("2", await App.QueryAsync("select n from minutes"));
        Assert.Equal("a,2", await App.QueryAsync("from peaks"));
    }

    [Fact]
    public async Task PostedEvents_AreAllCheckedFirst_AndReachASubscriber()
    {
        await SqlAsync(Clicks, PerPage);

        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync("events", """[{"page": "a", "n": 100}, {"n": 1}]"""));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync("events", """{"page": "a", "n": 100} {"page": """));
        Assert.Equal(HttpStatusCode.NotFound, await PostAsync("pipeline-shuffle", """{"page": "a"}"""));
        Assert.Equal(HttpStatusCode.NoContent, await PostAsync("events", """{"page": "a", "n": 1} {"page": "a", "n": 2}"""));
        await SqlAsync("flush");

        Assert.Equal("_change_type,page,n\r\ninsert,a,3\r\n", await App.RunAsync("subscribe", "per_page", "--top", "1", "-o", "csv"));

        async Task<HttpStatusCode> PostAsync(string hub, string body)
        {
            using var content = new StringContent(body);
            using var response = await Http.PostAsync($"hubs/{hub}/events?partitionKey=page", content);
            return response.StatusCode;
        }
    }

    // The view, and its twin over the table of all events.
    private Task DefineAsync((string Name, string Kind, string Query) layer)
    {
        var query = layer.Query.Replace("}", "", StringComparison.Ordinal);
        return SqlAsync(
            $"create or replace {layer.Kind} {layer.Name} as {query.Replace("{", "", StringComparison.Ordinal)}",
            $"create or replace view t_{layer.Name} as {query.Replace("{", "t_", StringComparison.Ordinal)}");
    }
}
