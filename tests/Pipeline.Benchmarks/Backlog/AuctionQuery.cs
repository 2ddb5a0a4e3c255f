using System.Text.Json;

namespace Pipeline.Benchmarks.Backlog;

/// <summary>A query over <see cref="AuctionEvents"/> in both dialects.</summary>
/// <param name="Name">Its key in the figures.</param>
/// <param name="Sql">Pipeline's SQL.</param>
/// <param name="FlinkSql">Flink's SQL, with the same columns.</param>
/// <param name="Columns">The result's columns and types, in SQL that Flink and DuckDB share.</param>
internal sealed record AuctionQuery(string Name, string Sql, string FlinkSql, string Columns)
{
    private const string Window = "window_start TIMESTAMP(3), window_end TIMESTAMP(3)";

    public static IReadOnlyList<AuctionQuery> All { get; } =
    [
        new("projection",
            "select auction, bidder, price * 2 as price, ts, extra from bids",
            "select auction, bidder, price * 2, ts, extra from bids",
            "auction BIGINT, bidder BIGINT, price BIGINT, ts TIMESTAMP(3), extra STRING"),
        new("tumble",
            "select bidder, window_start, window_end, count(*) as n, max(price) as price from bids "
            + "group by bidder, tumble(ts, '10 seconds')",
            "select bidder, window_start, window_end, count(*), max(price) "
            + "from table(tumble(table bids, descriptor(ts), interval '10' second)) group by bidder, window_start, window_end",
            $"bidder BIGINT, {Window}, n BIGINT, price BIGINT"),
        new("hop",
            "select auction, window_start, window_end, count(*) as n from bids group by auction, hop(ts, '2 seconds', '10 seconds')",
            "select auction, window_start, window_end, count(*) "
            + "from table(hop(table bids, descriptor(ts), interval '2' second, interval '10' second)) "
            + "group by auction, window_start, window_end",
            $"auction BIGINT, {Window}, n BIGINT"),
        new("session",
            "select bidder, window_start, window_end, count(*) as n from bids group by bidder, session(ts, '10 seconds')",
            "select bidder, session_start(ts, interval '10' second), session_end(ts, interval '10' second), count(*) "
            + "from bids group by bidder, session(ts, interval '10' second)",
            $"bidder BIGINT, {Window}, n BIGINT"),
        new("join",
            "select b.auction, b.bidder, b.price, b.ts, a.seller from bids b join auctions a "
            + "on b.auction = a.id and b.ts between a.ts and a.ts + interval '10 seconds' where b.price >= a.reserve",
            "select b.auction, b.bidder, b.price, cast(b.ts as timestamp(3)), a.seller from bids b join auctions a "
            + "on b.auction = a.id and b.ts between a.ts and a.ts + interval '10' second where b.price >= a.reserve",
            "auction BIGINT, bidder BIGINT, price BIGINT, ts TIMESTAMP(3), seller BIGINT"),
    ];

    public bool ReadsAuctions => Name == "join";

    public int EventsOf(AuctionEvents events) => events.Bids + (ReadsAuctions ? events.Auctions : 0);

    /// <summary>The spec of a stream that writes the result to a dataset.</summary>
    public string Spec(string dataset, string from, bool readsKafka = false)
    {
        const string Time = """ "ts": { "type": "TIMESTAMP", "path": "$.ms" } }, "eventTime": "ts" """;
        const string Join = $$"""
            "join": { "auctions": { "hub": "auctions", "columns": { "id": "BIGINT", "seller": "BIGINT", "reserve": "BIGINT", {{Time}} } },
            """;
        return $$"""
            { {{(readsKafka ? "\"kafka\": \"hubs\", \"topic\"" : "\"hub\"")}}: "bids",
              "columns": { "auction": "BIGINT", "bidder": "BIGINT", "price": "BIGINT", "extra": "VARCHAR", {{Time}},
              "partitionKey": ["auction"], {{(ReadsAuctions ? Join : "")}} "query": {{JsonSerializer.Serialize(Sql)}},
              "watermark": { "delay": "1s" }, "from": "{{from}}", "sinks": [{ "dataset": "{{dataset}}" }] }
            """;
    }
}
