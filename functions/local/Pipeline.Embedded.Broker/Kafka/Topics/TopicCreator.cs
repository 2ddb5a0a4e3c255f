using System.Globalization;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs.Kafka.Topics;

/// <summary>Creates hubs for Kafka's admin clients.</summary>
internal sealed class TopicCreator(HubStore store)
{
    // Stands for a retention without a limit.
    private static readonly TimeSpan s_forever = TimeSpan.FromDays(36_500);

    /// <summary>Creates a topic, or only checks that it could.</summary>
    public CreateTopics.Result Create(CreateTopics.Topic topic, bool validateOnly)
    {
        var error = ErrorCode.InvalidTopic;
        try
        {
            store.Validate(new HubDeclaration(topic.Name));
            error = ErrorCode.InvalidPartitions;
            var count = topic.Assignments > 0 ? topic.Assignments : topic.Partitions;
            var hub = count == -1 ? new HubDeclaration(topic.Name) { KeepsPartitions = true } : new HubDeclaration(topic.Name, count);
            store.Validate(hub);
            error = ErrorCode.InvalidConfig;
            hub = hub with { Log = topic.Configs.Aggregate(hub.Log, Configure) };
            error = ErrorCode.KafkaStorageError;
            return (validateOnly ? !store.Hubs.ContainsKey(hub.Name) : store.Create(hub))
                ? new CreateTopics.Result(topic.Name, ErrorCode.None)
                : new CreateTopics.Result(topic.Name, ErrorCode.TopicAlreadyExists, $"Topic '{topic.Name}' already exists.");
        }
        catch (BrokerException e)
        {
            return new CreateTopics.Result(topic.Name, error, e.Message);
        }
    }

    // Settings that only tune a broker are ignored. One that promises to retain each key's last value cannot be.
    private static LogOptions Configure(LogOptions log, (string Name, string? Value) config) => config switch
    {
        ("retention.ms", { } value) => log with
        {
            RetentionTime = TimeSpan.FromMilliseconds(Math.Max(Limit(config.Name, value, (long)s_forever.TotalMilliseconds), 1_000)),
        },
        ("retention.bytes", { } value) => log with { RetentionBytes = Limit(config.Name, value, long.MaxValue) },
        ("cleanup.policy", not (null or "delete")) =>
            throw new BrokerException("Topics are not compacted. Remove cleanup.policy; retention.ms=-1 retains all records."),
        _ => log,
    };

    private static long Limit(string name, string value, long max) =>
        long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var limit) && limit is -1 or > 0
            ? limit == -1 ? max : Math.Min(limit, max)
            : throw new BrokerException($"{name} must be a positive integer, or -1 for no limit.");
}
