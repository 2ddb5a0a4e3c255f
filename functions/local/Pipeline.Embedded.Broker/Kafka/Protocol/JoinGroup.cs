namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Makes a consumer a member of its group, or has it take part in the next generation.</summary>
internal static class JoinGroup
{
    /// <param name="GroupId">The group.</param>
    /// <param name="SessionTimeout">After how many milliseconds without a sign of life the member is out.</param>
    /// <param name="RebalanceTimeout">How many milliseconds the others wait for the member to join anew.</param>
    /// <param name="MemberId">What an earlier answer called the member; empty for a new one.</param>
    /// <param name="ProtocolType">What kind of group it is, such as <c>consumer</c>.</param>
    /// <param name="Protocols">The ways of sharing partitions that the member knows, the dearest first.</param>
    public sealed record Request(
        string GroupId, int SessionTimeout, int RebalanceTimeout, string MemberId, string ProtocolType, List<GroupProtocol> Protocols);

    /// <param name="Name">Its name, such as <c>range</c>.</param>
    /// <param name="Metadata">What the member tells the leader, such as its topics.</param>
    public readonly record struct GroupProtocol(string Name, byte[] Metadata);

    /// <param name="MemberId">The member.</param>
    /// <param name="Metadata">What it tells the leader.</param>
    public readonly record struct Member(string MemberId, byte[] Metadata);

    /// <param name="Error">Why the member is not in.</param>
    /// <param name="MemberId">What the member is called from now on.</param>
    /// <param name="Generation">Counts the group's distributions of partitions.</param>
    /// <param name="Protocol">The way of sharing that all know.</param>
    /// <param name="Leader">The member that shares out the partitions.</param>
    /// <param name="Members">All members, for the leader only.</param>
    public sealed record Result(
        ErrorCode Error, string MemberId, int Generation = -1, string Protocol = "", string Leader = "", IReadOnlyList<Member>? Members = null);

    public static Request Read(MessageReader from) => new(
        from.String(), from.Int32(), from.Int32(), from.String(), from.String(),
        from.Array(static from => new GroupProtocol(from.String(), from.Bytes().ToArray())));

    public static void Write(MessageWriter to, Result result)
    {
        to.Int32(0); // No throttling.
        to.Error(result.Error);
        to.Int32(result.Generation);
        to.String(result.Protocol);
        to.String(result.Leader);
        to.String(result.MemberId);
        to.Array(result.Members ?? [], static (to, member) =>
        {
            to.String(member.MemberId);
            to.Bytes(member.Metadata);
        });
    }
}
