using System.Buffers;
using System.Text.Json;
using Pipeline.Benchmarks.Streams;
using Pipeline.Sql;
using Pipeline.Streams;
using Pipeline.Tests.Sql;

namespace Pipeline.Tests.Streams.Engine;

/// <summary>The joins of the Nexmark benchmark give what plain SQL gives over the same events.</summary>
[Trait("Tier", "Full")]
public sealed class NexmarkTests : IDisposable
{
    private const int Events = 6_000;
    private const int Batch = 700;
    private const long MillisecondsApart = 10;
    private const long Began = 1_700_000_000_000;

    // The highest bid of each auction that is open for 10 seconds, and when the 10 seconds end in which it opened.
    private const string Closed = "select a.id, a.category, max(b.price) as price, arg_max(b.bidder, b.price) as winner, time_bucket(interval '10 seconds', a.date_time) + interval '10 seconds' as window_end "
        + "from events a join events b on b.auction = a.id and b.date_time between a.date_time and a.date_time + interval '10 seconds' where a.kind = 1 and b.kind = 2 group by all";

    private static readonly string[] s_fields = ["kind", "id", "category", "auction", "bidder", "price"];
    private static readonly StreamSource s_source = new(
        "bids", [.. s_fields.Select(f => new EventColumnSchema(f, EventColumnType.BigInt)), new("date_time", EventColumnType.Timestamp)], "date_time");

    private readonly string _folder = Directory.CreateTempSubdirectory("nexmark").FullName;

    [Theory]
    [InlineData("q4", $"select category, avg(price) as price, window_end from ({Closed}) group by category, window_end")]
    [InlineData("q9", $"select id, category, price, winner from ({Closed})")]
    public async Task Query_OverAuctionsAndBids_IsThatOfPlainSql(string name, string plain)
    {
        var query = await StreamQuery.CompileAsync(NexmarkQuery.All.Single(q => q.Name == name).Sql, s_source, [], CancellationToken.None);
        using var task = await StreamTask.OpenAsync(query, new StreamTaskOptions { Folder = _folder }, CancellationToken.None);
        using var session = DuckDbSession.Open();
        session.Execute($"CREATE TABLE events ({string.Join(", ", s_fields.Select(f => $"{f} BIGINT"))}, date_time TIMESTAMP)");
        var (generator, json, batch) = (new NexmarkGenerator(7), new ArrayBufferWriter<byte>(), new EventBatch(s_source.Columns));
        for (var first = 0; first < Events; first += Batch)
        {
            batch.Clear();
            var rows = new List<string>();
            for (var i = first; i < first + Batch; i++)
            {
                json.ResetWrittenCount();
                generator.Write(json, Began + (i * MillisecondsApart));
                rows.Add(Add(JsonDocument.Parse(json.WrittenMemory).RootElement, batch, i));
            }

            session.Execute($"INSERT INTO events VALUES {string.Join(", ", rows)}");
            Assert.Empty((await task.ApplyAsync(batch, CancellationToken.None)).Refused);
        }

        using var found = new TaskRows(_folder);
        var closed = await found.OfAsync(task, await task.CloseAsync(task.CompletionOf(1)!.Value, CancellationToken.None));

        var expected = await session.ReadRowsAsync(plain, query.Result, Events, CancellationToken.None);
        Assert.True(expected.Rows.Count > 20, "There is too little to compare.");
        RowSets.AssertSame(expected, new QueryRows(query.Result, closed, Truncated: false), inOrder: false);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Adds an event to a batch, and gives it as a row.</summary>
    private static string Add(JsonElement json, EventBatch batch, int number)
    {
        var time = json.GetProperty("dateTime").GetInt64() * 1000;
        var values = s_fields.Select(f => json.TryGetProperty(f, out var value) ? value.GetInt64() : default(long?)).ToList();
        foreach (var (value, column) in values.Zip(batch.Columns))
        {
            if (value is { } there) column.Append(there);
            else column.AppendNull();
        }

        batch.Columns[^1].Append(time);
        batch.Add(number, time);
        return $"({string.Join(", ", values.Select(v => v is { } there ? SqlText.Number(there) : "NULL"))}, make_timestamp({SqlText.Number(time)}))";
    }
}
