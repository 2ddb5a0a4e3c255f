using Pipeline.Sql;
using Pipeline.Streams;
using Pipeline.Tests.Sql;

namespace Pipeline.Tests.Streams.Engine;

/// <summary>A stream's query over stored events gives the rows that the stream gives, in one task or in many.</summary>
[Trait("Tier", "Full")]
public sealed class StoredWindowPropertyTests : IDisposable
{
    /// <summary>Each window takes every fourth query, unless more iterations are asked for: planning takes longer than running.</summary>
    private const int Turns = 4;

    /// <summary>A week before the clocks change in Berlin, in microseconds.</summary>
    private const long InMarch = 1_774_224_000_000_000;

    private static readonly TableSchema Trades = new("trades", [new("symbol", "VARCHAR"), new("price", "DOUBLE"), new("size", "BIGINT"), new("time", "TIMESTAMP")]);

    private readonly string _folder = Directory.CreateTempSubdirectory("streams").FullName;
    private readonly DuckDbSession _session = DuckDbSession.Open();

    [Theory]
    [InlineData("tumble(time, '10 seconds')", 1, 0)]
    [LongData("tumble(time, '7 seconds', '3 seconds')", 1, 1)]
    [LongData("tumble(time, '1 day', 'Europe/Berlin')", 50_000, 2)]
    [LongData("tumble(time, '7 days')", 200_000, 3)]
    [LongData("tumble(time, '1 month', 'America/New_York')", 1_000_000, 0)]
    [LongData("hop(time, '2 seconds', '10 seconds')", 1, 2)]
    [LongData("hop(time, '4 seconds', '10 seconds', '1 second')", 1, 1)]
    [LongData("cumulate(time, '2 seconds', '10 seconds')", 1, 3)]
    [LongData("cumulate(time, '3 seconds', '10 seconds', '4 seconds')", 1, 0)]
    [LongData("cumulate(time, '5 hours', '1 day', 'Europe/Berlin')", 50_000, 1)]
    [InlineData("cumulate(time, '3 days', '1 month')", 1_000_000, 2)]
    [LongData("grouping sets (tumble(time, '4 seconds'), tumble(time, '10 seconds', '1 second'))", 1, 0)]
    [LongData("grouping sets (tumble(time, '6 hours'), tumble(time, '1 day', 'Europe/Berlin'), cumulate(time, '6 hours', '1 day'))", 50_000, 1)]
    [LongData("grouping sets (tumble(time, '10 seconds'), hop(time, '2 seconds', '10 seconds'), cumulate(time, '2 seconds', '20 seconds'))", 1, 2)]
    [LongData("sliding(time, '5 seconds')", 1, 0)]
    [LongData("session(time, '3 seconds')", 1, 2)]
    public async Task Windows_OverStoredEvents_AreThoseOfTheStream(string window, int scale, int turn)
    {
        var symbols = Path.Combine(_folder, "symbols.parquet");
        _session.Execute($"COPY ({WindowPropertyTests.Symbols}) TO '{symbols}' (FORMAT parquet)");
        var isThorough = int.TryParse(Environment.GetEnvironmentVariable("PIPELINE_ITERATIONS"), out var more);
        var sets = Enumerable.Range(0, isThorough ? more : 2).Select(seed => Events(new Random(seed), scale)).ToList();
        var files = sets.Select(Store).ToList();
        using var rows = new TaskRows(_folder);
        var windows = 0;
        foreach (var sql in WindowPropertyTests.Cases.Where((_, i) => isThorough || i % Turns == turn).Select(c => Exact(c.Stream(window))))
        {
            var query = await StreamQuery.CompileAsync(sql, StreamEvent.Source, [WindowPropertyTests.SymbolsTable], CancellationToken.None);
            var plan = await new QueryPlanner().PlanAsync(sql, [Trades, WindowPropertyTests.SymbolsTable], Trades.Name, CancellationToken.None);
            Assert.True(plan.Split is not null, $"{sql} is not split: {plan.Reason}");
            Assert.Equal(query.Result, plan.Result);
            foreach (var (events, parts) in sets.Zip(files))
            {
                var expected = new QueryRows(plan.Result, await StreamAsync(query, events, symbols, rows), Truncated: false);
                var runner = new SplitRunner(_folder, [Trades, WindowPropertyTests.SymbolsTable], new Dictionary<string, IReadOnlyList<string>> { ["trades"] = parts, ["symbols"] = [symbols] }, _session);
                try
                {
                    RowSets.AssertSame(expected, await runner.AloneAsync(plan), inOrder: false);
                    if (events == sets[0])
                        RowSets.AssertSame(expected, await runner.SplitAsync(plan, Trades.Name, [.. parts.Select(p => new[] { p })], null), inOrder: false);
                }
                catch (Exception e)
                {
                    throw new InvalidOperationException($"{sql}\n{e.Message}\n{plan.Sql}", e);
                }

                windows += expected.Rows.Count;
            }
        }

        Assert.True(windows > 50, "The cases are too tame.");
    }

    public void Dispose()
    {
        _session.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    // The comparison allows for the last digits, which rounding would carry to where it does not.
    private static string Exact(string sql) => sql.Replace("round(", "", StringComparison.Ordinal).Replace(", 6)", "", StringComparison.Ordinal);

    // Each key is a case of its own. What depends on the order of events is the same where they are stored in the order of their times.
    private static List<StreamEvent> Events(Random random, long scale) =>
        [.. StreamEvent.Make(random, 120, 1, 250_000, 5).Select(e => scale == 1 ? e : e with { Time = InMarch + (e.Time * scale) }).DistinctBy(e => (e.Symbol, e.Time)).OrderBy(e => e.Time)];

    private List<string> Store(List<StreamEvent> events, int set) =>
        [.. events.Chunk(50).Select((part, i) =>
        {
            var path = Path.Combine(_folder, $"trades{set}-{i}.parquet");
            var columns = string.Join(", ", Trades.Columns.Select(c => c.Name));
            _session.Execute($"COPY (SELECT {columns} FROM (VALUES {string.Join(", ", part.Select(e => e.Row(0, 0)))}) AS t({columns}, s, e)) TO '{path}' (FORMAT parquet)");
            return path;
        })];

    private async Task<IReadOnlyList<string>> StreamAsync(StreamQuery query, List<StreamEvent> events, string symbols, TaskRows rows)
    {
        using var task = await StreamTask.OpenAsync(query, new StreamTaskOptions { Folder = _folder }, CancellationToken.None);
        foreach (var reference in query.References)
        {
            await task.SetReferenceAsync(reference.Name, [new ParquetFile(symbols)], CancellationToken.None);
        }

        var batch = new EventBatch(StreamEvent.Source.Columns);
        foreach (var e in events) e.AddTo(batch);
        Assert.Empty((await task.ApplyAsync(batch, CancellationToken.None)).Refused);
        return await rows.OfAsync(task, await task.CloseAsync(events[^1].Time + (3 * query.Window!.Size), CancellationToken.None));
    }
}
