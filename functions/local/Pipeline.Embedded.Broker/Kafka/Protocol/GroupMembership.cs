namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Who speaks for a consumer group: in a heartbeat, and with a commit.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="Generation">The generation that the member has joined; negative from a client that reads without being a member.</param>
/// <param name="MemberId">The member.</param>
internal readonly record struct GroupMembership(string GroupId, int Generation, string MemberId)
{
    public static GroupMembership Read(MessageReader from) => new(from.String(), from.Int32(), from.String());
}
