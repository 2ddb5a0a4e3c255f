using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>A stream's lag has the events that wait in the shuffle.</summary>
public sealed class ShuffleLagTests
{
    [Fact]
    public async Task Lag_OfEventsThatOnlyTheInputHasRead_EndsWhenTheShuffleHasThem()
    {
        using var bed = new StreamBed();
        await using var host = bed.Host();
        await host.PutAsync("s", StreamBed.Spec("select id % 3 as k, count(*) from trades group by k"));
        for (var id = 0; id < 7; id++) bed.Trade(0, id, "a", 1, id);

        await host.DeliverAsync(0, 0, 7);
        Assert.Equal(7, (await host.Streams.StateAsync("s", default))!.Lag);

        await host.Runtime.CatchUpAsync("s", default);
        Assert.Equal(0, (await host.Streams.StateAsync("s", default))!.Lag);
    }

    [Fact]
    public void Marks_OfAMonthOfCommits_AreFew_AndTellEveryLagWithinAFactorOfThree()
    {
        var state = new PartitionState();
        for (var commit = 1; commit <= 300_000; commit++)
        {
            var counters = state.Counters with { Events = state.Counters.Events + 10 + (commit / 1_000 % 3 * 10) };
            state = state with { Commit = commit, Counters = counters, CommitMarks = CommitMark.Next(state) };
        }

        Assert.InRange(state.CommitMarks!.Count, 10, 50);
        foreach (var behind in (int[])[0, 1, 2, 50, 7_777, 299_999])
            Assert.InRange(CommitMark.EventsAfter(state, state.Commit - behind), 10L * behind, 30L * behind);
    }
}
