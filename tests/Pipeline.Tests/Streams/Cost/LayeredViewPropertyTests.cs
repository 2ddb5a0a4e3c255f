using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams.Cost;

/// <summary>
/// Views over views and joins between them, with and without a key, equal DuckDB's answer after a steady flow, kills and added fields.
/// Nothing is flushed, so time alone must bring the last rows.
/// </summary>
[Trait("Tier", "Long")]
public sealed class LayeredViewPropertyTests(ITestOutputHelper history)
{
    // Each has the columns k and v, and one row for each k.
    private static readonly string[] s_layers =
    [
        "select k, sum(v)::bigint as v from {0} where v > 2 group by k",
        "select left(k, 1) as k, max(v) as v from {0} group by 1",
        "select k, count(*) as v from {0} a join {1} b using (k) where a.v <> b.v group by k",
        "select a.k, sum(a.v + coalesce(b.v, 0))::bigint as v from {0} a left join {1} b on a.k = b.k group by a.k",
        "select (v % 5)::varchar as k, count(*) as v from {0} group by 1",
    ];

    public static TheoryData<int> Seeds => TestTier.Seeds(8, gate: 2);

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Views_AfterARandomHistory_EqualTheirQueries(int seed)
    {
        var random = new Random(seed);
        await using var live = new LiveViewBed(partitions: 2, hasLeases: seed % 2 == 0);
        using var duck = new DuckDb();
        duck.Run("create table s (k text, v bigint)");
        await live.DefineSourceAsync();
        List<string> names = ["s"];
        for (var layer = 1; layer <= 3; layer++)
        {
            var query = string.Format(null, s_layers[random.Next(s_layers.Length)], names[^1], names[random.Next(names.Count)]);
            var key = random.Next(3) > 0 ? "k" : null;
            history.WriteLine($"v{layer}, key {key}: {query}");
            await live.DefineViewAsync($"v{layer}", query, key);
            duck.Run($"create view v{layer} as {query}");
            names.Add($"v{layer}");
        }

        for (var round = 1; round <= TestTier.Count(2, 4); round++)
        {
            for (var steps = random.Next(5, 12); steps > 0; steps--) await StepAsync();
            if (random.Next(2) == 0) await live.DefineSourceAsync([.. Enumerable.Range(0, round).Select(field => $"f{field}")]);
            var writes = random.Next(12);
            history.WriteLine($"kill after {writes} writes");
            await live.KillAfterAsync(writes, StepAsync);
        }

        for (var steps = 0; steps < 8; steps++) await StepAsync();
        // The first level waits for its cycle, and the tables for their commit interval.
        for (var second = 0; second < 24; second++) await live.RunSecondAsync();

        foreach (var view in names.Skip(1))
        {
            var expected = duck.Rows($"select concat_ws(' ', k, v) from {view}").Select(row => (string)row[0]!);
            Assert.Equal(expected.Order(StringComparer.Ordinal), await live.ReadAsync(view, "concat_ws(' ', k, v)"));
            Assert.Empty((await live.Host.StateAsync(view)).Alarms);
        }

        async Task StepAsync()
        {
            for (var events = random.Next(1, 5); events > 0; events--)
            {
                var (key, value) = ($"{random.Next(4)}{random.Next(3)}"[..random.Next(1, 3)], random.Next(10));
                live.Send(random.Next(2), key, value);
                duck.Run($"insert into s values ('{key}', {value})");
            }

            await live.DeliverAfterAsync(TimeSpan.FromSeconds(3));
            await live.TickAsync();
        }
    }
}
