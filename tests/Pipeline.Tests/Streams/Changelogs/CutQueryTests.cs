using System.Text.Json.Nodes;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Cost;

namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>
/// A query has the same rows and raises the same alerts however it is cut into views, CTEs and subqueries, and those are DuckDB's rows. Its
/// source has events out of order, an idle partition and quiet times, and its host is killed. Nothing is flushed.
/// </summary>
[Trait("Tier", "Full")]
public sealed class CutQueryTests(ITestOutputHelper history)
{
    private const string Columns = """ "hub": "trades", "columns": { "id": "BIGINT", "k": "VARCHAR", "v": "BIGINT", "t": "TIMESTAMP" } """;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestTier.Seed(0), TestTier.Count(6, 24))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Query_CutAtRandomPlaces_HasTheRowsAndAlertsOfTheFlatQuery(int seed)
    {
        var random = new Random(seed);
        var (query, id) = (new CutQuery(random, seed), 0);
        await using var live = new LiveViewBed(partitions: 3);
        using var duck = new DuckDb();
        duck.Run("create table s (id bigint, k text, v bigint, t timestamp)");
        var deduplicates = random.Next(3) == 0 ? """, "deduplicate": { "by": ["id"] }""" : "";
        history.WriteLine($"source{deduplicates}");
        await live.DefineSourceAsync(JsonNode.Parse(
            $$"""{ {{Columns}}, "eventTime": "t", "watermark": { "delay": "5s", "idle": "8s" } {{deduplicates}} }""")!.AsObject());
        foreach (var (name, sql) in query.CutAtRandom("cut", random).Append(("flat", query.Flat)))
        {
            history.WriteLine($"{name}: {sql}");
            await live.DefineViewAsync(name, sql);
        }

        await live.DefineAlertAsync("flat", "true");
        await live.DefineAlertAsync("cut", "true");

        for (var round = 0; round < TestTier.Count(2, 4); round++)
        {
            // One partition has events only now and then.
            var partitions = random.Next(2) == 0 ? 2 : 3;
            for (var steps = random.Next(5, 10); steps > 0; steps--) await StepAsync(partitions);
            if (round % 2 == 0) await live.KillAfterAsync(random.Next(20), () => StepAsync(partitions));
            for (var steps = 0; steps < 3; steps++) await StepAsync(partitions);
            await BeQuietAsync();

            var expected = duck.Rows($"select concat_ws(' ', k, n) from ({query.InDuckDb})").Select(row => (string)row[0]!)
                .Order(StringComparer.Ordinal);
            Assert.Equal(expected, await live.ReadAsync("flat", "concat_ws(' ', k, n)"));
            Assert.Equal(expected, await live.ReadAsync("cut", "concat_ws(' ', k, n)"));
            Assert.Equal(expected, await AlertsAsync("flat"));
            Assert.Equal(expected, await AlertsAsync("cut"));
        }

        Assert.Equal(1, (await live.Host.StateAsync("cut")).Generation);

        async Task StepAsync(int partitions)
        {
            for (var events = random.Next(1, 4); events > 0; events--)
            {
                // No two events have one time, so that OVER has one order.
                var time = live.Bed.Time.GetUtcNow().UtcDateTime.AddMilliseconds(-random.Next(2_000)).AddMicroseconds(++id);
                var (key, value) = ("abc"[random.Next(3)], random.Next(6));
                var text = time.ToString("yyyy-MM-dd HH:mm:ss.ffffff", null);
                live.Bed.Hubs.Append("trades", random.Next(partitions),
                    $$"""{"id": {{id}}, "k": "{{key}}", "v": {{value}}, "t": "{{text}}"}""");
                duck.Run($"insert into s values ({id}, '{key}', {value}, '{text}')");
            }

            await live.DeliverAfterAsync(TimeSpan.FromSeconds(1));
            await live.TickAsync();
        }

        async Task BeQuietAsync()
        {
            for (var ticks = 0; ticks < 16; ticks++)
            {
                await live.DeliverAfterAsync(TimeSpan.FromSeconds(4));
                await live.TickAsync();
            }
        }

        async Task<IEnumerable<string>> AlertsAsync(string view) => (await live.Host.Get<AlertStore>().LatestAsync(view, 10_000, default))
            .Select(alert => $"{alert.Row.GetProperty("k")} {alert.Row.GetProperty("n")}".TrimEnd()).Order(StringComparer.Ordinal);
    }
}
