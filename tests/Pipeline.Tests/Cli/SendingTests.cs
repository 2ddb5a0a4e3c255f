using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Embedded.Cli.Sending;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Sinks;

namespace Pipeline.Tests.Cli;

/// <summary>Where the events of <c>send</c> come from, and when they go.</summary>
public sealed class SendingTests : IDisposable
{
    private static readonly DateTimeOffset s_start = new(2026, 1, 31, 9, 30, 0, TimeSpan.Zero);

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("https://app.example", "hubs.example")]
    [InlineData("http://127.0.0.1:1", null)]
    [InlineData(null, null)]
    public void Namespace_OfTheDeployment_IsUsedForARemoteAppOnly(string? url, string? expected) => Assert.Equal(
        expected,
        HubConnection.OfDeployment(url is null ? null : new Uri(url), _ => "hubs.example")
            ?["EventHubsConnection__fullyQualifiedNamespace"]);

    [Fact]
    public void Trades_TheSameSeed_AreTheSameToTheByte()
    {
        var first = new TradeGenerator(7, s_start, 1_000).Trades().Take(5_000).Select(Text).ToList();

        Assert.Equal(first, new TradeGenerator(7, s_start, 1_000).Trades().Take(5_000).Select(Text));
        Assert.NotEqual(first, new TradeGenerator(8, s_start, 1_000).Trades().Take(5_000).Select(Text));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Trades_AMarket_Has500SymbolsWhosePricesWander()
    {
        var ticks = new TradeGenerator(7, s_start, 1_000).Trades().Take(50_000).Select(e => JsonDocument.Parse(e.Body).RootElement).ToList();
        var bySymbol = ticks.GroupBy(t => t.GetProperty("symbol").GetString()!).ToDictionary(g => g.Key, g => g.Select(t => t.GetProperty("price").GetDouble()).ToList());

        Assert.Equal(TradeGenerator.Symbols, bySymbol.Count);
        Assert.True(bySymbol.Values.Max(p => p.Count) > 20 * bySymbol.Values.Min(p => p.Count));
        Assert.All(bySymbol.Values, prices => Assert.All(prices.Zip(prices.Skip(1)), pair => Assert.InRange(pair.Second / pair.First, 0.8, 1.25)));
        Assert.All(ticks, t => Assert.True(t.GetProperty("size").GetInt32() is > 0 and var size && size % 100 == 0));
        Assert.Equal("2026-01-31T09:30:49.999000Z", ticks[^1].GetProperty("time").GetString());
    }

    [Fact]
    public void Orders_AmongTicks_AreOneInTwentyNearThePrice()
    {
        var events = new TradeGenerator(7, s_start, 1_000).Orders().Take(20_000).Select(e => JsonDocument.Parse(e.Body).RootElement).ToList();
        var orders = events.Where(e => e.GetProperty("kind").GetString() == "order").ToList();

        Assert.InRange(orders.Count, 800, 1_200);
        Assert.Equal(["buy", "sell"], orders.Select(o => o.GetProperty("side").GetString()).Distinct().Order());
        Assert.All(events.Except(orders), e => Assert.Equal("tick", e.GetProperty("kind").GetString()));
    }

    [Fact]
    public async Task Pacer_AtARate_NeitherRunsAheadNorFallsBehind()
    {
        var time = new HurriedTime();
        var sent = 0;
        var began = time.GetTimestamp();
        await foreach (var batch in new Pacer(time, 1_000, null).BatchesAsync(Numbered(500), default))
        {
            sent += batch.Count;
            Assert.InRange(sent, time.GetElapsedTime(began).TotalSeconds * 1_000 - 2, time.GetElapsedTime(began).TotalSeconds * 1_000 + 12);
        }

        Assert.Equal(500, sent);
        Assert.InRange(time.GetElapsedTime(began).TotalSeconds, 0.48, 0.5);
    }

    [Fact]
    public async Task Pacer_AReplay_KeepsTheDistancesOfTheEvents()
    {
        var time = new HurriedTime();
        var at = new List<TimeSpan>();
        var began = time.GetTimestamp();
        var events = new[] { 0, 0, 60, 30, 120 }.Select(s => new EventToSend(default, null, s_start.AddSeconds(s))).ToAsyncEnumerable();
        await foreach (var batch in new Pacer(time, null, 60).BatchesAsync(events, default))
            at.AddRange(batch.Select(_ => time.GetElapsedTime(began)));

        Assert.Equal([0, 0, 1, 1, 2], at.Select(t => t.TotalSeconds));
    }

    [Fact]
    public async Task Pacer_InputThatStaysOpen_SendsWhatHasArrived()
    {
        var (pipe, time) = (new System.IO.Pipelines.Pipe(), new FakeTimeProvider());
        var events = Lines(pipe.Reader.AsStream());
        await using var batches = new Pacer(time, null, null).BatchesAsync(events, default).GetAsyncEnumerator();
        await pipe.Writer.WriteAsync("1\n2\n3"u8.ToArray());

        var first = batches.MoveNextAsync();
        Assert.False(first.IsCompleted);
        time.Advance(TimeSpan.FromMilliseconds(50));
        Assert.True(await first);
        Assert.Equal(["1", "2"], batches.Current.Select(Text));

        await pipe.Writer.WriteAsync("4\n"u8.ToArray());
        await pipe.Writer.CompleteAsync();
        Assert.True(await batches.MoveNextAsync());
        Assert.Equal(["34"], batches.Current.Select(Text));
        Assert.False(await batches.MoveNextAsync());
    }

    [Fact]
    public async Task Pacer_SendingStopsWhileInputIsOpen_DoesNotWaitForIt()
    {
        var pipe = new System.IO.Pipelines.Pipe();
        await pipe.Writer.WriteAsync("{}\n{}\n"u8.ToArray());
        var events = Lines(pipe.Reader.AsStream());

        Assert.Equal(2, (await new Pacer(new HurriedTime(), null, null).BatchesAsync(events, default).FirstAsync()).Count);
    }

    [Fact]
    public async Task Pacer_WithoutBounds_GivesFullBatches()
    {
        var batches = await new Pacer(TimeProvider.System, null, null).BatchesAsync(Numbered(25_000), default).Select(b => b.Count)
            .ToListAsync();

        Assert.Equal([10_000, 10_000, 5_000], batches);
    }

    [Theory]
    [InlineData("send trades", "Nothing to send")]
    [InlineData("send trades file.json --generate trades", "cannot be combined")]
    [InlineData("send trades --generate trade", "Did you mean 'trades'?")]
    [InlineData("send trades --generate trades --speed 2", "--query, --speed and --time only apply to files")]
    [InlineData("send trades file.json --speed 2", "requires --time to specify the event-time field")]
    [InlineData("send trades file.json --key symbol", "--partition-key FIELD")]
    [InlineData("send trades --generate trades --rate 0", "--rate must be a number greater than 0; got '0'")]
    [InlineData("send trades --generate trades --start noon", "got 'noon'")]
    public async Task Send_AWrongCommandLine_Exits2(string line, string message)
    {
        var run = await CliRun.OfAsync(line.Split(' '));

        Assert.Equal(2, run.ExitCode);
        Assert.Contains(message, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Send_AFileThatIsNotThere_Exits5() =>
        Assert.Equal(5, (await CliRun.OfAsync("send", "trades", "nowhere.json")).ExitCode);

    [Fact]
    public async Task Send_ToAnAppElsewhere_WantsItsConnection()
    {
        var run = await CliRun.OfAsync(e => e with { WorkingFolder = _folder.Path }, "send", "trades", "--generate", "trades", "--count", "1", "--url", "https://app.example.net");

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("--connection", run.Error, StringComparison.Ordinal);
    }

    internal static IAsyncEnumerable<EventToSend> Lines(Stream input) =>
        RawEvents.ReadAsync(input, "standard input", new HubReaders([]), new EventFields(null, null, StreamFormat.Json, []), default);

    private static string Text(EventToSend one) => Encoding.UTF8.GetString(one.Body.Span);

    private static IAsyncEnumerable<EventToSend> Numbered(int count) => Enumerable.Range(0, count).Select(i => new EventToSend(new byte[] { (byte)i }, null)).ToAsyncEnumerable();
}
