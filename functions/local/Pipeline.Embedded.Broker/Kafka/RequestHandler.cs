using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Kafka.Topics;

namespace Pipeline.Embedded.EventHubs.Kafka;

/// <summary>Answers one client's requests.</summary>
/// <param name="services">What it works with.</param>
/// <param name="port">The port that the client has connected to.</param>
internal sealed class RequestHandler(KafkaServices services, int port) : IDisposable
{
    // As clients are told to write it: librdkafka goes on with a connection whose name it knows, and makes another one for any other.
    private const string Host = "localhost";
    private const string NoTransactions =
        "Transactions are not supported. Remove the transactional ID; the idempotent producer works without it.";

    private readonly TopicReader _reader = new(services.Hubs, services.Time, services.Logger);

    /// <summary>Whether the client has shown the key.</summary>
    public bool IsAuthenticated { get; private set; }

    /// <summary>Writes the answer to a request.</summary>
    /// <returns>False where the client wants none.</returns>
    /// <exception cref="FormatException">The request is not what it should be, or is not served.</exception>
    public async Task<bool> AnswerAsync(RequestHeader header, MessageReader from, MessageWriter to, CancellationToken gone)
    {
        if (!ApiVersions.AreServed(header.Api, header.Version))
        {
            if (header.Api != ApiKey.ApiVersions) throw new FormatException(
                $"The request {header.Api} is not supported in version {header.Version}.");
            ApiVersions.Write(to, ErrorCode.UnsupportedVersion);
            return true;
        }

        if (!IsAuthenticated && header.Api is not (ApiKey.ApiVersions or ApiKey.SaslHandshake or ApiKey.SaslAuthenticate))
            throw new FormatException("The client has not authenticated. Set its security protocol to SASL_PLAINTEXT and its mechanism to PLAIN.");

        switch (header.Api)
        {
            case ApiKey.ApiVersions:
                ApiVersions.Write(to, ErrorCode.None);
                break;
            case ApiKey.SaslHandshake:
                SaslAuthentication.AnswerHandshake(from, to);
                break;
            case ApiKey.SaslAuthenticate:
                var fault = services.Credentials.FindFault(from.Bytes().Span);
                IsAuthenticated = fault is null;
                SaslAuthentication.Write(to, fault);
                break;
            case ApiKey.Metadata:
                Metadata.Write(to, Host, port, Describe(Metadata.Read(from)));
                break;
            case ApiKey.Produce:
                var records = Produce.Read(from);
                Produce.Write(to, header.Version, await services.Writer.WriteAsync(records));
                return records.Acknowledgements != 0;
            case ApiKey.Fetch:
                await _reader.ReadAsync(Fetch.Read(from), to, gone);
                break;
            case ApiKey.ListOffsets:
                ListOffsets.Write(to, ListOffsets.Read(from).ConvertAll(
                    topic => topic.Select(query => OffsetFinder.Find(services.Hubs.FindPartition(topic.Topic, query.Partition), query))));
                break;
            case ApiKey.CreateTopics:
                var creation = CreateTopics.Read(from);
                CreateTopics.Write(to, creation.Topics.ConvertAll(topic => services.Creator.Create(topic, creation.ValidateOnly)));
                break;
            case ApiKey.InitProducerId:
                var isRefused = InitProducerId.ReadIsTransactional(from);
                InitProducerId.Write(to, isRefused ? ErrorCode.TransactionalIdAuthorizationFailed : ErrorCode.None, isRefused ? -1 : services.Writer.ProducerIds.Next());
                break;
            case ApiKey.FindCoordinator:
                if (FindCoordinator.ReadIsForGroup(from)) FindCoordinator.Write(to, Host, port);
                else FindCoordinator.WriteError(to, ErrorCode.TransactionalIdAuthorizationFailed, NoTransactions);
                break;
            case ApiKey.JoinGroup:
                JoinGroup.Write(to, await services.Groups.JoinAsync(JoinGroup.Read(from), header.ClientId, gone));
                break;
            case ApiKey.SyncGroup:
                SyncGroup.Write(to, await services.Groups.SyncAsync(SyncGroup.Read(from), gone));
                break;
            case ApiKey.Heartbeat:
                to.Error(services.Groups.Heartbeat(GroupMembership.Read(from)));
                break;
            case ApiKey.LeaveGroup:
                to.Error(services.Groups.Leave(from.String(), from.String()));
                break;
            case ApiKey.DescribeGroups:
                DescribeGroups.Write(to, DescribeGroups.Read(from).ConvertAll(services.Groups.Describe));
                break;
            case ApiKey.OffsetCommit:
                var member = GroupMembership.Read(from);
                var refusal = services.Groups.CheckCommit(member);
                OffsetCommit.Write(to, OffsetCommit.Read(from).ConvertAll(topic => refusal == ErrorCode.None
                    ? services.Offsets.Commit(member.GroupId, topic)
                    : topic.Select(commit => new OffsetCommit.Result(commit.Partition, refusal))));
                break;
            case ApiKey.OffsetFetch:
                var asked = OffsetFetch.Read(from);
                OffsetFetch.Write(to, asked.Topics?.ConvertAll(topic => services.Offsets.Find(asked.GroupId, topic)) ?? services.Offsets.Find(asked.GroupId));
                break;
        }

        return true;
    }

    /// <inheritdoc/>
    public void Dispose() => _reader.Dispose();

    private List<Metadata.Topic> Describe(List<string>? topics) =>
        (topics ?? [.. services.Hubs.Values.Select(hub => hub.Name)])
            .ConvertAll(topic => new Metadata.Topic(topic, services.Hubs.GetValueOrDefault(topic)?.Partitions.Count));
}
