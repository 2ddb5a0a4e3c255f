namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>
/// Which version of each request is served: one, the lowest that both librdkafka and kafkajs speak and that has what they need.
/// Produce is also served in earlier versions, to which clients that only send are often pinned.
/// </summary>
internal static class ApiVersions
{
    private static readonly Dictionary<ApiKey, short> s_served = new()
    {
        // From these two versions on, batches may be compressed by Zstandard.
        [ApiKey.Produce] = 7,
        [ApiKey.Fetch] = 10,
        [ApiKey.ListOffsets] = 2,
        [ApiKey.Metadata] = 4,
        [ApiKey.OffsetCommit] = 2,
        [ApiKey.OffsetFetch] = 2,
        [ApiKey.FindCoordinator] = 1,
        [ApiKey.JoinGroup] = 2,
        [ApiKey.Heartbeat] = 0,
        [ApiKey.LeaveGroup] = 0,
        [ApiKey.SyncGroup] = 0,
        [ApiKey.DescribeGroups] = 0,
        [ApiKey.SaslHandshake] = 1,
        [ApiKey.ApiVersions] = 0,
        // From this version on, a client may leave the partition count to the broker.
        [ApiKey.CreateTopics] = 4,
        [ApiKey.InitProducerId] = 0,
        [ApiKey.SaslAuthenticate] = 0,
    };

    /// <summary>Whether a request is served in a version.</summary>
    public static bool AreServed(ApiKey api, short version) =>
        s_served.TryGetValue(api, out var served) && version <= served && version >= (api == ApiKey.Produce ? Produce.MinVersion : served);

    /// <summary>Writes what is served. Clients that ask in a later version get this answer too, with the error, and ask again.</summary>
    public static void Write(MessageWriter to, ErrorCode error)
    {
        to.Error(error);
        to.Array(s_served, static (to, api) =>
        {
            to.Int16((short)api.Key);
            // Clients take the highest version. Older releases of librdkafka use SASL, groups and batches only if the first is listed.
            to.Int16(0);
            to.Int16(api.Value);
        });
    }
}
