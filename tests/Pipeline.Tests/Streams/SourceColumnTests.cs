namespace Pipeline.Tests.Streams;

/// <summary>The columns of a source: which of them a view depends on, and nested ones.</summary>
[Trait("Tier", "Full")]
public sealed class SourceColumnTests : StreamingApp
{
    [Fact]
    public async Task View_DependsOnlyOnTheColumnsThatItReads()
    {
        await SendAsync("""{"price": 10, "k": 1}""", """{"price": 20, "k": 2}""");
        await SqlAsync(
            "create source s with (hub = 'events')",
            "create materialized view events_seen as select count(*) from s",
            "create materialized view keys as select k, count(*) from s group by k",
            "create materialized view whole as from s",
            "create materialized view packed as select to_json(s) as j from s");
        await SendAsync([.. Enumerable.Repeat("""{"price": 9.5, "k": 1}""", 7)]);

        await RejectsAsync("'packed': 7 events could not be read", "flush");

        Assert.Equal("9", await App.QueryAsync("from events_seen"));
        Assert.Equal("1,8 2,1", await App.QueryAsync("from keys order by k"));
        Assert.Equal("30", await App.QueryAsync("select sum((j ->> 'price')::int) from packed"));
        Assert.Contains("7 events could not be read", await App.RunAsync("stream", "whole"));
        Assert.DoesNotContain("could not be read", await App.RunAsync("stream", "keys"));

        Assert.DoesNotContain(
            "is updated", await NoticesAsync("create or replace source s (price bigint, k bigint, note text) with (hub = 'events')"));
        await SqlAsync("create or replace materialized view whole as from s");
        Assert.Equal("0", await App.QueryAsync("select count(note) from whole"));
        await SqlAsync("drop materialized view whole", "drop materialized view packed");
        Assert.DoesNotContain(
            "is updated", await NoticesAsync("create or replace source s (price double, k bigint) with (hub = 'events')"));
    }

    [Fact]
    public async Task NestedJson_IsInferredAndDeclared_AndValuesOfOtherTypesAreDeadLetters()
    {
        await SendAsync(
            """{"geo": {"city": "Oslo", "at": {"x": 1}}, "tags": ["a", "b"], "items": [{"n": 1}, {"n": 2.5, "order": true}], "any": 1}""",
            """{"geo": {"at": {"x": 2}}, "tags": [], "items": null, "any": {"a": 1}}""");

        var notice = await NoticesAsync("create source s with (hub = 'events')");
        await SendAsync("""{"geo": {"city": "Rome", "new": 1}, "tags": ["c"]}""", """{"geo": {"at": {"x": 1.5}}, "tags": ["lost"]}""");
        await SqlAsync(
            "create source d (items array<row<n double, `order` boolean>>, geo struct(city text)) with (hub = 'events')",
            "create materialized view a as select geo.city, sum(geo.at.x), sum(len(tags)) from s group by geo.city",
            "create materialized view b as select unnest(items).n as n, geo from d");
        await RejectsAsync("'a': 1 event could not be read", "flush");
        await App.RunAsync("stream", "dead-letters", "a", "--discard");
        await SqlAsync("flush");

        Assert.Contains("""STRUCT("city" VARCHAR, "at" STRUCT("x" BIGINT))""", notice.ReplaceLineEndings(" "));
        Assert.Equal("Oslo,1,2 Rome,,1 ,2,0", await App.QueryAsync("from a order by all"));
        Assert.Equal("3.5,Oslo", await App.QueryAsync("select sum(n), max(geo.city) from b"));
        await RejectsAsync("is not a column type", "create source e (geo struct(a int, A int)) with (hub = 'events')");
    }

    [Fact]
    public async Task NonFiniteNumbers_ThatASinkWrites_AreReadBack()
    {
        await NoticesAsync("""
            create source counts (id int, hits int) with (hub = 'events');
            create sink to_rates with (hub = 'trades') as select id, hits / 0 as rate, [hits / 0] as l, {r: hits / 0} as pair from counts;
            create source rates (id int, rate double, l double[], pair struct(r double)) with (hub = 'trades');
            create materialized view back as select id, rate::text as a, l[1]::text as b, pair.r::text as c from rates
            """);

        await SendAsync("""{"id": 1, "hits": 1}""", """{"id": 2, "hits": -1}""", """{"id": 3, "hits": 0}""");

        await ExpectAsync("1|inf|inf|inf 2|-inf|-inf|-inf 3|nan|nan|nan", "select concat_ws('|', id, a, b, c) from back order by id");
    }

    [Fact]
    public async Task Run_InWhichAnEventCannotBeRead_Fails()
    {
        var spec = App.Write(
            "s.json", """{ "name": "s", "hub": "events", "columns": { "n": "BIGINT" }, "query": "select n from events" }""");

        var run = await App.TryAsync("run", spec, "--events", App.Write("bad.jsonl", "{\"n\": 1}\n{\"n\": \"one\"}"), "--raw");

        Assert.True(run.ExitCode != 0 && run.Error.Contains("1 event could not be read", StringComparison.Ordinal), run.Error);
    }
}
