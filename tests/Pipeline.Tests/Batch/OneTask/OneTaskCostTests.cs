using Pipeline.Batch;

namespace Pipeline.Tests.Batch.OneTask;

public sealed class OneTaskCostTests
{
    private const long Megabyte = 1 << 20;

    [Theory]
    [InlineData(64, 60, true)]
    [InlineData(64, 70, false)]
    [InlineData(2, 120, true)]
    [InlineData(2, 140, false)]
    [InlineData(1, 1_000, true)]
    [InlineData(1, 1_100, false)]
    public void BeatsEveryPlan_WithFewerSlots_HoldsForMoreDataUpToTheMemoryOfATask(int slots, long megabytes, bool isFaster) =>
        Assert.Equal(isFaster, CostOf(slots).BeatsEveryPlan(megabytes * Megabyte));

    [Fact]
    public void BeatsEveryPlan_OnASmallInstance_LeavesRoomInItsMemoryAndOnItsDisk()
    {
        var options = CostOf(slots: 1).Options;

        Assert.False(new OneTaskCost(options with { InstanceBytes = 384 * Megabyte }).BeatsEveryPlan(400 * Megabyte));
        Assert.False(new OneTaskCost(options with { DiskBytes = 800 * Megabyte }).BeatsEveryPlan(250 * Megabyte));
        Assert.True(new OneTaskCost(options with { DiskBytes = 800 * Megabyte }).BeatsEveryPlan(150 * Megabyte));
    }

    private static OneTaskCost CostOf(int slots) => new(BatchOptions.Default with { ParallelTasks = slots });
}
