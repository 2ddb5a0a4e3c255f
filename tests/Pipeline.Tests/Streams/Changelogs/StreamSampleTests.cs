using Pipeline.Streams;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>The trading desk and the traffic sample equal batch queries, on two hosts of which one is killed in a commit.</summary>
[Trait("Tier", "Full")]
public sealed class StreamSampleTests : IAsyncLifetime
{
    private readonly StreamCluster _app = new();

    public async ValueTask InitializeAsync() => await _app.InitializeAsync();

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task Desk_EqualsItsBatchQueries()
    {
        await RunAsync("trading", "desk.sql", "desk-events.sql", hub: "desk", killedIn: "rebounds");

        await ExpectAsync("from exposure", """
            select symbol, sum(size) filter (kind = 'fill') * arg_max(price, time) filter (kind = 'tick') from sent group by symbol
            """);
        await ExpectAsync("select id from unfilled", "select id from sent group by id having count(*) filter (kind = 'fill') = 0");
        await ExpectAsync("select count(*), sum(hash(symbol, start_time, end_time, start_price, bottom, end_price)) from rebounds", """
            with moves as (from sent where kind = 'tick'
                qualify price is distinct from lag(price) over (partition by symbol order by time)),
            turns as (from moves window w as (partition by symbol order by time)
                qualify lag(price) over w is null or (price - lag(price) over w) * (lead(price) over w - price) < 0),
            shapes as (select hash(symbol, lag(time) over w, lead(time) over w, lag(price) over w, price, lead(price) over w) as digest
                from turns window w as (partition by symbol order by time) qualify price < lag(price) over w and price < lead(price) over w)
            select count(*), sum(digest) from shapes
            """);
    }

    [Fact]
    public async Task Traffic_EqualsItsBatchQueries()
    {
        await RunAsync("traffic", "traffic.sql", "readings.sql", hub: "readings", killedIn: "visits");

        await ExpectAsync("from speeds where minute(window_start) % 9 = 0", """
            select segment, date_trunc('minute', time) as start, avg(speed), count(*) from sent where minute(time) % 9 = 0 group by all
            """);
        await ExpectAsync("from silent", "select 3, max(time) from sent where sensor = 3");
        await ExpectAsync("from visits", """
            select zone, count(*) from (
                select case when sensor between 9 and 11 then 'centre' when sensor between 15 and 17 then 'east' end as zone from sent
                qualify zone is not null and zone is distinct from lag(zone) over (partition by vehicle order by time)
                    and time <= timestamp '2026-01-05 08:59:56')
            group by zone
            """);
    }

    [Theory]
    [Trait("Tier", "Long")]
    [InlineData("trading", "desk.sql", "desk-events.sql", "desk", 12)]
    [InlineData("traffic", "traffic.sql", "readings.sql", "readings", 24)]
    public async Task State_AfterTenTimesTheEvents_IsNoLarger(string sample, string script, string generator, string hub, int hours)
    {
        await _app.RunAsync(Repository.Read($"samples/{sample}/{script}").TrimEnd().TrimEnd(';').Split(';'));
        var streams = (await _app.Cluster.AnyHost().Get<StreamService>().ListAsync(default)).Streams.Select(stream => stream.Name).ToList();
        using var duck = new DuckDb();
        var first = new Dictionary<string, long>();
        for (var round = 0; round < 10; round++)
        {
            var events = $"select e.* replace (time + to_hours(hour) as time) from ({Repository.Read($"samples/{sample}/{generator}")}) e, "
                + $"range({round * hours}, {(round + 1) * hours}) r(hour) "
                // The last fills of an hour would make the first events of the next round late.
                + "where hour(e.time) < 10";
            foreach (var (i, row) in duck.Rows($"select to_json(e)::text from ({events}) e order by time").Index())
                _app.Hubs.Append(hub, i % 2, $"{row[0]}");
            await _app.RunAsync("flush");
            foreach (var stream in streams.Where(_ => round == 0)) first[stream] = (await _app.StateAsync(stream)).Keys;
        }

        foreach (var stream in streams)
        {
            var keys = (await _app.StateAsync(stream)).Keys;
            Assert.True(keys <= first[stream], $"{stream} has grown from {first[stream]} to {keys} keys.");
        }
    }

    private async Task ExpectAsync(string view, string batch)
    {
        var expected = await _app.RunAsync(batch);
        Assert.NotEmpty(expected);
        Assert.Equal(expected, await _app.RunAsync(view));
    }

    private async Task RunAsync(string sample, string script, string generator, string hub, string killedIn)
    {
        var events = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "samples", sample, generator));
        var statements = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "samples", sample, script));
        using var duck = new DuckDb();
        var rows = duck.Rows($"select to_json(e)::text from ({events}) e").Select(row => $"{row[0]}").ToList();
        Send(0, rows.Count / 2);
        await _app.RunAsync([$"create table sent as {events}", .. statements.TrimEnd().TrimEnd(';').Split(';'), "flush"]);

        Send(rows.Count / 2, rows.Count);
        await _app.KillInFlushAsync($"datasets/{killedIn}/_delta_log/");
        await _app.RunAsync("flush");

        void Send(int from, int to)
        {
            for (var i = from; i < to; i++) _app.Hubs.Append(hub, i % 2, rows[i]);
        }
    }
}
