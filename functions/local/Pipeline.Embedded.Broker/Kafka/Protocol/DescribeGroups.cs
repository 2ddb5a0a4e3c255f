namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Tells who is in some consumer groups. kafkajs asks before it sets a group's offsets.</summary>
internal static class DescribeGroups
{
    /// <param name="GroupId">The group.</param>
    /// <param name="State">Where it is between two distributions of its partitions; <c>Dead</c> for one without members.</param>
    /// <param name="ProtocolType">What kind of group it is.</param>
    /// <param name="Protocol">The way of sharing partitions that all know.</param>
    /// <param name="Members">Its members.</param>
    public sealed record Group(string GroupId, string State, string ProtocolType, string Protocol, IReadOnlyList<Member> Members);

    /// <param name="MemberId">What the group calls it.</param>
    /// <param name="ClientId">What it calls itself.</param>
    /// <param name="Metadata">What it tells the leader.</param>
    /// <param name="Share">Its partitions.</param>
    public readonly record struct Member(string MemberId, string ClientId, byte[] Metadata, byte[] Share);

    /// <summary>The groups that are asked for.</summary>
    public static List<string> Read(MessageReader from) => from.Array(static from => from.String());

    public static void Write(MessageWriter to, IReadOnlyCollection<Group> groups) => to.Array(groups, static (to, group) =>
    {
        to.Error(ErrorCode.None);
        to.String(group.GroupId);
        to.String(group.State);
        to.String(group.ProtocolType);
        to.String(group.Protocol);
        to.Array(group.Members, static (to, member) =>
        {
            to.String(member.MemberId);
            to.String(member.ClientId);
            to.String("localhost");
            to.Bytes(member.Metadata);
            to.Bytes(member.Share);
        });
    });
}
