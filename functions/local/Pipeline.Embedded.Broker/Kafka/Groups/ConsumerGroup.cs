using Pipeline.Embedded.EventHubs.Kafka.Protocol;

namespace Pipeline.Embedded.EventHubs.Kafka.Groups;

/// <summary>
/// The members of one consumer group. Whenever one comes or goes, all join anew; then the leader, one of them, shares out the
/// partitions. Each such round is a generation, and who speaks for an earlier one is refused.
/// </summary>
/// <param name="gate">Is held by whoever calls, and by the group's timers.</param>
/// <param name="time">The clock of its timers.</param>
/// <param name="emptied">Is called when the last member has gone.</param>
internal sealed class ConsumerGroup(Lock gate, TimeProvider time, Action emptied) : IDisposable
{
    private readonly Dictionary<string, GroupMember> _members = new(StringComparer.Ordinal);
    private GroupState _state = GroupState.Stable;
    private string _leader = "";
    private int _generation;
    private ITimer? _patience;

    /// <summary>Whether it has no members.</summary>
    public bool IsEmpty => _members.Count == 0;

    /// <summary>Takes a member in, or in again; ends when all others have joined too.</summary>
    /// <param name="request">What the member says.</param>
    /// <param name="clientId">What it calls itself.</param>
    /// <param name="newId">What to call it if it is new.</param>
    public Task<JoinGroup.Result> JoinAsync(JoinGroup.Request request, string clientId, string newId)
    {
        var others = _members.Values.Where(member => member.Id != request.MemberId).ToList();
        if (CommonProtocol(request, others) is null || others.Exists(other => other.Request.ProtocolType != request.ProtocolType))
            return Task.FromResult(new JoinGroup.Result(ErrorCode.InconsistentGroupProtocol, request.MemberId));
        if (request.MemberId.Length > 0 && !_members.ContainsKey(request.MemberId))
            return Task.FromResult(new JoinGroup.Result(ErrorCode.UnknownMemberId, request.MemberId));

        var member = request.MemberId.Length > 0 ? _members[request.MemberId] : Add(newId, clientId, request);
        member.Request = request;
        // A client that asks again has given up its first request.
        member.Joining?.TrySetResult(new JoinGroup.Result(ErrorCode.RebalanceInProgress, member.Id));
        var joining = member.Joining = new TaskCompletionSource<JoinGroup.Result>(TaskCreationOptions.RunContinuationsAsynchronously);
        Rebalance();
        return joining.Task;
    }

    /// <summary>Gives a member its share; ends when the leader has decided.</summary>
    public Task<SyncGroup.Result> SyncAsync(SyncGroup.Request request)
    {
        var error = Check(new GroupMembership(request.GroupId, request.Generation, request.MemberId));
        if (error == ErrorCode.None && _state == GroupState.PreparingRebalance) error = ErrorCode.RebalanceInProgress;
        if (error != ErrorCode.None) return Task.FromResult(new SyncGroup.Result(error, []));

        var member = _members[request.MemberId];
        if (_state == GroupState.CompletingRebalance && member.Id == _leader)
        {
            foreach (var (id, share) in request.Assignments)
            {
                if (_members.TryGetValue(id, out var receiver)) receiver.Share = share;
            }

            _state = GroupState.Stable;
            foreach (var waiting in _members.Values) EndSync(waiting, ErrorCode.None);
        }

        if (_state == GroupState.Stable) return Task.FromResult(new SyncGroup.Result(ErrorCode.None, member.Share));
        member.Syncing ??= new TaskCompletionSource<SyncGroup.Result>(TaskCreationOptions.RunContinuationsAsynchronously);
        return member.Syncing.Task;
    }

    /// <summary>Takes a sign of life, and tells the member when it must join anew.</summary>
    public ErrorCode Heartbeat(in GroupMembership from)
    {
        if (Check(from) is not ErrorCode.None and var error) return error;
        See(_members[from.MemberId]);
        return _state == GroupState.PreparingRebalance ? ErrorCode.RebalanceInProgress : ErrorCode.None;
    }

    /// <summary>Whether a member may say how far the group has read. It may as long as it has its partitions, also while others join.</summary>
    public ErrorCode CheckCommit(in GroupMembership from)
    {
        var error = Check(from);
        return error == ErrorCode.None && _state == GroupState.CompletingRebalance ? ErrorCode.RebalanceInProgress : error;
    }

    /// <summary>Lets a member go.</summary>
    public ErrorCode Leave(string memberId)
    {
        if (!_members.Remove(memberId, out var member)) return ErrorCode.UnknownMemberId;
        member.Joining?.TrySetResult(new JoinGroup.Result(ErrorCode.UnknownMemberId, memberId));
        member.Syncing?.TrySetResult(new SyncGroup.Result(ErrorCode.UnknownMemberId, []));
        member.Dispose();
        Rebalance();
        return ErrorCode.None;
    }

    /// <summary>Tells who its members are.</summary>
    public DescribeGroups.Group Describe(string groupId)
    {
        var leader = _members.GetValueOrDefault(_leader, _members.Values.First());
        var protocol = CommonProtocol(leader.Request, _members.Values) ?? "";
        return new DescribeGroups.Group(groupId, $"{_state}", leader.Request.ProtocolType, protocol, [.. _members.Values.Select(member =>
            new DescribeGroups.Member(member.Id, member.ClientId, member.MetadataOf(protocol) ?? [], member.Share))]);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _patience?.Dispose();
        foreach (var member in _members.Values) member.Dispose();
    }

    private static string? CommonProtocol(JoinGroup.Request first, IReadOnlyCollection<GroupMember> others) =>
        first.Protocols.Find(protocol => others.All(other => other.MetadataOf(protocol.Name) is not null)).Name;

    private ErrorCode Check(in GroupMembership from)
    {
        if (!_members.ContainsKey(from.MemberId)) return ErrorCode.UnknownMemberId;
        return from.Generation == _generation ? ErrorCode.None : ErrorCode.IllegalGeneration;
    }

    private GroupMember Add(string id, string clientId, JoinGroup.Request request)
    {
        var session = time.CreateTimer(_ => DropSilent(id), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        return _members[id] = new GroupMember(id, clientId) { Request = request, Session = session };
    }

    // Everybody must join, and does so once told in answer to a heartbeat or to what it waits for.
    private void Rebalance()
    {
        if (_members.Count == 0)
        {
            _patience?.Dispose();
            emptied();
            return;
        }

        if (_state != GroupState.PreparingRebalance)
        {
            _state = GroupState.PreparingRebalance;
            foreach (var member in _members.Values) EndSync(member, ErrorCode.RebalanceInProgress);
            var patience = _members.Values.Max(member => member.Request.RebalanceTimeout);
            var generation = _generation;
            _patience = time.CreateTimer(_ => DropLate(generation), null, TimeSpan.FromMilliseconds(Math.Max(0, patience)), Timeout.InfiniteTimeSpan);
        }

        if (_members.Values.All(member => member.Joining is not null)) Begin();
    }

    private void Begin()
    {
        _patience?.Dispose();
        _generation++;
        _state = GroupState.CompletingRebalance;
        if (!_members.ContainsKey(_leader)) _leader = _members.Values.First().Id;
        var protocol = CommonProtocol(_members[_leader].Request, _members.Values)!;
        var all = _members.Values.Select(member => new JoinGroup.Member(member.Id, member.MetadataOf(protocol)!)).ToList();
        foreach (var member in _members.Values)
        {
            member.Share = [];
            member.Joining!.TrySetResult(new JoinGroup.Result(ErrorCode.None, member.Id, _generation, protocol, _leader, member.Id == _leader ? all : null));
            member.Joining = null;
            See(member);
        }
    }

    private static void EndSync(GroupMember member, ErrorCode error)
    {
        if (member.Syncing is not { } syncing) return;
        syncing.TrySetResult(new SyncGroup.Result(error, error == ErrorCode.None ? member.Share : []));
        member.Syncing = null;
        See(member);
    }

    private static void See(GroupMember member) =>
        member.Session.Change(TimeSpan.FromMilliseconds(member.Request.SessionTimeout), Timeout.InfiniteTimeSpan);

    private void DropSilent(string id)
    {
        lock (gate)
        {
            // Who waits for the group cannot give a sign of life.
            if (_members.TryGetValue(id, out var member) && member is { Joining: null, Syncing: null }) Leave(id);
        }
    }

    private void DropLate(int generation)
    {
        lock (gate)
        {
            if (_state != GroupState.PreparingRebalance || _generation != generation) return;
            foreach (var late in _members.Values.Where(member => member.Joining is null).ToList())
            {
                _members.Remove(late.Id);
                late.Dispose();
            }

            Rebalance();
        }
    }
}
