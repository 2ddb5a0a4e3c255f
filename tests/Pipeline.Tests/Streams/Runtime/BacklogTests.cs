using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>Far behind the hub, a stream commits rarely and in large pieces, with the same results.</summary>
[Trait("Tier", "Full")]
public abstract class BacklogTests(bool hasLeases) : IDisposable
{
    private const string Pairs = "select a.id, b.id as other from trades a join trades b "
        + "on b.symbol = a.symbol and b.time between a.time + interval '1 microsecond' and a.time + interval '55 milliseconds'";

    private readonly StreamBed _bed = new(partitions: 2, hasLeases);

    public void Dispose()
    {
        _bed.Dispose();
        GC.SuppressFinalize(this);
    }

    [Theory]
    [InlineData(true, true)]
    [LongData(true, false)]
    [InlineData(false, true)]
    [LongData(false, false)]
    public async Task Windows_OfABacklog_NeedFewCommits(bool isDelivered, bool isShuffled)
    {
        _bed.Trades(new Random(1), 8_000);
        _bed.Time.Advance(TimeSpan.FromSeconds(5));
        await using var host = _bed.Host();
        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, $"{Delay}{(isShuffled ? "" : "," + StreamBed.Local)}"));

        for (var first = 0; isDelivered && first < 3_000; first += 1_000)
            await host.DeliverAtOnceAsync(0, first, 1_000);
        await host.Runtime.FlushAsync("bars", default);

        Assert.Equal(_bed.Batch(StreamBed.BatchBars), _bed.Sink.Rows());
        Assert.All((await host.StateAsync("bars")).Partitions, partition => Assert.InRange(partition.Commit, 1, 3));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Backlog_OfOneStream_DoesNotHoldUpAnother(bool isTickFirst)
    {
        const int Backlog = 60_000;
        for (var i = 0; i < Backlog; i++)
            _bed.Hubs.Append("trades", 0, """{ "symbol": "old", "time": "2026-01-31T12:00:00Z" }""");
        _bed.Time.Advance(TimeSpan.FromSeconds(1));
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        (_bed.Hubs.BatchSize, _bed.Hubs.BeforeBatch) = (20_000, () => release.Task);
        await using var host = _bed.Host();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await using var unblock = timeout.Token.Register(() => release.TrySetResult());
        await host.PutAsync("old", StreamBed.Spec(StreamBed.Bars, StreamBed.Local));
        await host.PutAsync("new", StreamBed.Spec("select id from trades").Replace("earliest", "now", StringComparison.Ordinal));

        if (isTickFirst)
            await host.TickAsync();
        for (var id = 0; id < 3; id++)
        {
            _bed.Trade(0, id, "new", 1, 1);
            await host.DeliverAsync(0, Backlog + id, 1);
            await host.TickAsync();
        }

        Assert.True(release.TrySetResult());
        Assert.Equal(["[0]", "[1]", "[2]"], _bed.Sink.Rows());
        // No further delivery or tick is needed for the events that it skipped.
        while ((await host.StateAsync("old")).Counters.Events < Backlog + 3)
            await Task.Delay(TimeSpan.FromMilliseconds(10), timeout.Token);
    }

    [Fact]
    public async Task DeadLetters_OfABacklog_HaveTheirOwnBodies()
    {
        for (var i = 0; i < 350; i++)
            _bed.Trade(0, i, i == 150 ? "x" : "1", 1, i);
        await using var host = _bed.Host();
        await host.PutAsync("sums", StreamBed.Spec("select sum(symbol::int) as n from trades group by tumble(time, '1 hour')"));

        await host.Runtime.FlushAsync("sums", default);

        Assert.Equal(["[349]"], _bed.Sink.Rows());
        var letter = await _bed.ReadAsync("quarantine", Assert.Single(await _bed.ListAsync("quarantine")));
        Assert.Contains("12:02:30", letter, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Join_LargeShuffleMessagesAndAFailingCommit_AreWrittenOnceAndRemoved(bool isCommitted)
    {
        _bed.Hubs.BatchSize = 500;
        var padding = new string('p', 4_000);
        for (var i = 0; i < 3_000; i++)
            _bed.Trade(i % 2, i, padding + (i % 5), 1, i * 0.01);
        var (handedOver, hasFailed) = (0, false);
        Task Fail(StorageRequest call)
        {
            if (call is not { IsChange: true, Container: StateStore.Container })
                return Task.CompletedTask;
            if (call.Method == "PUT" && call.Path.Contains("/handover/0-", StringComparison.Ordinal))
                Interlocked.Increment(ref handedOver);
            if (handedOver == 0 || hasFailed || !call.Path.EndsWith("input-0/state.json", StringComparison.Ordinal))
                return Task.CompletedTask;
            hasFailed = true;
            throw new IOException("The commit fails by order of the test.");
        }

        (_bed.Store.Before, _bed.Store.After) = isCommitted ? (_bed.Store.Before, Fail) : ((Func<StorageRequest, Task>)Fail, _bed.Store.After);
        await using var host = _bed.Host();
        await host.PutAsync("pairs", StreamBed.Spec(Pairs, Delay));

        await Assert.ThrowsAsync<IOException>(() => host.Runtime.FlushAsync("pairs", default));
        await host.Runtime.FlushAsync("pairs", default);

        Assert.Equal(Enumerable.Range(0, 2_995).Select(i => $"[{i},{i + 5}]").Order(StringComparer.Ordinal), _bed.Sink.Rows());
        Assert.DoesNotContain(await _bed.ListAsync(StateStore.Container), path => path.Contains("/handover/", StringComparison.Ordinal));
    }

    [Fact]
    public void ShuffleHash_IsThatOfStoredStreams()
    {
        using var duck = new DuckDb();

        var differing = duck.Rows(
            $"SELECT i FROM range(1000) t(i) WHERE {ShuffleHash.Hash(["i::VARCHAR", "'a'"], 7)} <> md5_number_lower(i || '|a') % 7");

        Assert.Empty(differing);
    }

    private static string Delay => """ "watermark": { "delay": "5s" } """;

    [Trait("Tier", "Long")]
    public sealed class InOneProcess() : BacklogTests(hasLeases: false);

    [Trait("Tier", "Full")]
    public sealed class WithLeases() : BacklogTests(hasLeases: true);
}
