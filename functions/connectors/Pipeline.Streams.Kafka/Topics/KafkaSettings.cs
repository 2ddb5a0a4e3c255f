using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Streams.Kafka;

/// <summary>
/// How to connect to a Kafka cluster: the settings <c>PipelineKafka__NAME__PROPERTY</c> are librdkafka's properties. As not every
/// platform allows dots in settings, <c>sasl.username</c> may be written <c>saslUsername</c> or <c>SASL_USERNAME</c>.
/// </summary>
internal sealed partial class KafkaSettings
{
    /// <summary>The section of the settings.</summary>
    public const string Section = "PipelineKafka";

    private readonly Dictionary<string, string> _given;

    private KafkaSettings(string name, Dictionary<string, string> given) => (Name, _given) = (name, given);

    /// <summary>The connection's name.</summary>
    public string Name { get; }

    /// <summary>The properties of a consumer that is assigned its partitions and offsets, and commits nothing.</summary>
    public Dictionary<string, string> Consumer => With(
        defaults: new()
        {
            ["group.id"] = "pipeline",
            ["isolation.level"] = "read_committed",
            ["fetch.wait.max.ms"] = "100",
            ["fetch.queue.backoff.ms"] = "10",
            ["queued.max.messages.kbytes"] = "16384",
            ["reconnect.backoff.max.ms"] = "2000",
        },
        required: new()
        {
            ["enable.auto.commit"] = "false",
            ["enable.auto.offset.store"] = "false",
            ["enable.partition.eof"] = "true",
            ["auto.offset.reset"] = "error",
            ["dotnet.consumer.consume.result.fields"] = "headers,timestamp",
            ["allow.auto.create.topics"] = "false",
        });

    /// <summary>The properties of a producer. Keys go to the same partitions as those of Kafka's Java client.</summary>
    public Dictionary<string, string> Producer => With(
        defaults: new()
        {
            ["enable.idempotence"] = "true",
            ["partitioner"] = "murmur2_random",
            ["message.timeout.ms"] = "15000",
            ["reconnect.backoff.max.ms"] = "2000",
        },
        required: new() { ["acks"] = "all", ["allow.auto.create.topics"] = "false" });

    /// <summary>Reads a connection.</summary>
    /// <exception cref="EventHubException">There is none of that name.</exception>
    public static KafkaSettings Read(IConfiguration configuration, string name)
    {
        var given = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var setting in configuration.GetSection(Section).GetSection(name).GetChildren()
            .Where(one => !string.IsNullOrEmpty(one.Value)))
        {
            if (KeyVaultReference.Error(setting.Path, setting.Value) is { } error)
                throw new EventHubException(error);
            given[WordBoundary().Replace(setting.Key, ".").ToLowerInvariant()] = setting.Value!;
        }
        if (given.ContainsKey("bootstrap.servers"))
            return new KafkaSettings(name, given);
        var others = configuration.GetSection(Section).GetChildren().Select(one => one.Key)
            .Except([name], StringComparer.OrdinalIgnoreCase);
        throw new EventHubException(
            $"There is no Kafka connection '{name}'.{NearestName.Hint(name, others)} "
            + $"Set {Section}__{name}__bootstrapServers to define it.");
    }

    private Dictionary<string, string> With(Dictionary<string, string> defaults, Dictionary<string, string> required)
    {
        defaults["client.id"] = "pipeline";
        foreach (var (property, value) in _given.Concat(required))
            defaults[property] = value;
        return defaults;
    }

    [GeneratedRegex("_|(?<=[a-z])(?=[A-Z])")]
    private static partial Regex WordBoundary();
}
