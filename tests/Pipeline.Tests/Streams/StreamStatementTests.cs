
namespace Pipeline.Tests.Streams;

/// <summary>Sources, views over them, and sinks, from the command line.</summary>
[Trait("Tier", "Full")]
public sealed class StreamStatementTests : StreamingApp
{
    private const string Clicks = "create or replace source clicks (page string, n int) with (hub = 'events')";
    private const string PerPage = "create materialized view per_page as select page, sum(n) as n from clicks group by page";

    [Fact]
    public async Task View_OfATimeWithAnOffset_HasTheSourcesInstant()
    {
        const string Time = "2026-01-31T23:30:00-05:00";
        await SqlAsync("create source orders (t timestamp, s string, doc json) with (hub = 'events')", $$"""
            create materialized view instants as
            select t, s::timestamp as a, from_json(doc, '["timestamp"]')[1] as b, (doc::timestamp[])[1] as c
            from (select *, doc -> 0 as first from orders) where t = '{{Time}}' and first = date_trunc('second', t)
            """);
        await SendAsync($$"""{"t": "{{Time}}", "s": "{{Time}}", "doc": ["{{Time}}"]}""");

        await ExpectAsync(string.Join(',', Enumerable.Repeat("2026-02-01 04:30:00", 4)), "select t, a, b, c from instants");
    }

    [Fact]
    public async Task Source_WithoutColumns_InfersThemOnce()
    {
        const string Create = "create or replace source clicks with (hub = 'events', event_time = 'time')";
        await RejectsAsync("no events to take the columns from", Create);
        await SendAsync("""{"page": "a", "user": 7, "time": 1700000000}""");

        Assert.Contains("page VARCHAR, user BIGINT, time TIMESTAMP.", await NoticesAsync(Create));
        await SendAsync("""{"page": "a", "later": true, "time": 1700000001}""");
        Assert.Contains("as before: page VARCHAR, user BIGINT, time TIMESTAMP.", await NoticesAsync(Create));
        await SqlAsync("create materialized view per_page as select page, count(*) from clicks group by page");
        await ExpectAsync("a,2", "from per_page");

        Assert.Contains("Did you mean 'user'", await NoticesAsync("create source typo (usr int, page text) with (hub = 'events')"));
        await SqlAsync("create materialized view nobody as from typo");
        var state = await Poll.UntilAsync(() => App.RunAsync("stream", "nobody"), text => text.Contains("'usr'", StringComparison.Ordinal));
        Assert.DoesNotContain("'page'", state);
    }

    [Fact]
    public async Task View_AndItsSinks_EqualTheirQuery_UnderRandomEventsAndStatements()
    {
        var random = new Random(TestTier.Seed(1));
        await SqlAsync(Clicks, PerPage, "create table sent (page text, n bigint)");
        var query = "select page, sum(n) as n from {0} group by page";
        var sinks = new List<string>();
        for (var step = 0; step < TestTier.Count(3, 25); step++)
        {
            var events = Enumerable.Range(0, 5).Select(_ => (Page: $"p{random.Next(4)}", N: random.Next(10))).ToList();
            await SendAsync([.. events.Select(one => $$"""{"page": "{{one.Page}}", "n": {{one.N}}}""")]);
            await SqlAsync($"insert into sent values {string.Join(", ", events.Select(one => $"('{one.Page}', {one.N})"))}");
            switch (step < 3 ? step : random.Next(3))
            {
                case 0 when sinks.Count < 6:
                    sinks.AddRange($"a{step}", $"b{step}");
                    await Task.WhenAll(sinks[^2..].Select(
                        sink => SqlAsync($"create sink to_{sink} from per_page with (dataset = '{sink}', key = 'page')")));
                    break;
                case 1 when sinks.Count > 0:
                    await SqlAsync($"drop sink to_{sinks[0]}");
                    sinks.RemoveAt(0);
                    break;
                default:
                    query = $"select page, sum(n) as n from {{0}} where n > {random.Next(5)} group by page";
                    await SqlAsync($"create or replace materialized view per_page as {string.Format(null, query, "clicks")}", Clicks);
                    break;
            }

            var expected = await App.QueryAsync($"{string.Format(null, query, "sent")} order by page");
            foreach (var table in sinks.Append("per_page")) await ExpectAsync(expected, $"from {table} order by page");
        }
    }

    [Fact]
    public async Task View_IsOnlyChangedThroughItsDefinition()
    {
        await SqlAsync(Clicks);
        Assert.Contains("\"dataset\": \"per_page\"", await App.RunAsync("query", "--dry-run", PerPage));
        await SqlAsync(PerPage, "create sink busy from per_page with (alert.name = 'busy', alert.when = 'n > 9')");
        Assert.Equal("0", await App.QueryAsync("select count(*) from per_page"));

        await RejectsAsync("already exists", PerPage);
        await RejectsAsync("stores no rows", "from clicks");
        await RejectsAsync("only its stream writes", "insert into per_page values ('a', 1)");
        await RejectsAsync("only its stream writes", "delete from per_page");
        await RejectsAsync("DROP SOURCE", "drop view clicks");
        await RejectsAsync("'per_page', 'busy'", "drop source clicks");
        await RejectsAsync("adding columns at the end", "create or replace materialized view per_page as select n from clicks");
        await RejectsAsync("'per_page' reads this source", "create or replace source clicks (n int) with (hub = 'events')");
        await RejectsAsync("Did you mean 'event_time'", "create source s (n int) with (hub = 'events', event_tme = 'n')");
        await RejectsAsync("Option state.max_keys", "create materialized view v with (from = 'now', state.max_keys = 0) as from clicks");
        Assert.Contains("belongs to the materialized view", (await App.TryAsync("stream", "delete", "per_page")).Error);
        Assert.Contains("DROP MATERIALIZED VIEW", (await App.TryAsync("datasets", "delete", "per_page")).Error);

        await SqlAsync("drop source clicks cascade");
        Assert.Equal("", await App.QueryAsync("show tables"));
        Assert.DoesNotContain("per_page", await Http.GetStringAsync("streams"));
    }

    [Fact]
    public async Task Folder_WithSchemasJoinsAndTypesOfOtherEngines_RunsInOrderAndAgain()
    {
        await SqlAsync("create schema web");
        Directory.CreateDirectory(App["sql"]);
        App.Write("sql/a.sql", """
            create or replace materialized view web.tagged with (key = 'id') as
            select orders.id, `tags`[2] as tag, list_sum(sizes) as size, extra ->> 'k' as k, paid, name
            from web.orders join events using (id) join names using (id)
            """);
        App.Write("sql/names.sql", "select 1 as id, 'one' as name");
        App.Write("sql/sources.sql", """
            create or replace source web.orders (id int primary key, tags array<string>, sizes integer[] path '$.s.all', extra json)
            with ('hub' = 'events');
            create or replace source events (id smallint, paid timestamptz, primary key (id) not enforced) with (hub = 'trades');
            create or replace source timed (t timestamp(3), watermark for t as t - interval '5' second) with (hub = 'trades');
            """);

        await App.RunAsync("run", "sql");
        await SendAsync("""{"id": 1, "tags": ["x", "y"], "s": {"all": [2, 3]}, "extra": {"k": "v"}}""",
            """{"id": 1, "s": {"all": [1.5]}}""");
        await App.RunAsync("send", "trades", App.Write("paid.jsonl", """{"id": 1, "paid": "2026-01-01T12:00:00+02:00"}"""));
        await ExpectAsync("y,5,v,10,one", "select tag, size, k, hour(paid), name from web.tagged");

        var before = await Http.GetStringAsync("streams");
        var shown = (await App.JsonAsync("query", "show create source web.orders")).GetProperty("rows")[0][0].GetString()!;
        await SqlAsync(shown.Replace("CREATE", "CREATE OR REPLACE", StringComparison.Ordinal));
        await App.RunAsync("run", "sql");
        Assert.Equal(before, await Http.GetStringAsync("streams"));
    }

    [Fact]
    public async Task View_InPostgresDialect_HasPostgresMeaning_UnlessItIsStoredWithThatText()
    {
        const string Halves = "select url ~ 'cart' as hit, n / 2 as half from s";
        await SqlAsync(
            "create source s (url text, n int, t timestamp) with (hub = 'events', event_time = 't')",
            $"create materialized view old as {Halves}");
        string[] statements =
        [
            $"create or replace materialized view old as {Halves}",
            $"create materialized view v with (state.max_keys = 1000) as {Halves}",
            $"create sink k with (dataset = 'copies') as {Halves}",
            "create materialized view a as select window_start, max(n) / 2 as n from s group by tumble(t, '1 minute')",
            "create materialized view b as select window_end, max(n / 2) as n from hop(s, t, interval '1 minute', interval '1 minute') "
                + "group by window_end",
        ];
        foreach (var query in statements)
        {
            using var response = await Http.PostAsJsonAsync("query", new { query, dialect = "postgres" });
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        }

        await Poll.UntilAsync(() => Http.GetStringAsync("streams"), streams => streams.Split("\"hub\"").Length == 6);
        await SendAsync("""{"url": "/shop/cart", "n": 7, "t": "2026-01-05T08:00:00Z"}""");
        foreach (var stream in (string[])["a", "b"]) await App.RunAsync("stream", "flush", stream);

        await ExpectAsync("false,3.5", "from old");
        await ExpectAsync("true,3 true,3", "from v union all from copies");
        await ExpectAsync("3,3", "select a.n, b.n from a, b");
    }

    [Fact]
    public async Task Join_WithATableOrInASpec_SaysThatItIsALookup()
    {
        await SqlAsync(Clicks, PerPage, "create table pages as select 'a' as page");
        var spec = App.Write("spec.json", """
            { "name": "spec", "hub": "events", "columns": { "page": "VARCHAR" }, "tables": { "p": "per_page" },
              "query": "select page, n from events join p using (page)" }
            """);

        Assert.Contains("The join with 'per_page' can lose rows", (await App.TryAsync("stream", "apply", spec)).Error);
        Assert.Contains("'pages' is a lookup", await NoticesAsync("create materialized view known as from clicks join pages using (page)"));
    }
}
