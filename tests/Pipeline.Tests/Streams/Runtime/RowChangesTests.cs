using System.Globalization;
using System.Text;
using System.Text.Json;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>Totals over the changes of a database's rows, as Debezium sends them, are those of the table as it is now.</summary>
[Trait("Tier", "Full")]
public sealed class RowChangesTests
{
    private const string Columns = """
        "columns": { "id": { "type": "BIGINT", "path": "$.after.id" }, "shop": { "type": "VARCHAR", "path": "$.after.shop" }, "amount": { "type": "DECIMAL(10,2)", "path": "$.after.amount" },
                     "op": "VARCHAR" }
        """;

    private static readonly string[] s_shops = ["Köln", "Łódź", "a\"b", "x"];

    [Fact]
    public async Task Total_AfterAnInsertAnUpdateAndADeletion_IsThatOfTheRowsThatAreThere()
    {
        using var bed = new StreamBed();
        await using var host = bed.Host();
        await host.PutAsync("totals", Spec("select sum(amount) as total, count(*) as n from events"));
        string[] changes =
        [
            """{"op":"c","before":null,"after":{"id":1,"amount":10},"ts_ms":1776340800000}""",
            """{"op":"u","before":{"id":1,"amount":10},"after":{"id":1,"amount":15},"ts_ms":1776340801000}""",
            """{"op":"d","before":{"id":1,"amount":15},"after":null,"ts_ms":1776340802000}""",
        ];
        var totals = new List<string>();
        foreach (var (number, change) in changes.Index())
        {
            bed.Hubs.Append("trades", 0, change);
            bed.Time.Advance(TimeSpan.FromSeconds(2));
            await host.DeliverAsync(0, number, 1);
            await host.ShuffleAsync(0, number);
            totals.AddRange(bed.Sink.Rows());
        }

        Assert.Equal(["[10.00,1]", "[15.00,1]", "[0.00,0]"], totals);
    }

    [Theory]
    [InlineData("select shop, count(*) as n, count(amount) as known, sum(amount) as total, round(avg(amount), 6) as mean from events group by shop", 1, false)]
    [LongData("select shop, count(*) as n, sum(amount) as total from events where amount > 30 group by shop having count(*) > 2", 3, true)]
    [LongData("select count(*) as n, sum(amount) filter (shop = 'x') as x, count_if(amount > 50) as many from events", 3, false)]
    public async Task Totals_OfATableThatChanges_AreThoseOfTheTable(string query, int partitions, bool hasSchema)
    {
        using var bed = new StreamBed(partitions);
        var random = new Random(11);
        var table = new Dictionary<int, Row>();
        var host = bed.Host();
        await host.PutAsync("totals", hasSchema ? Spec(query).Replace("$.after", "$.payload.after", StringComparison.Ordinal) : Spec(query));
        var (delivered, shuffled) = (new int[partitions], new int[partitions]);
        for (var round = 0; round < 40; round++)
        {
            for (var i = 0; i < 10; i++) Change(bed, table, random, hasSchema, isEnding: round > 30);
            for (var p = 0; p < partitions; p++)
            {
                var waiting = bed.Hubs.Log("trades", p).Count - delivered[p];
                if (waiting == 0) continue;
                await host.DeliverAsync(p, delivered[p], waiting);
                delivered[p] += waiting;
            }

            bed.Time.Advance(TimeSpan.FromMilliseconds(700));
            await host.ShuffleAsync(shuffled);
            if (random.Next(8) > 0) continue;
            await host.DisposeAsync();
            host = bed.Host();
        }

        await bed.GiveTotalsAsync(host, shuffled);

        Assert.Equal(Answer(table.Values, query), bed.Sink.Rows());
        await host.DisposeAsync();
    }

    [Fact]
    public async Task Change_ThatCannotBeFollowed_GoesToQuarantineWithTheReason()
    {
        using var bed = new StreamBed();
        await using var host = bed.Host();
        await host.PutAsync("totals", Spec("select sum(amount) as total from events"));
        bed.Hubs.Append("trades", 0, """{"op":"u","before":null,"after":{"id":1,"amount":15}}""");
        bed.Hubs.Append("trades", 0, """{"op":"r","after":{"id":1,"amount":4}}""");
        bed.Hubs.Append("trades", 0, "");
        bed.Hubs.Append("trades", 0, "no JSON");
        await host.DeliverAsync(0, 0, 5);
        await host.ShuffleAsync(0, 0);

        Assert.Equal(["[4.00]"], bed.Sink.Rows());
        var quarantined = string.Concat(await Task.WhenAll((await bed.ListAsync("quarantine")).Select(path => bed.ReadAsync("quarantine", path))));
        Assert.Contains("REPLICA IDENTITY FULL", quarantined, StringComparison.Ordinal);
        Assert.Contains("not well-formed JSON", quarantined, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("select max(amount) as most from events", "max(…) does not support retractions; sum, count and avg do")]
    [InlineData("select count(distinct shop) as n from events", "count(DISTINCT …) does not support retractions")]
    [InlineData("select sum(amount) as total from (select amount from events)", "Use FROM events, without a subquery")]
    public async Task Total_ThatCannotTakeRowsAway_IsRefused(string query, string reason)
    {
        using var bed = new StreamBed();
        await using var host = bed.Host();

        var fault = await Assert.ThrowsAsync<SpecException>(() => host.PutAsync("totals", Spec(query)));

        Assert.Contains(reason, fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Total_WithAColumnOfTheRowBefore_IsOverTheChangesThemselves()
    {
        using var bed = new StreamBed();
        await using var host = bed.Host();
        await host.PutAsync("totals", Spec("select max(amount) as most, count(old) as updated from events").Replace("\"op\":", """ "old": { "type": "DOUBLE", "path": "$.before.amount" }, "op":""", StringComparison.Ordinal));
        bed.Hubs.Append("trades", 0, """{"op":"c","before":null,"after":{"id":1,"amount":20}}""");
        bed.Hubs.Append("trades", 0, """{"op":"u","before":{"id":1,"amount":20},"after":{"id":1,"amount":15}}""");
        await host.DeliverAsync(0, 0, 2);
        await host.ShuffleAsync(0, 0);

        Assert.Equal(["[20.0,1]"], bed.Sink.Rows());
    }

    private static string Spec(string query) => $$"""{ "hub": "trades", {{Columns}}, "from": "earliest", "query": {{JsonSerializer.Serialize(query)}}, "sinks": [ { "record": "all" } ] }""";

    // A row's changes come through one partition, in their order.
    private static void Change(StreamBed bed, Dictionary<int, Row> table, Random random, bool hasSchema, bool isEnding)
    {
        var id = random.Next(60);
        var before = table.GetValueOrDefault(id);
        Row? after = before is not null && random.Next(isEnding ? 2 : 4) == 0 ? null : new Row(id, s_shops[random.Next(s_shops.Length)], random.Next(5) == 0 ? null : random.Next(1, 10_000) / 100m);
        if (after is null) table.Remove(id);
        else table[id] = after;
        var operation = before is null ? "c" : after is null ? "d" : "u";
        var change = $$"""{"before":{{Json(before)}},"after":{{Json(after)}},"source":{"table":"orders"},"op":"{{operation}}"}""";
        bed.Hubs.Append("trades", id % bed.Hubs.Partitions, hasSchema ? $$"""{"schema":{"type":"struct"},"payload":{{change}}}""" : change);
        if (after is null) bed.Hubs.Append("trades", id % bed.Hubs.Partitions, "");
    }

    private static string Json(Row? row) =>
        row is null ? "null" : JsonSerializer.Serialize(new Dictionary<string, object?> { ["id"] = row.Id, ["shop"] = row.Shop, ["amount"] = row.Amount });

    private static IReadOnlyList<string> Answer(IEnumerable<Row> table, string query)
    {
        using var duck = new DuckDb();
        var rows = new StringBuilder("(0, '', 0::DECIMAL(10,2))");
        foreach (var row in table)
            rows.Append(CultureInfo.InvariantCulture, $", ({row.Id}, '{row.Shop}', {(row.Amount is { } amount ? amount.ToString(CultureInfo.InvariantCulture) : "NULL")})");
        duck.Run($"CREATE TABLE events AS SELECT * FROM (VALUES {rows}) t(id, shop, amount) WHERE shop <> ''");
        return StreamBed.Rows(duck, query);
    }

    private sealed record Row(int Id, string Shop, decimal? Amount);
}
