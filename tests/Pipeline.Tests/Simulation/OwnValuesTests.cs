using Pipeline.Simulation;
using Pipeline.Simulation.Output;
using Pipeline.Simulation.Ranks;
using Pipeline.Simulation.Running;

namespace Pipeline.Tests.Simulation;

/// <summary>Single values that differ from rank to rank: each rank gets its own back, or is told why it cannot.</summary>
public sealed class OwnValuesTests
{
    [Fact]
    public void Restore_AsManyRanks_GivesEachItsOwnValue()
    {
        var (undisturbed, checkpoint) = (Host(5, 0, 5), Checkpoint(steps: 3));
        Step(undisturbed, 7);

        // The ranks need not be on the hosts that they were on.
        var (first, second) = (Host(5, 0, 1), Host(5, 1, 4));
        foreach (var host in new[] { first, second })
        {
            host.Restore(checkpoint);
            Step(host, 4);
        }

        Assert.Equal([7, 14, 21, 28, 35], Own(undisturbed));
        Assert.Equal(Own(undisturbed), Own(first).Concat(Own(second)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(6)]
    public void Restore_OtherRanks_IsRefusedWithTheWayOut(int ranks)
    {
        var e = Assert.Throws<SimulationException>(() => Host(ranks, 0, ranks).Restore(Checkpoint(steps: 3)));

        Assert.Equal($"The 5 ranks that saved 'own' had different values, so it cannot be restored on {ranks} ranks.", e.Message);
        Assert.StartsWith("Set 'ranks' to 5.", e.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public void Restore_OtherRanksWhereAllHaveTheSame_TakeItOver()
    {
        var host = Host(3, 0, 3);

        host.Restore(Checkpoint(steps: 0));

        Assert.Equal([0, 0, 0], Own(host));
    }

    // What five ranks on two hosts save.
    private static Snapshot Checkpoint(int steps) => Snapshot.Join(new[] { Host(5, 0, 3), Host(5, 3, 2) }.Select(host =>
    {
        Step(host, steps);
        return SnapshotFormat.Read(SnapshotFormat.Write(host.Save()))!;
    }));

    private static RankGroup Host(int ranks, int first, int count) => new(() => new Counter(), ranks, first, count);

    private static void Step(RankGroup group, int times)
    {
        for (var i = 0; i < times; i++)
            group.Step();
    }

    private static IEnumerable<double> Own(RankGroup group) => group.Programs.Select(p => ((Counter)p).Own);

    private sealed class Counter : SimulationProgram
    {
        private double _own;

        public double Own => _own;

        public override void Initialise(ICommunicator communicator) => _own = 0;

        public override void Superstep(ICommunicator communicator) => _own += communicator.Rank + 1;

        public override void State(IArchive archive) => archive.Value("own", ref _own);
    }
}
