namespace Pipeline.Benchmarks.Streams;

/// <summary>A query of the Nexmark suite, and how fast it must be.</summary>
/// <param name="Name">Its name: q0, q1, ...</param>
/// <param name="Says">What it does, in a line.</param>
/// <param name="Sql">The query in Pipeline's dialect.</param>
/// <param name="PartitionKey">By what its bids are partitioned, so that one core works by itself.</param>
/// <param name="Goal">The goal, in events a second on one core.</param>
internal sealed record NexmarkQuery(string Name, string Says, string Sql, IReadOnlyList<string> PartitionKey, double Goal)
{
    private const string Bids = "from events where kind = 2";

    /// <summary>The columns that it reads, beside the type of an event and its time.</summary>
    public string Columns { get; init; } = """ "auction": "BIGINT", "bidder": "BIGINT", "price": "BIGINT", "extra": "VARCHAR" """;

    public static IReadOnlyList<NexmarkQuery> All { get; } =
    [
        new("q0", "passes bids on", $"select auction, bidder, price, date_time, extra {Bids}", [], 775_000),
        new("q1", "turns dollars into euros", $"select auction, bidder, 0.908 * price as price, date_time, extra {Bids}", [], 775_000),
        new("q2", "picks auctions", $"select auction, price {Bids} and auction % 123 = 0", [], 775_000),
        new("q3", "sellers of a category from three states, with what they sell within an hour", "select p.name, p.city, p.state, a.id from events p join events a on a.seller = p.id and a.date_time between p.date_time and p.date_time + interval '1 hour' where p.kind = 0 and a.kind = 1 and a.category = 10 and p.state in ('OR', 'ID', 'CA')", [], 100_000)
        {
            Columns = """ "id": "BIGINT", "seller": "BIGINT", "category": "BIGINT", "name": "VARCHAR", "city": "VARCHAR", "state": "VARCHAR" """,
        },
        new("q4", "the average closing price of each category, of the auctions that opened in every 10 s", "select distinct a.category, avg(max(b.price)) over (partition by a.category) as price, window_end from events a join events b on b.auction = a.id and b.date_time between a.date_time and a.date_time + interval '10 seconds' where a.kind = 1 and b.kind = 2 group by a.id, a.category, tumble(a.date_time, '10 seconds')", [], 100_000)
        {
            Columns = """ "id": "BIGINT", "category": "BIGINT", "auction": "BIGINT", "price": "BIGINT" """,
        },
        new("q5", "the auctions with the most bids in 10 s, every 2 s", $"select auction, count(*) as bids, window_start, window_end {Bids} group by auction, hop(date_time, '2 seconds', '10 seconds') qualify rank() over (order by count(*) desc) = 1", [], 110_000),
        new("q7", "the highest bid in every 10 s", $"select arg_max(auction, price) as auction, arg_max(bidder, price) as bidder, max(price) as price, arg_max(extra, price) as extra, window_end {Bids} group by tumble(date_time, '10 seconds')", [], 60_000),
        new("q8", "people who came and sold something within the same 10 s", "select p.id, p.name, a.id as auction from events p join events a on a.seller = p.id and time_bucket(interval '10 seconds', a.date_time) = time_bucket(interval '10 seconds', p.date_time) where p.kind = 0 and a.kind = 1", [], 100_000)
        {
            Columns = """ "id": "BIGINT", "seller": "BIGINT", "name": "VARCHAR" """,
        },
        new("q9", "the winning bid of each auction", "select a.id, a.category, max(b.price) as price, arg_max(b.bidder, b.price) as winner from events a join events b on b.auction = a.id and b.date_time between a.date_time and a.date_time + interval '10 seconds' where a.kind = 1 and b.kind = 2 group by a.id, a.category, tumble(a.date_time, '10 seconds')", [], 100_000)
        {
            Columns = """ "id": "BIGINT", "category": "BIGINT", "auction": "BIGINT", "bidder": "BIGINT", "price": "BIGINT" """,
        },
        new("q11", "bids a bidder and session, 10 s apart", $"select bidder, count(*) as bids, window_start, window_end {Bids} group by bidder, session(date_time, '10 seconds')", ["bidder"], 200_000),
        new("q12", "bids a bidder and 10 s of processing time", $"select bidder, count(*) as bids, window_start, window_end {Bids} group by bidder, tumble(enqueued_time, '10 seconds')", ["bidder"], 380_000),
    ];
}
