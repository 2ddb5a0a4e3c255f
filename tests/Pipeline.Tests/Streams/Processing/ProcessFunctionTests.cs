using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Processing;

/// <summary>A process function gets each key's events once and in time order, and its state and timers outlive its host.</summary>
public sealed class ProcessFunctionTests
{
    private const string Query = "select symbol, price, time from trades";
    private const string Process = """ "process": { "function": "bursts", "key": ["symbol"] } """;

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Function_WithEventsOutOfOrderAndRestarts_EqualsDuckDb()
    {
        var random = new Random(TestTier.Seed(3));
        using var bed = new StreamBed(partitions: 2);
        for (var round = 0; round <= TestTier.Count(3, 20); round++)
        {
            await using var host = HostOf(bed, new Bursts());
            if (round == 0) await host.PutAsync("s", StreamBed.Spec(Query, $$"""{{Process}}, "watermark": { "delay": "100s" }"""));
            var seconds = Enumerable.Range(100 * round, 100).ToArray();
            random.Shuffle(seconds);
            foreach (var second in seconds[..30]) bed.Trade(second % 2, second, $"s{random.Next(3)}", random.Next(999) / 100m, second);
            if (round == TestTier.Count(3, 20)) bed.Flush();
            await host.Runtime.CatchUpAsync("s", default);
            Assert.Equal(0, (await host.StateAsync("s")).Counters.Late);
        }

        Assert.Equal(bed.Batch("""
            select symbol, count(*)::int, (arg_max(price, time) - arg_min(price, time))::double, max(time) + interval 10 second
            from (select *, count(*) filter (gap > interval 10 second) over (partition by symbol order by time) as burst
                from (select *, time - lag(time) over (partition by symbol order by time) as gap from trades where symbol <> 'flush'))
            group by symbol, burst
            """), bed.Sink.Rows());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Exception_NamesTheKeyAndTheEvent_AndANewVersionContinuesWithTheState()
    {
        using var bed = new StreamBed();
        await using (var host = HostOf(bed, new Bursts()))
        {
            await host.PutAsync("s", StreamBed.Spec("select symbol, nullif(price, 0) as price, time from trades", Process));
            bed.Trade(0, 1, "A", 5, 0);
            bed.Trade(0, 2, "A", 0, 1);
            await host.Runtime.CatchUpAsync("s", default);
            Assert.Equal(1, (await host.StateAsync("s")).Counters.DeadLettered);
            bed.Trade(0, 3, "A", -7, 2);

            var error = await Assert.ThrowsAsync<ConflictException>(() => host.Runtime.CatchUpAsync("s", default));
            Assert.Contains("""key ["A"] and the event {"symbol":"A","price":-7""", error.Message, StringComparison.Ordinal);
        }

        await using var next = HostOf(bed, new NextVersion());
        await next.Runtime.CatchUpAsync("s", default);
        Assert.Contains("A new", Assert.Single(bed.Sink.Rows()), StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(1, Query, Process)]
    [InlineData(2, Query, Process)]
    [InlineData(2, "select id, lag(price) over (partition by symbol order by time) from trades", "\"name\": \"s\"")]
    [InlineData(2, "select a.id from trades a left join trades b on b.id = a.id + 1 "
        + "and b.time between a.time and a.time + interval 9 second", "\"name\": \"s\"")]
    public async Task Row_ThatWaitsForTheWatermark_IsEmittedByTheClock_UnlessItsEventsAreOld(int partitions, string query, string more)
    {
        using var bed = new StreamBed(partitions);
        await using var host = HostOf(bed, new Bursts());
        await host.PutAsync("s", StreamBed.Spec(query, $$"""{{more}}, "watermark": { "delay": "8s", "idle": "2s" }"""));

        Assert.Equal(0, await RowsAfterAsync(age: TimeSpan.FromHours(1), seconds: 30));
        Assert.Equal(1, await RowsAfterAsync(age: TimeSpan.Zero, seconds: 6));
        Assert.Equal(2, await RowsAfterAsync(age: null, seconds: 18));

        async Task<int> RowsAfterAsync(TimeSpan? age, int seconds)
        {
            var time = bed.Time.GetUtcNow() - age;
            if (time is not null)
                bed.Hubs.Append("trades", 0, $$"""{"id": {{seconds}}, "symbol": "A", "price": 1, "time": "{{time:O}}"}""");
            for (var step = 0; step < 3; step++)
            {
                await host.TickAsync();
                await host.Runtime.CatchUpAsync("s", default);
                bed.Time.Advance(TimeSpan.FromSeconds(seconds / 3));
            }

            await host.Runtime.CatchUpAsync("s", default);
            return bed.Sink.Rows().Count;
        }
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Erasure_RemovesTheStateAndTheTimersOfItsKey()
    {
        using var bed = new StreamBed();
        await using var host = HostOf(bed, new Bursts());
        await host.PutAsync("s", StreamBed.Spec(Query, Process));
        bed.Trade(0, 1, "erased", 1, 0);
        bed.Trade(0, 2, "other", 1, 1);
        await host.Runtime.CatchUpAsync("s", default);

        await host.Subjects.EraseAsync("s", new DataSubject([new SubjectKey("symbol", "erased")]), default);
        bed.Flush();
        await host.Runtime.CatchUpAsync("s", default);

        Assert.Contains("other", Assert.Single(bed.Sink.Rows()), StringComparison.Ordinal);
    }

    [Fact]
    public void Harness_FiresTimersThatTheWatermarkPasses()
    {
        var harness = new ProcessFunctionHarness<Tick, Burst, Row>(new Bursts());

        harness.Process(new Tick("A", 1), DateTime.UnixEpoch);
        harness.Process(new Tick("A", 3), DateTime.UnixEpoch.AddSeconds(10));
        harness.AdvanceTo(DateTime.UnixEpoch.AddMinutes(1));

        Assert.Equal([new Row("A", 2, 2, DateTime.UnixEpoch.AddSeconds(20))], harness.Rows);
        Assert.Null(harness.State);
    }

    [Theory]
    [InlineData(typeof(List<Forgetful>), "Forgetful.Prices")]
    [InlineData(typeof(Stack<int>), "Use a record or a List")]
    [InlineData(typeof(Dictionary<string, object>), "Object")]
    public void State_ThatACheckpointWouldChange_IsRejected(Type state, string words) => Assert.Contains(
        words, Assert.Throws<ArgumentException>(() => StateTypes.EnsureRestorable(state)).Message, StringComparison.Ordinal);

    private static StreamHost HostOf<TState>(StreamBed bed, KeyedProcessFunction<Tick, TState, Row> function)
        where TState : class => bed.Host(configure: services => services.AddProcessFunction("bursts", function));

    private sealed record Tick(string Symbol, decimal Price);

    private sealed record Burst(string Symbol, int Count, decimal First, decimal Last, DateTime End);

    private sealed record WiderBurst(string Symbol, int Count, string Note = "new");

    private sealed record Row(string Symbol, int Count, double Change, DateTime End);

    private sealed class Forgetful
    {
        public List<double> Prices { get; } = [];
    }

    private sealed class Bursts : KeyedProcessFunction<Tick, Burst, Row>
    {
        public override void OnEvent(Tick value, ProcessContext<Burst, Row> context)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value.Price);
            var burst = context.State ?? new Burst(value.Symbol, 0, value.Price, value.Price, context.Time);
            context.DeleteTimer(burst.End);
            context.State = burst with { Count = burst.Count + 1, Last = value.Price, End = context.Time.AddSeconds(10) };
            context.SetTimer(context.State.End);
        }

        public override void OnTimer(ProcessContext<Burst, Row> context)
        {
            var burst = context.State!;
            context.Emit(new Row(burst.Symbol, burst.Count, (double)(burst.Last - burst.First), context.Time));
            context.State = null;
        }
    }

    private sealed class NextVersion : KeyedProcessFunction<Tick, WiderBurst, Row>
    {
        public override void OnEvent(Tick value, ProcessContext<WiderBurst, Row> context) =>
            context.Emit(new Row($"{context.State!.Symbol} {context.State.Note}", context.State.Count, 0, context.Time));
    }
}
