using Pipeline.Jobs;

namespace Pipeline.Tests.Scheduling;

/// <summary>Jobs of all kinds on twelve slots without spares, as on Azure. A job's first letter is its owner.</summary>
public sealed class SlotUsageTests
{
    [Fact]
    public void ShortTasks_AreSharedByUser_ThenByPriority()
    {
        SlotClaim[] jobs = [Batch("a1", priority: 10), Batch("a2"), Batch("b", priority: -100)];

        Assert.Equal([4, 2, 6], jobs.Select(job => Math.Round(Beside([.. jobs.Except([job])]).AllotShort(job), 6)));
        Assert.Equal("tasks wait for other jobs; its share is 2 of 12 slots", Beside(jobs).Explain("a2"));
    }

    [Fact]
    public void ShortTasks_GetWhatOthersLeave()
    {
        Assert.Equal(12, Beside().AllotShort(Batch("a")), 6);
        Assert.Equal(10, Beside(Batch("b") with { Width = 2 }).AllotShort(Batch("a")), 6);
        Assert.Equal(3, Beside(Programs("b", 9)).AllotShort(Batch("a")), 6);
        Assert.Equal(1, Beside(Peers("b", 12)).AllotShort(Batch("a")), 6);
        Assert.Equal(6, Beside(Batch("a") with { Task = "chunk" }).AllotShort(Batch("a")), 6);
        Assert.Null(Beside(Batch("a")).Explain("a"));
    }

    [Fact]
    public void Programs_LeaveABatchJobItsShare_AndCountPeers()
    {
        Assert.Null(Beside([Batch("b"), .. Programs("a", 5)]).JudgeProgram(Program("a")));
        Assert.NotNull(Beside([Batch("b"), .. Programs("a", 6)]).JudgeProgram(Program("a")));
        Assert.Equal("waiting for a slot; long tasks use 11", Beside(Peers("b", 11)).JudgeProgram(Program("a")));
    }

    [Fact]
    public void Peers_OfSeveralJobs_LeaveASlot_AndOtherUsersTheirShare()
    {
        Assert.True(Beside().AdmitsPeers(Peers("a", 12)));
        Assert.True(Beside(Peers("a1", 6)).AdmitsPeers(Peers("a2", 5)));
        Assert.False(Beside(Peers("a1", 6)).AdmitsPeers(Peers("a2", 6)));
        Assert.False(Beside(Peers("a1", 6), Batch("b")).AdmitsPeers(Peers("a2", 1)));
        Assert.Equal("waiting for a slot; long tasks use 12", Beside(Peers("a", 12)).Explain("b"));
    }

    [Fact]
    public void LongJobs_ThatDoNotFitTogether_GoInTheOrderOfTheirWaits()
    {
        Assert.False(Beside(Earlier(Peers("b", 8))).AdmitsPeers(Peers("a", 8)));
        Assert.False(Beside(Earlier(Program("b"))).AdmitsPeers(Peers("a", 12)));
        Assert.NotNull(Beside(Earlier(Peers("b", 12))).JudgeProgram(Program("a")));
        Assert.True(Beside(Earlier(Peers("b", 8))).AdmitsPeers(Peers("a", 8) with { Since = 0 }));
        Assert.Null(Beside(Earlier(Peers("b", 12))).JudgeProgram(Program("a") with { Since = 0 }));
    }

    [Fact]
    public void Peers_BesidePrograms_StartIfTheyFit_OrIfMembersHaveSpares()
    {
        Assert.False(Beside(Programs("b", 9)).AdmitsPeers(Peers("a", 4)));
        Assert.True(Beside([Earlier(Peers("a", 4)), .. Programs("b", 9)]).AdmitsPeers(Peers("c", 2)));
        Assert.True(new SlotUsage(new SlotPool(12, Spares: 3), Programs("b", 12)).AdmitsPeers(Peers("a", 4)));
    }

    private static SlotUsage Beside(params SlotClaim[] others) => new(new SlotPool(12), others);

    private static SlotClaim Batch(string job, int priority = 0) => new(new JobShare(job, job[..1], priority), "t", TaskClass.Short, 64, 2);

    private static SlotClaim Peers(string job, int width) => Batch(job) with { Class = TaskClass.Peer, Width = width };

    private static SlotClaim Program(string job) => Batch(job) with { Class = TaskClass.Program, Width = 1 };

    private static SlotClaim[] Programs(string job, int count) =>
        [.. Enumerable.Range(0, count).Select(task => Program(job) with { Task = $"{task}" })];

    private static SlotClaim Earlier(SlotClaim claim) => claim with { Task = SlotClaim.Waiting, Since = 1 };
}
