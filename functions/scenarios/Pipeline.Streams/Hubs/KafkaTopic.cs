using System.Text.RegularExpressions;

namespace Pipeline.Streams;

/// <summary>A topic of an external Kafka cluster. To the runtime it is a hub named <c>kafka/CONNECTION/TOPIC</c>.</summary>
/// <param name="Connection">The name of the cluster in the app's settings.</param>
/// <param name="Name">The topic.</param>
internal sealed partial record KafkaTopic(string Connection, string Name)
{
    /// <summary>The topic's name as a hub; no event hub can have it.</summary>
    public string Hub => $"kafka/{Connection}/{Name}";

    /// <summary>The topic that a hub's name stands for; null for an event hub.</summary>
    public static KafkaTopic? Of(string hub) => hub.Split('/') is ["kafka", var connection, var name] ? new(connection, name) : null;

    /// <summary>The name by which a query may refer to a source.</summary>
    public static string TableOf(string hub) => Of(hub)?.Name ?? hub;

    /// <summary>A source, for messages.</summary>
    public static string Describe(string hub) => Of(hub)?.ToString() ?? $"event hub '{hub}'";

    /// <summary>Reads the fields <c>kafka</c> and <c>topic</c> of a source or sink; null where they are absent or faulty.</summary>
    public static KafkaTopic? Read(SpecReader reader, SpecField<string?> connectionField, SpecField<string?> topicField)
    {
        var (connection, topic) = (reader.Read(connectionField), reader.Read(topicField));
        if (connection is null && topic is not null && !reader.Has("kafka"))
            reader.Fault("kafka", "A topic needs 'kafka': the name of a connection in the app's settings.");
        else if (connection is not null && !reader.Has("topic") && !topicField.Required)
            reader.Fault("topic", "Specify the Kafka topic.");
        else if (connection is not null && !IsConnectionName(connection))
            reader.Fault("kafka", "Must be the name of a connection in the app's settings (PipelineKafka__NAME__…), not an address.");
        else if (topic is not null && (topic is "." or ".." || !TopicName().IsMatch(topic)))
            reader.Fault("topic", "A topic name has up to 249 letters, digits, '.', '-' and '_'.");
        else if (connection is not null && topic is not null)
            return new KafkaTopic(connection, topic);
        return null;
    }

    /// <summary>Whether a text can name a connection in the settings.</summary>
    public static bool IsConnectionName(string name) => name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    /// <inheritdoc/>
    public override string ToString() => $"Kafka topic '{Name}' of connection '{Connection}'";

    [GeneratedRegex(@"\A[A-Za-z0-9._-]{1,249}\z")]
    private static partial Regex TopicName();
}
