namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Gives every member its share of the partitions, as the leader has decided.</summary>
internal static class SyncGroup
{
    /// <param name="GroupId">The group.</param>
    /// <param name="Generation">The generation that the member has joined.</param>
    /// <param name="MemberId">The member.</param>
    /// <param name="Assignments">The leader's decision; empty from others.</param>
    public sealed record Request(string GroupId, int Generation, string MemberId, List<Assignment> Assignments);

    /// <param name="MemberId">The member.</param>
    /// <param name="Share">Its partitions, in a form that only clients read.</param>
    public readonly record struct Assignment(string MemberId, byte[] Share);

    /// <param name="Error">Why there is no share.</param>
    /// <param name="Share">The member's partitions.</param>
    public readonly record struct Result(ErrorCode Error, byte[] Share);

    public static Request Read(MessageReader from) => new(
        from.String(), from.Int32(), from.String(), from.Array(static from => new Assignment(from.String(), from.Bytes().ToArray())));

    public static void Write(MessageWriter to, Result result)
    {
        to.Error(result.Error);
        to.Bytes(result.Share);
    }
}
