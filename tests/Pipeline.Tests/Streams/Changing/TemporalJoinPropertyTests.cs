using System.Text.Json;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>
/// Temporal joins give what DuckDB gives where each version of a row is valid until the next, however partitions lag and hosts restart.
/// </summary>
[Trait("Tier", "Full")]
public sealed class TemporalJoinPropertyTests
{
    private const string Rate = "asof left join rates r on r.k = o.k and o.t >= r.t";
    private const string Star = $"from trades o {Rate} asof join shops s on s.k = o.v and o.t >= s.t";
    private const string Window = "tumble(o.t, '20 seconds')";
    private const string Columns = """ "columns": { "k": "BIGINT", "v": "BIGINT", "t": "TIMESTAMP" }, "eventTime": "t" """;

    private static readonly string[] s_hubs = ["trades", "rates", "shops"];

    [Theory]
    [InlineData($"select o.t, r.v, s.v from trades o {Rate} and r.v > o.v asof left join shops s on s.k = r.v and o.t >= s.t and s.v <> 1")]
    [InlineData($"select s.v, min(o.t), count(*), sum(r.v) {Star} group by s.v, {Window}")]
    [LongData($"select o.t, r.v, s.v {Star} and s.v = r.v")]
    [LongData($"select o.k, count(*), sum(r.v + s.v) from trades o {Rate} asof join shops s on s.k = o.k and o.t >= s.t "
        + $"group by o.k, {Window}")]
    [LongData($"select count(*), max(v) from (select o.t, r.v + s.v as v {Star} where o.k > 0) o group by {Window}")]
    [LongData($"select s.v, count(*), sum(r.v) {Star} group by s.v")]
    [LongData($"select o.t, r.v, s.v from (select *, v % 2 as w from trades where k > 0) o {Rate} "
        + "asof join shops s on s.k = o.w and o.t >= s.t")]
    public async Task Joins_WithRandomVersions_AreThoseOfDuckDb(string query)
    {
        var random = new Random(query.Length);
        using var bed = new StreamBed(partitions: 2);
        using var duck = new DuckDb();
        duck.Run("CREATE TABLE sent (hub VARCHAR, k BIGINT, v BIGINT, t TIMESTAMP, deleted BOOLEAN)");
        var shuffled = new int[2];
        var time = bed.Time.GetUtcNow().AddHours(-1);
        for (var life = 0; life < 3; life++)
        {
            await using var host = Host(bed);
            await host.PutAsync("s", Spec(query));
            for (var step = 1; step <= 60; step++)
            {
                time = time.AddSeconds(1);
                Send(bed, duck, s_hubs[random.Next(3)], random.Next(4), random.Next(4), time, isDelete: random.Next(6) == 0);
                if (step % 20 != 0) continue;
                bed.Time.Advance(TimeSpan.FromSeconds(2));
                foreach (var (hub, partition) in s_hubs.SelectMany(hub => new[] { (hub, 0), (hub, 1) }))
                {
                    if (random.Next(3) > 0 && bed.Hubs.Log(hub, partition) is [_, ..] log)
                        await host.Runtime.ProcessAsync(hub, partition, log, default);
                }

                await host.ShuffleAsync(shuffled);
            }

            if (life < 2) continue;
            Assert.NotEmpty(bed.Sink.Rows());
            await host.Runtime.FlushAsync("s", default);
        }

        Assert.Equal(Expected(duck, query), bed.Sink.Rows());
    }

    [Fact]
    public async Task Update_ThatBeginsAGeneration_ReadsTheTablesAgain()
    {
        using var bed = new StreamBed(partitions: 2);
        using var duck = new DuckDb();
        duck.Run("CREATE TABLE sent (hub VARCHAR, k BIGINT, v BIGINT, t TIMESTAMP, deleted BOOLEAN)");
        await using var host = Host(bed);
        await host.PutAsync("s", Spec($"select r.v {Star}"));
        foreach (var hub in s_hubs) Send(bed, duck, hub, 1, 1, bed.Time.GetUtcNow().AddHours(-1), isDelete: false);
        await host.Runtime.FlushAsync("s", default);

        await host.PutAsync("s", Spec($"select r.v, s.v + 1 {Star}"));
        Send(bed, duck, "trades", 1, 1, bed.Time.GetUtcNow(), isDelete: false);
        await host.Runtime.FlushAsync("s", default);

        Assert.Equal(["[1,2]"], bed.Sink.Rows(generation: 2));
    }

    private static StreamHost Host(StreamBed bed) => bed.Host(configure: services =>
        Kafka.MockKafka.Configure(services, bed.Hubs, ("PipelineHub2", "rates"), ("PipelineHub3", "shops")));

    private static string Spec(string query) => $$"""
        { "hub": "trades", {{Columns}}, "from": "earliest", "watermark": { "idle": "1h" },
          "join": { "rates": { "hub": "rates", "format": "debezium", "primaryKey": ["k"], {{Columns}} },
                    "shops": { "hub": "shops", "format": "debezium", "primaryKey": ["k"], {{Columns}} } },
          "query": {{JsonSerializer.Serialize(query)}}, "sinks": [{ "record": "all" }] }
        """;

    private static void Send(StreamBed bed, DuckDb duck, string hub, int k, int v, DateTimeOffset time, bool isDelete)
    {
        var row = new { k, v, t = time.UtcDateTime };
        object change = isDelete ? new { op = "d", before = row, source = new { ts_ms = time.ToUnixTimeMilliseconds() } }
            : new { op = "c", after = row };
        bed.Hubs.Append(hub, k % 2, JsonSerializer.Serialize(hub == "trades" ? row : change));
        duck.Run($"INSERT INTO sent VALUES ('{hub}', {k}, {v}, '{time:s}', {isDelete})");
    }

    private static IReadOnlyList<string> Expected(DuckDb duck, string query)
    {
        foreach (var hub in s_hubs)
        {
            duck.Run($"CREATE TABLE {hub} AS SELECT k, v, t, lead(t, 1, 'infinity') OVER (PARTITION BY k ORDER BY t) AS ends "
                + $"FROM sent WHERE hub = '{hub}' QUALIFY hub = 'trades' OR NOT deleted");
        }

        return StreamBed.Rows(duck, query.Replace("asof ", "").Replace(Window, "time_bucket(interval 20 seconds, o.t)")
            .Replace(">= r.t", ">= r.t and o.t < r.ends").Replace(">= s.t", ">= s.t and o.t < s.ends"));
    }
}
