namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>Asks which broker looks after a consumer group or a transaction.</summary>
internal static class FindCoordinator
{
    private const sbyte Group = 0;

    /// <summary>Whether the coordinator of a group is sought, not that of a transaction.</summary>
    public static bool ReadIsForGroup(MessageReader from)
    {
        _ = from.String();
        return from.Int8() == Group;
    }

    public static void Write(MessageWriter to, string host, int port)
    {
        to.Int32(0); // No throttling.
        to.Error(ErrorCode.None);
        to.String(null);
        Metadata.WriteBroker(to, host, port);
    }

    public static void WriteError(MessageWriter to, ErrorCode error, string message)
    {
        to.Int32(0); // No throttling.
        to.Error(error);
        to.String(message);
        to.Int32(-1);
        to.String("");
        to.Int32(-1);
    }
}
