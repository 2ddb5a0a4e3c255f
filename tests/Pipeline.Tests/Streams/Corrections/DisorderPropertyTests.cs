using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Tests.Streams.Changelogs;

namespace Pipeline.Tests.Streams.Corrections;

/// <summary>
/// With default settings, a live view after FLUSH equals DuckDB over all events that were sent, or FLUSH fails and names the command that
/// makes it so. Files come in any order, with repeats and bad events, between kills, downtimes and changes of the query.
/// </summary>
[Trait("Tier", "Full")]
public sealed partial class DisorderPropertyTests(ITestOutputHelper history) : IAsyncLifetime
{
    private const int Partitions = 3;
    private const int Files = 4;
    private const string Rows = "concat_ws(' ', id, n)";
    private const string Lag = "select id, lag(v) over (partition by k order by time) as n from s";

    private const string OverMinutes =
        "select k, window_start, window_end, sum(n)::bigint as n from v0 group by k, tumble(window_start, '5 minutes')";

    private const string Sessions = """
        select k, min(time) as window_start, max(time) + interval 40 second as window_end, sum(v) as n
        from (select *, sum(begins) over (partition by k order by time) as session
              from (select *, coalesce(time > lag(time) over (partition by k order by time) + interval 40 second, true)::int as begins
                    from s))
        group by k, session
        """;

    private const string Sliding = """
        select e.k, e.window_end - interval 30 second as window_start, e.window_end, sum(v) as n
        from (select distinct k, unnest([time, time + interval 30 second]) as window_end from s) e
        join s on s.k = e.k and s.time > e.window_end - interval 30 second and s.time <= e.window_end group by all
        """;

    private static readonly Case[] s_cases =
    [
        new([SalesBed.Minutes], Windows(60, 60)) { IsLengthened = true },
        new([SalesBed.Minutes], Windows(60, 60)) { Source = """, "partitionKey": ["k"]""", IsLengthened = true },
        new([Grouped("hop(time, '30 seconds', '2 minutes')")], Windows(30, 120)),
        new([Grouped("session(time, '40 seconds')")], Sessions),
        new([Grouped("session(time, '40 seconds')")], Sessions) { Source = """, "partitionKey": ["k"]""" },
        new([Grouped("sliding(time, '30 seconds')")], Sliding),
        new([SalesBed.Minutes], Windows(60, 60)) { Options = """{ "key": ["k", "window_start"] }""" },
        new([SalesBed.Minutes], Windows(60, 60)) { Source = """, "deduplicate": { "by": ["id"] }""" },
        new(["select k, v, time from s", SalesBed.Minutes.Replace("from s", "from v0", StringComparison.Ordinal)], Windows(60, 60)),
        new([SalesBed.Minutes, OverMinutes], Windows(300, 300)),
        new([SalesBed.Minutes, "select k, sum(n)::bigint as n from v0 group by k"], "select k, sum(v) as n from s group by k")
        {
            Row = "concat_ws(' ', k, n)", HasPartialRows = true,
        },
        new([Lag], Lag) { Row = Rows },
        new([Lag], Lag) { Row = Rows, Source = """, "partitionKey": ["k"]""" },
        new([SalesBed.Minutes], Windows(60, 60)) { HasAlert = true },
    ];

    private readonly SalesBed _sales = new(Partitions);

    public static TheoryData<int, int> Seeds()
    {
        var cases = new TheoryData<int, int>();
        // The gate has every other query.
        for (var i = 1; i <= TestTier.Count(1, 4) * s_cases.Length; i += TestTier.Count(2, 1))
            cases.Add(TestTier.Seed(0) + i, i % s_cases.Length);
        return cases;
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _sales.DisposeAsync();

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task View_AfterFlushOrItsRepair_EqualsItsQueryOverAllEvents(int seed, int number)
    {
        var (random, query) = (new Random(seed), s_cases[number]);
        var views = await DefineAsync(query);
        var (subscriber, isLengthened) = (new ViewCopy(_sales.Live, views[^1]), false);
        // No two sales have the same time, so that their order is defined.
        var seconds = Enumerable.Range(0, 1_200).Where(_ => random.Next(12) == 0).Chunk(1_200 / 12 / Files).ToArray();
        if (random.Next(2) == 0) random.Shuffle(seconds);

        foreach (var (index, file) in seconds.Index())
        {
            SendFile(random, file, query);
            await DisturbAsync(random);
            if (query.IsLengthened && index == 1 && (isLengthened = random.Next(3) > 0))
                await _sales.DefineViewAsync("v0", Grouped("tumble(time, '5 minutes')"));
            var endsInput = index == seconds.Length - 1 || random.Next(3) == 0;
            await FlushAndRepairAsync(views, endsInput, mayLackLateEvents: query.HasAlert || isLengthened);

            var rows = await _sales.Live.ReadAsync(views[^1], query.Row);
            var expected = _sales.Expected(query.Expected, query.Row);
            if (isLengthened) AssertEachSaleIsInOneRow(rows, isComplete: endsInput);
            else if (endsInput) Assert.Equal(expected, rows);
            else if (!query.HasPartialRows && views.Count == 1) Assert.Empty(rows.Except(expected));
            if (index % 2 == 0) await subscriber.CatchUpAsync();
        }

        await subscriber.CatchUpAsync();
        Assert.Equal(await _sales.Live.ReadAsync(views[^1], "coalesce(n::varchar, '')"),
            subscriber.Rows.Select(row => row.EnumerateArray().Last().ToString()).Order(StringComparer.Ordinal));
    }

    private static string Grouped(string window) => $"select k, window_start, window_end, sum(v)::bigint as n from s group by k, {window}";

    private static string Windows(int slide, int size) => $"""
        select k, window_start, window_start + interval {size} second as window_end, sum(v) as n
        from (select *, time_bucket(interval {slide} second, time) - to_seconds(unnest(range(0, {size}, {slide}))) as window_start from s)
        group by all
        """;

    [GeneratedRegex("'pipeline stream (?:rewind (?<rewound>\\S+) --to earliest|dead-letters (?<discarded>\\S+) --discard)'")]
    private static partial Regex Repair();

    private async Task<List<string>> DefineAsync(Case query)
    {
        await _sales.DefineSourceAsync(query.Source);
        foreach (var (index, view) in query.Views.Index()) await _sales.DefineViewAsync($"v{index}", view, query.Options);
        if (query.HasAlert) await _sales.Live.DefineAlertAsync("v0", "n > 100");
        return [.. query.Views.Select((_, index) => $"v{index}")];
    }

    private void SendFile(Random random, int[] seconds, Case query)
    {
        var order = random.Next(3);
        history.WriteLine($"A file from {seconds[0]} to {seconds[^1]}, in order {order}");
        var sales = seconds.Select(second => (Second: second, Shop: random.Next(4))).ToList();
        var sorted = sales.OrderBy(sale => order switch { 0 => sale.Shop, 1 => sale.Second + random.Next(40), _ => random.Next() });
        foreach (var (second, shop) in sorted)
        {
            var partition = query.Source.Contains("partitionKey", StringComparison.Ordinal) ? shop % Partitions : random.Next(Partitions);
            var sale = _sales.Sell(second, $"shop{shop}", random.Next(1, 100), partition);
            if (query.Source.Contains("deduplicate", StringComparison.Ordinal) && random.Next(4) == 0)
                _sales.Send(sale, random.Next(Partitions));
            if (random.Next(60) == 0) _sales.Send("""{"id":-1,"k":"a","v":"many","time":"2026-01-05"}""", partition);
        }
    }

    private async Task DisturbAsync(Random random)
    {
        var (live, what) = (_sales.Live, random.Next(5));
        history.WriteLine($"Disturbance {what}");
        for (var i = random.Next(15); i > 0; i--) await live.DeliverSomeAsync(random);
        if (what == 0)
        {
            // It may die within a correction.
            var writes = random.Next(60);
            live.Bed.Store.Before = call => (call.IsChange ? Interlocked.Decrement(ref writes) : writes) < 0
                ? throw new IOException("The host is dead.") : Task.CompletedTask;
            for (var second = 0; second < 4 && writes >= 0; second++)
                Assert.True(await Record.ExceptionAsync(() => live.RunSecondAsync()) is null || writes < 0);
        }

        if (what is 0 or 1) await live.KillAsync();
        if (what == 1) live.Bed.Time.Advance(TimeSpan.FromDays(2));
        if (what == 2) await live.DeliverAfterAsync(TimeSpan.FromMinutes(2));
        for (var second = what is 1 or 2 or 3 ? 3 : 0; second > 0; second--) await live.RunSecondAsync();
    }

    // Late events are repaired by a rewind, and the bad ones, which no query can read, are discarded.
    private async Task FlushAndRepairAsync(List<string> views, bool endsInput, bool mayLackLateEvents)
    {
        for (var repairs = 0; await _sales.FlushAsync() is { } failure; repairs++)
        {
            history.WriteLine(failure);
            Assert.True(repairs < 3, failure);
            var late = failure.IndexOf("late event", StringComparison.Ordinal);
            var command = Repair().Match(failure, Math.Max(0, late)).Groups;
            Assert.True(late < 0 || (mayLackLateEvents && command["rewound"].Success), failure);
            if (late < 0) Assert.True(await _sales.Live.Host.Streams.DiscardAsync(command["discarded"].Value, default));
            else await _sales.Live.Host.RewindAsync(command["rewound"].Value, "\"earliest\"");
        }

        foreach (var view in endsInput ? views : []) await _sales.Live.Host.Runtime.FlushAsync(view, default);
    }

    // The short windows that were closed before the change stay.
    private void AssertEachSaleIsInOneRow(List<string> rows, bool isComplete)
    {
        var minutes = _sales.Expected(Windows(60, 60), SalesBed.WindowRow);
        var longer = _sales.Expected(Windows(300, 300), SalesBed.WindowRow);
        Assert.Empty(rows.Except(minutes).Except(longer));
        if (isComplete) Assert.Equal(minutes.Sum(AmountOf), rows.Sum(AmountOf));

        static long AmountOf(string row) => long.Parse(row.Split(' ')[^1], CultureInfo.InvariantCulture);
    }

    private sealed record Case(string[] Views, string Expected)
    {
        public string Source { get; init; } = "";

        public string Options { get; init; } = "{}";

        public string Row { get; init; } = SalesBed.WindowRow;

        public bool IsLengthened { get; init; }

        public bool HasAlert { get; init; }

        public bool HasPartialRows { get; init; }
    }
}
