using System.Globalization;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>
/// Where late events are dropped, an event counts in every window that had not closed when it came, and in no other, however events are
/// delivered.
/// </summary>
[Trait("Tier", "Full")]
public sealed class LateEventTests : IDisposable
{
    private const string Drop = """ "late": { "then": "drop" } """;

    private readonly StreamBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData("hop(time, '10 seconds', '1 minute')", "5 21 6", "10=1 20=1 30=3 40=3 50=3 60=3 70=1 80=1", 0)]
    [LongData("hop(time, '10 seconds', '1 minute')", "5 71 6", "10=1 20=1 30=1 40=1 50=1 60=1 80=1 90=1 100=1 110=1 120=1 130=1", 1)]
    [LongData("sliding(time, '10 seconds')", "5 12 6", "5=1 12=3 15=2 16=1", 0)]
    [InlineData("session(time, '30 seconds')", "0 5 3 10", "40=4", 0)]
    [LongData("session(time, '30 seconds')", "0 20 40 5", "70=4", 0)] // older than the gap, and its session is open
    [LongData("session(time, '30 seconds')", "0 100 10", "30=1 130=1", 1)]
    [InlineData("session(time, '30 seconds')", "0 40 15", "30=1 70=2", 0)] // the session before it is closed, the one behind it is not
    public async Task Window_EventsOutOfOrder_HoldsThoseThatCameWhileItWasOpen(string window, string seconds, string expected, int late)
    {
        foreach (var second in seconds.Split(' '))
            _bed.Trade(0, 1, "S", 1, double.Parse(second, CultureInfo.InvariantCulture));
        _bed.Flush();
        await using var host = _bed.Host();
        var query = $"select (epoch(window_end) - epoch(timestamp '2026-01-31 12:00:00'))::bigint as seconds, count(*) as n from trades where symbol <> 'flush' group by symbol, {window}";
        await host.PutAsync("whole", StreamBed.Spec(query, $"{StreamBed.Local}, {Drop}"));
        await host.PutAsync("shuffled", StreamBed.Spec(query, Drop));

        var events = _bed.Hubs.Log("trades", 0).Count;
        await host.DeliverAsync(0, 0, events);
        await host.ShuffleAsync(0, 0);
        Assert.Equal(late, (await host.StateAsync("whole")).Counters.Late);
        var whole = Rows();
        await host.RewindAsync("whole", "\"earliest\"");
        for (var i = 0; i < events; i++)
            await host.DeliverAsync(0, i, 1);

        Assert.Equal(expected.Split(' ').SelectMany(row => new[] { row, row }), whole);
        Assert.Equal(expected.Split(' '), Rows(generation: 2));
        Assert.Equal(late, (await host.StateAsync("whole")).Counters.Late);
        Assert.Equal(late, (await host.StateAsync("shuffled")).Counters.Late);
    }

    private IEnumerable<string> Rows(int generation = 1) =>
        _bed.Sink.Rows(generation).Select(row => row.Trim('[', ']').Split(',')).OrderBy(row => int.Parse(row[0], CultureInfo.InvariantCulture)).Select(row => $"{row[0]}={row[1]}");
}
