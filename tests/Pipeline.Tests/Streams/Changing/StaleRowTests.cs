using System.Text.Json;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>An update or a rewind leaves no stale row in a keyed sink of closed windows or plain rows, or it is rejected.</summary>
public sealed class StaleRowTests : IAsyncLifetime
{
    private const string Minutes = "group by symbol, tumble(time, '1 minute')";
    private const string Lookup = """, "tables": { "names": "names" } """;
    private const string Earliest = "\"earliest\"";

    private readonly StreamBed _bed = new(partitions: 2);
    private StreamHost _host = null!;

    public static TheoryData<int> Seeds => TestTier.Seeds(3, gate: 3);

    public async ValueTask InitializeAsync() => await Task.FromResult(_host = _bed.Host());

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _bed.Dispose();
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("select id as k, price as n from trades", "select id as k, price * 1 + 1 - price as n from trades", true)]
    [LongData("select id as k, 1 as n from trades", "select id as k, 1 as n from trades where price > 1", false)]
    [InlineData("select id as k, 1 as n from trades", "select id + 9 as k, 1 as n from trades", false)]
    [LongData("select id as k, id as n from trades where n > 0", "select id as k, id - 1 as n from trades where n > 0", false)]
    [InlineData("select id as k, 1 as n from trades", "select id as k, v as n from trades left join names using (symbol)", true)]
    [LongData("select id as k, 1 as n from trades", "select id as k, v as n from trades join names using (symbol)", false)]
    [InlineData("select id as k, 1 as n from trades left join names using (symbol) where v is null",
        "select id as k, 1 as n from trades left join names on false where v is null", false)]
    public async Task Rewind_AfterAnUpdate_IsAcceptedOnlyWithTheSameKeys(string before, string after, bool isAccepted)
    {
        await _bed.WriteDatasetAsync("names", "SELECT 'S1' AS symbol, 5 AS v");
        await PutAsync(before, Lookup);
        await SendAsync(0, 3);
        await PutAsync(after, Lookup);

        Assert.Equal(isAccepted, await TryAsync(() => _host.RewindAsync("s", Earliest)));
    }

    [Fact]
    public async Task Rewind_OverRowsOfAnotherQuery_IsRejectedUntilTheSpecAllowsIt()
    {
        const string Filtered = "select id as k, price as n from trades where id <> 1";
        await PutAsync("select id as k, price as n from trades");
        await SendAsync(0, 3);
        await PutAsync(Filtered);
        await SendAsync(3, 3);

        var error = await Assert.ThrowsAsync<SpecException>(() => _host.RewindAsync("s", Earliest));
        Assert.Contains("keepStaleRows", error.Faults[0].ToString(), StringComparison.Ordinal);
        Assert.False(await TryAsync(() => PutAsync(Filtered, from: """{ "0": 0 }""")));
        Assert.True(await TryAsync(() => _host.RewindAsync("s", """{ "0": 2, "1": 1 }""")));
        Assert.False(await TryAsync(() => _host.RewindAsync("s", Earliest)));
        await PutAsync(Filtered, """, "keepStaleRows": true""");
        Assert.True(await TryAsync(() => _host.RewindAsync("s", Earliest)));
    }

    [Fact]
    public async Task Rewind_OfASinkWithoutRows_IsAccepted()
    {
        _bed.Trade(0, 1, "S1", 1, 0);
        await PutAsync("select id as k, price as n from trades where id < 0");
        await _host.Runtime.FlushAsync("s", default);
        await PutAsync("select id as k, price as n from trades");

        await _host.RewindAsync("s", Earliest);

        Assert.Equal(["1 1.00"], await KeyedAsync("k, n"));
    }

    [Theory]
    [InlineData("left join", true)]
    [InlineData("join", false)]
    public async Task Rewind_AfterAReferenceTableChanged_IsRejectedIfItDecidesTheKeys(string join, bool isAccepted)
    {
        await _bed.WriteDatasetAsync("names", "SELECT 'S1' AS symbol, 5 AS v");
        await PutAsync($"select id as k, v as n from trades {join} names using (symbol)", Lookup);
        await SendAsync(0, 3);
        await _host.RewindAsync("s", Earliest);
        await _bed.WriteDatasetAsync("names", "SELECT 'S2' AS symbol, 6 AS v");

        Assert.Equal(isAccepted, await TryAsync(() => _host.RewindAsync("s", Earliest)));
    }

    [Fact]
    public async Task Update_FromPlainRowsToTotals_IsRejected()
    {
        await PutAsync("select id as k, id as n from trades");
        await SendAsync(0, 3);

        Assert.False(await TryAsync(() => PutAsync("select id as k, count(*) as n from trades where id > 1 group by id")));
    }

    [Theory]
    [Trait("Tier", "Long")]
    [Trait("Tier", "Full")]
    [MemberData(nameof(Seeds))]
    public async Task KeyedSink_AfterRandomUpdatesAndRewinds_EqualsTheSinkThatIsReplaced(int seed)
    {
        var (random, outcomes, filter) = (new Random(seed), new HashSet<bool>(), 0);
        var late = seed % 2 == 0 ? "" : """, "late": { "allowed": "90s" }""";
        Task ApplyAsync(int where) => PutAsync(
            $"select symbol || epoch(window_start) as k, {(random.Next(2) == 0 ? "count(*)" : "max(id)")} as n from trades "
            + $"where id % 4 <> {where} {Minutes}", late, sinks: """, { "dataset": "whole" }""");

        await ApplyAsync(filter);
        for (var step = 0; step < 8; step++)
        {
            await SendAsync(step * 3, 3, isFlushed: random.Next(3) == 0);
            var next = random.Next(3) == 0 ? random.Next(4) : filter;
            if (await TryAsync(() => ApplyAsync(next))) filter = next;
            else outcomes.Add(false);
            if (random.Next(2) == 0) outcomes.Add(await TryAsync(() => _host.RewindAsync("s", Earliest)));
        }

        var keyed = await KeyedAsync("k, n");
        Assert.NotEmpty(keyed);
        Assert.Equal((await DatasetFetcher.ReadAsync(_bed.Store, "whole", "concat_ws(' ', k, n)")).Order(StringComparer.Ordinal), keyed);
        Assert.Contains(false, outcomes);
    }

    private static async Task<bool> TryAsync(Func<Task> change)
    {
        try
        {
            await change();
            return true;
        }
        catch (SpecException e) when (e.Faults[0].ToString().Contains("keepStaleRows", StringComparison.Ordinal))
        {
            return false;
        }
    }

    private Task<string?> PutAsync(string query, string more = "", string from = Earliest, string sinks = "") => _host.PutAsync("s", $$"""
        { "hub": "trades", {{StreamBed.Columns}}, "from": {{from}}, "query": {{JsonSerializer.Serialize(query)}},
          "sinks": [{ "dataset": "keyed", "key": ["k"] }{{sinks}}]{{more}} }
        """);

    private async Task SendAsync(int first, int count, bool isFlushed = true)
    {
        for (var id = first; id < first + count; id++) _bed.Trade(id % 2, id, $"S{id % 3}", id, id * 25);
        for (var partition = 0; partition < 2; partition++) await _host.DeliverAsync(partition, 0, first + count);
        await _host.ShuffleAsync(new int[2]);
        if (isFlushed) await _host.Runtime.FlushAsync("s", default);
    }

    private async Task<List<string>> KeyedAsync(string columns)
    {
        await _host.Runtime.FlushAsync("s", default);
        return [.. (await DatasetFetcher.ReadAsync(_bed.Store, "keyed", $"concat_ws(' ', {columns})")).Order(StringComparer.Ordinal)];
    }
}
