using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>A key that the spec promises to be in one partition, and that is not, raises an alarm.</summary>
public sealed class KeySplitTests
{
    private const string Totals = "select symbol, count(*) as n from trades group by symbol";

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(StreamBed.Bars, true)]
    [InlineData(Totals, true)]
    [InlineData("select id, lag(price) over (partition by symbol order by time) as before from trades", true)]
    [InlineData("select id from trades", false)]
    [InlineData("select count(*) as n from trades", false)]
    public async Task Key_InTwoPartitionsOfTwoHosts_RaisesAnAlarmWhereResultsAreSplit(string query, bool isSplit)
    {
        using var bed = new StreamBed(2);
        await using var one = bed.Host();
        await using var other = bed.Host();
        await one.PutAsync("s", StreamBed.Spec(query, StreamBed.Local));
        bed.Trade(0, 1, "secret", 1, 0);
        bed.Trade(1, 2, "secret", 1, 1);

        await one.DeliverAsync(0, 0, 1);
        await other.DeliverAsync(1, 0, 1);

        var alarms = (await one.StateAsync("s")).Alarms;
        Assert.Equal(isSplit ? [StreamAlarm.KeySplit] : [], alarms.Select(a => a.Kind));
        Assert.All(alarms, alarm => Assert.Contains("Remove 'partitionKey'", alarm.Message, StringComparison.Ordinal));
        Assert.All(alarms, alarm => Assert.DoesNotContain("secret", alarm.Message, StringComparison.Ordinal));
    }

    [Fact]
    public void Samples_OfConsistentPartitions_DifferUntilASecondSenderStartsHoursLater()
    {
        var batch = new EventBatch([new("k", EventColumnType.BigInt)]);
        var samples = new KeySample?[2];
        Send(0, 100_000, hour: 0, key => key % 7 < 3 ? 0 : 1);
        Assert.Null(Alarm());

        Send(100_000, 50, hour: 5, key => key % 7 < 3 ? 0 : 1);
        Assert.Null(Alarm());

        Send(100_000, 50, hour: 5, key => key % 2);
        Assert.NotNull(Alarm());

        StreamAlarm? Alarm() => KeySample.Compare([(0, samples[0]!), (1, samples[1]!)], default);

        void Send(int first, int count, int hour, Func<int, int> partitionOf)
        {
            foreach (var partition in Enumerable.Range(first, count).GroupBy(partitionOf))
            {
                batch.Clear();
                foreach (var key in partition)
                {
                    batch.Columns[0].Append((long)key);
                    batch.Add(key, hour * 3_600_000_000L);
                }

                var sampler = new KeySampler([batch.Columns[0]], samples[partition.Key]);
                sampler.Add(batch);
                samples[partition.Key] = sampler.Sample;
            }
        }
    }

    [Fact]
    public async Task Alarm_AfterItsAdviceIsFollowed_IsGoneAndTheTotalsAreWhole()
    {
        using var bed = new StreamBed(2);
        await using var host = bed.Host();
        await host.PutAsync("s", StreamBed.Spec(Totals, StreamBed.Local));
        bed.Trade(0, 1, "a", 1, 0);
        bed.Trade(1, 2, "a", 1, 1);
        await host.Runtime.FlushAsync("s", default);
        Assert.NotEmpty((await host.StateAsync("s")).Alarms);

        await host.PutAsync("s", StreamBed.Spec(Totals));
        var rewound = await host.RewindAsync("s", "\"earliest\"");
        await host.Runtime.FlushAsync("s", default);

        Assert.Empty((await host.StateAsync("s")).Alarms);
        Assert.Equal(bed.Batch(Totals), bed.Sink.Rows(rewound!.Generation));
    }
}
