using System.Globalization;

namespace Pipeline.Benchmarks.Backlog;

/// <summary>
/// Seeded bids and auctions as JSON Lines, with Nexmark's proportions: 16 bids per auction, a new bidder every 50 bids, 10,000 bids per
/// second of event time, up to 400 ms out of order. Each table has two files, split by the parity of the auction.
/// </summary>
/// <param name="Folder">The folder with the subfolders <c>bids</c> and <c>auctions</c>.</param>
/// <param name="Bids">The number of bids.</param>
/// <param name="Auctions">The number of auctions.</param>
internal sealed record AuctionEvents(string Folder, int Bids, int Auctions)
{
    public const int Partitions = 2;

    private const int BidsPerAuction = 16;
    private const int OpenAuctions = 100;
    private const int BidsPerBidder = 50;
    private const int ActiveBidders = 1_000;
    private const int BidsPerMillisecond = 10;
    private const int MaxJitter = 400;
    private const int MaxPrice = 100_000;
    private static readonly long s_start = new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

    /// <summary>Writes the files. <c>bids.jsonl</c> and <c>auctions.jsonl</c> hold the same events, unsplit, for <c>send</c>.</summary>
    public static AuctionEvents Write(string folder, int bids)
    {
        var random = new Random(7);
        var auctions = (bids / BidsPerAuction) + OpenAuctions;
        Write(folder, "auctions", auctions, i =>
        {
            var time = s_start + ((i - OpenAuctions) * BidsPerAuction / BidsPerMillisecond);
            var (seller, reserve) = (random.Next(100_000), random.Next(MaxPrice * 8 / 10, MaxPrice));
            return (i, Line($$"""{"id":{{i}},"seller":{{seller}},"reserve":{{reserve}},"ms":{{time}},"item":"{{Text(random)}}"}"""));
        });
        Write(folder, "bids", bids, i =>
        {
            var (auction, bidder) = ((i / BidsPerAuction) + random.Next(OpenAuctions), (i / BidsPerBidder) + random.Next(ActiveBidders));
            var (price, time) = (random.Next(MaxPrice), s_start + (i / BidsPerMillisecond) + random.Next(MaxJitter));
            return (auction,
                Line($$"""{"auction":{{auction}},"bidder":{{bidder}},"price":{{price}},"ms":{{time}},"extra":"{{Text(random)}}"}"""));
        });
        return new AuctionEvents(folder, bids, auctions);
    }

    private static void Write(string folder, string table, int count, Func<int, (int Key, string Line)> generate)
    {
        var parts = Directory.CreateDirectory(Path.Combine(folder, table)).FullName;
        using StreamWriter all = new(Path.Combine(folder, $"{table}.jsonl")),
            even = new(Path.Combine(parts, "0.jsonl")), odd = new(Path.Combine(parts, "1.jsonl"));
        for (var i = 0; i < count; i++)
        {
            var (key, line) = generate(i);
            all.WriteLine(line);
            (key % Partitions == 0 ? even : odd).WriteLine(line);
        }
    }

    private static string Text(Random random) => random.GetString("abcdefghijklmnopqrstuvwxyz", 32);

    private static string Line(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
