using Pipeline.Embedded.EventHubs.Kafka.Protocol;

namespace Pipeline.Embedded.EventHubs.Kafka.Groups;

/// <summary>Looks after all consumer groups. They are made when a consumer first joins them, and forgotten with their last member.</summary>
/// <param name="time">The clock of their timeouts.</param>
internal sealed class GroupCoordinator(TimeProvider time) : IDisposable
{
    private const int LongestGroupId = 256;

    // The bounds of Event Hubs, in milliseconds.
    private const int ShortestSession = 6_000;
    private const int LongestSession = 300_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, ConsumerGroup> _groups = new(StringComparer.Ordinal);

    /// <summary>Has a consumer join its group; ends when the group has a new generation.</summary>
    /// <param name="request">What the consumer says.</param>
    /// <param name="clientId">What the client calls itself.</param>
    /// <param name="gone">Is cancelled when the client leaves: then the group goes on without it.</param>
    public async Task<JoinGroup.Result> JoinAsync(JoinGroup.Request request, string? clientId, CancellationToken gone)
    {
        if (request.GroupId.Length is 0 or > LongestGroupId) return new JoinGroup.Result(ErrorCode.InvalidGroupId, request.MemberId);
        if (request.SessionTimeout is < ShortestSession or > LongestSession) return new JoinGroup.Result(ErrorCode.InvalidSessionTimeout, request.MemberId);
        var newId = $"{clientId}-{Guid.NewGuid()}";
        Task<JoinGroup.Result> joining;
        lock (_gate)
        {
            var group = _groups.GetValueOrDefault(request.GroupId) ?? new ConsumerGroup(_gate, time, () => _groups.Remove(request.GroupId));
            joining = group.JoinAsync(request, clientId ?? "", newId);
            if (!group.IsEmpty) _groups[request.GroupId] = group;
        }

        return await WaitAsync(joining, request.GroupId, request.MemberId.Length > 0 ? request.MemberId : newId, gone);
    }

    /// <summary>Gives a member its share of the partitions; ends when the leader has shared them out.</summary>
    public async Task<SyncGroup.Result> SyncAsync(SyncGroup.Request request, CancellationToken gone)
    {
        Task<SyncGroup.Result> syncing;
        lock (_gate)
        {
            if (!_groups.TryGetValue(request.GroupId, out var group)) return new SyncGroup.Result(ErrorCode.UnknownMemberId, []);
            syncing = group.SyncAsync(request);
        }

        return await WaitAsync(syncing, request.GroupId, request.MemberId, gone);
    }

    /// <summary>Takes a member's sign of life.</summary>
    public ErrorCode Heartbeat(in GroupMembership from)
    {
        lock (_gate)
        {
            return _groups.TryGetValue(from.GroupId, out var group) ? group.Heartbeat(from) : ErrorCode.UnknownMemberId;
        }
    }

    /// <summary>Lets a member go.</summary>
    public ErrorCode Leave(string groupId, string memberId)
    {
        lock (_gate)
        {
            return _groups.TryGetValue(groupId, out var group) ? group.Leave(memberId) : ErrorCode.UnknownMemberId;
        }
    }

    /// <summary>Tells who is in a group.</summary>
    public DescribeGroups.Group Describe(string groupId)
    {
        lock (_gate)
        {
            return _groups.TryGetValue(groupId, out var group) ? group.Describe(groupId) : new DescribeGroups.Group(groupId, "Dead", "", "", []);
        }
    }

    /// <summary>Whether a client may say how far a group has read: a member, or anyone while there are none.</summary>
    public ErrorCode CheckCommit(in GroupMembership from)
    {
        if (from.GroupId.Length is 0 or > LongestGroupId) return ErrorCode.InvalidGroupId;
        lock (_gate)
        {
            if (_groups.TryGetValue(from.GroupId, out var group)) return group.CheckCommit(from);
            return from.Generation < 0 ? ErrorCode.None : ErrorCode.UnknownMemberId;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var group in _groups.Values) group.Dispose();
        }
    }

    private async Task<T> WaitAsync<T>(Task<T> answer, string groupId, string memberId, CancellationToken gone)
    {
        try
        {
            return await answer.WaitAsync(gone);
        }
        catch (OperationCanceledException)
        {
            Leave(groupId, memberId);
            throw;
        }
    }
}
