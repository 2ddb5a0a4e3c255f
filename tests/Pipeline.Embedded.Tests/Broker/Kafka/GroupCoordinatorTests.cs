using Microsoft.Extensions.Time.Testing;
using Pipeline.Embedded.EventHubs.Kafka.Groups;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;

namespace Pipeline.Tests.EventHubs.Kafka;

/// <summary>Members of a group share its partitions, and go on when one comes, goes or falls silent.</summary>
public sealed class GroupCoordinatorTests : IDisposable
{
    private const string Group = "team";
    private const int Session = 10_000;
    private const int RebalanceTimeout = 60_000;

    private readonly FakeTimeProvider _time = new();
    private readonly GroupCoordinator _groups;

    public GroupCoordinatorTests() => _groups = new GroupCoordinator(_time);

    public void Dispose() => _groups.Dispose();

    [Fact]
    public async Task Join_OfASecond_BeginsAGenerationWithBoth()
    {
        var first = await JoinAsync();
        await SyncAsync(first, (first.MemberId, 1));
        var second = JoinAsync();

        Assert.False(second.IsCompleted);
        Assert.Equal(ErrorCode.RebalanceInProgress, Heartbeat(first));
        Assert.Equal(ErrorCode.None, Commit(first));
        first = await JoinAsync(first.MemberId);
        var other = await second;

        Assert.Equal((2, 2), (first.Generation, other.Generation));
        Assert.Equal((first.MemberId, first.MemberId), (first.Leader, other.Leader));
        Assert.Equal([first.MemberId, other.MemberId], first.Members!.Select(member => member.MemberId));
        Assert.Null(other.Members);
        var waiting = SyncAsync(other);
        Assert.False(waiting.IsCompleted);
        Assert.Equal(ErrorCode.RebalanceInProgress, Commit(first));
        Assert.Equal([1], (await SyncAsync(first, (first.MemberId, 1), (other.MemberId, 2))).Share);
        Assert.Equal([2], (await waiting).Share);
        Assert.Equal(ErrorCode.None, Heartbeat(other));
    }

    [Fact]
    public async Task Member_WithoutASignOfLife_IsOutAfterItsSession()
    {
        var (first, silent) = await TwoAsync();
        _time.Advance(TimeSpan.FromMilliseconds(Session - 1));
        Assert.Equal(ErrorCode.None, Heartbeat(first));

        _time.Advance(TimeSpan.FromMilliseconds(1));

        Assert.Equal(ErrorCode.RebalanceInProgress, Heartbeat(first));
        Assert.Equal(ErrorCode.UnknownMemberId, Heartbeat(silent));
        Assert.Equal([first.MemberId], (await JoinAsync(first.MemberId)).Members!.Select(member => member.MemberId));
    }

    [Fact]
    public async Task Member_ThatDoesNotJoinAnew_IsOutAfterItsTime()
    {
        var (first, late) = await TwoAsync();
        var third = JoinAsync();
        var again = JoinAsync(first.MemberId);

        for (var waited = 0; waited < RebalanceTimeout; waited += Session / 2)
        {
            Assert.False(again.IsCompleted);
            Assert.Equal(ErrorCode.RebalanceInProgress, Heartbeat(late));
            _time.Advance(TimeSpan.FromMilliseconds(Session / 2));
        }

        Assert.Equal(2, (await again).Members!.Count);
        Assert.Equal(ErrorCode.None, (await third).Error);
        Assert.Equal(ErrorCode.UnknownMemberId, Heartbeat(late));
    }

    [Fact]
    public async Task Client_ThatLeavesWhileItWaits_KeepsNobodyWaiting()
    {
        var first = await JoinAsync();
        using var gone = new CancellationTokenSource();
        var second = JoinAsync(gone: gone.Token);

        await gone.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
        Assert.Single((await JoinAsync(first.MemberId)).Members!);
    }

    [Fact]
    public async Task Leave_OfTheLeader_WakesWhoWaitsForIt()
    {
        var first = await JoinAsync();
        var second = JoinAsync();
        first = await JoinAsync(first.MemberId);
        var waiting = SyncAsync(await second);

        Assert.Equal(ErrorCode.None, _groups.Leave(Group, first.MemberId));

        Assert.Equal(ErrorCode.RebalanceInProgress, (await waiting).Error);
        var alone = await JoinAsync((await second).MemberId);
        Assert.Equal(alone.MemberId, alone.Leader);
    }

    [Fact]
    public async Task Request_OfAnEarlierGenerationOrAStranger_IsRefused()
    {
        var member = await JoinAsync();
        var earlier = member with { Generation = 0 };
        var stranger = member with { MemberId = "stranger" };

        Assert.Equal((ErrorCode.IllegalGeneration, ErrorCode.UnknownMemberId), (Heartbeat(earlier), Heartbeat(stranger)));
        Assert.Equal((ErrorCode.IllegalGeneration, ErrorCode.UnknownMemberId), (Commit(earlier), Commit(stranger)));
        Assert.Equal((ErrorCode.IllegalGeneration, ErrorCode.UnknownMemberId), ((await SyncAsync(earlier)).Error, (await SyncAsync(stranger)).Error));
        Assert.Equal(ErrorCode.UnknownMemberId, (await JoinAsync("stranger")).Error);
        Assert.Equal(ErrorCode.UnknownMemberId, _groups.Leave(Group, "stranger"));
    }

    [Fact]
    public async Task Commit_WithoutBeingAMember_IsTakenWhileThereAreNone()
    {
        var outsider = new GroupMembership(Group, -1, "");
        Assert.Equal(ErrorCode.None, _groups.CheckCommit(outsider));

        var member = await JoinAsync();
        Assert.Equal(ErrorCode.UnknownMemberId, _groups.CheckCommit(outsider));

        _groups.Leave(Group, member.MemberId);
        Assert.Equal(ErrorCode.None, _groups.CheckCommit(outsider));
    }

    [Fact]
    public async Task Join_WithNothingInCommonOrOutOfBounds_IsRefused()
    {
        await JoinAsync();

        Assert.Equal(ErrorCode.InconsistentGroupProtocol, (await JoinAsync(protocol: "other")).Error);
        Assert.Equal(ErrorCode.InvalidSessionTimeout, (await JoinAsync(session: 5)).Error);
        Assert.Equal(ErrorCode.InvalidGroupId, (await JoinAsync(group: "")).Error);
    }

    [Fact]
    public async Task Describe_GroupWithAndWithoutMembers_TellsWhoIsIn()
    {
        Assert.Equal("Dead", _groups.Describe(Group).State);
        var member = await JoinAsync();
        await SyncAsync(member, (member.MemberId, 1));

        var group = _groups.Describe(Group);

        Assert.Equal(("Stable", "consumer", "range"), (group.State, group.ProtocolType, group.Protocol));
        var described = Assert.Single(group.Members);
        Assert.Equal((member.MemberId, "client"), (described.MemberId, described.ClientId));
        Assert.Equal([1], described.Share);

        _time.Advance(TimeSpan.FromMilliseconds(Session));
        Assert.Equal("Dead", _groups.Describe(Group).State);
    }

    private async Task<(JoinGroup.Result First, JoinGroup.Result Second)> TwoAsync()
    {
        var first = await JoinAsync();
        var second = JoinAsync();
        first = await JoinAsync(first.MemberId);
        await SyncAsync(first);
        return (first, await second);
    }

    private Task<JoinGroup.Result> JoinAsync(
        string memberId = "", string protocol = "range", int session = Session, string group = Group, CancellationToken gone = default) =>
        _groups.JoinAsync(new JoinGroup.Request(group, session, RebalanceTimeout, memberId, "consumer", [new JoinGroup.GroupProtocol(protocol, [])]), "client", gone);

    private Task<SyncGroup.Result> SyncAsync(JoinGroup.Result member, params (string Id, byte Share)[] shares) => _groups.SyncAsync(
        new SyncGroup.Request(Group, member.Generation, member.MemberId, [.. shares.Select(share => new SyncGroup.Assignment(share.Id, [share.Share]))]), default);

    private ErrorCode Heartbeat(JoinGroup.Result member) => _groups.Heartbeat(new GroupMembership(Group, member.Generation, member.MemberId));

    private ErrorCode Commit(JoinGroup.Result member) => _groups.CheckCommit(new GroupMembership(Group, member.Generation, member.MemberId));
}
