namespace Pipeline.Streams;

/// <summary>The spec fields that say where events come from: a hub or a Kafka topic, and the registry of their schemas.</summary>
internal sealed class SourceFields(SpecTable table)
{
    private static readonly SpecTable s_registry = new();
    private static readonly SpecField<string?> s_connection = s_registry.Text(
        "connection", "The name of the registry in the app's settings (PipelineSchemaRegistry__NAME__url).", required: true,
        maxLength: 100);

    private static readonly SpecField<string?> s_subject = s_registry.Text(
        "subject", "The subject whose schema gives the columns. Default: the topic or hub, followed by -value.", maxLength: 500);

    private static readonly SpecField<int?> s_version = s_registry.Integer(
        "version", 1, int.MaxValue, "The version of the subject that events are read as. Default: the latest when the stream is applied.");

    private static readonly SpecField<string?> s_message = s_registry.Text(
        "message", "The Protobuf message that gives the columns. Default: the schema's first.", maxLength: 500);

    private readonly SpecField<string?> _hub = table.Text("hub", "The event hub to read; or set kafka and topic.", maxLength: 256);

    private readonly SpecField<string?> _kafka = table.Text(
        "kafka", "The name of a Kafka cluster in the app's settings (PipelineKafka__NAME__bootstrapServers).", maxLength: 100);

    private readonly SpecField<string?> _topic = table.Text("topic", "The Kafka topic to read.", maxLength: 249);

    private readonly SpecField<string?> _view = table.Text(
        "view", "The live view whose changelog is read in place of a hub. Set in the spec that a SQL statement lowers to.", maxLength: 256);

    private readonly SpecField<SpecReader?> _registry = table.Section(
        "registry", s_registry, "The schema registry of Avro, Protobuf or JSON Schema events.", shorthand: "connection");

    /// <summary>Reads the source.</summary>
    /// <param name="reader">The source's object.</param>
    /// <param name="hubs">The hubs that the app listens to; null where it can read any.</param>
    /// <returns>The hub or <see cref="KafkaTopic.Hub"/>, empty where it is faulty; and the registry, if there is one.</returns>
    public (string Hub, RegistrySpec? Registry) Read(SpecReader reader, IReadOnlyCollection<string>? hubs)
    {
        if (reader.Read(_view) is { } view)
        {
            if (!Storage.ObjectName.IsSegment(view) || !reader.Has("columns")) reader.Fault("view", "Needs a view's name, and 'columns'.");
            return (ViewHub.NameOf(view), null);
        }

        var (hub, topic) = (reader.Read(_hub), KafkaTopic.Read(reader, _kafka, _topic));
        var isKafka = reader.Has("kafka") || reader.Has("topic");
        if (!isKafka && !reader.Has("hub"))
        {
            reader.Fault("hub", "The field 'hub' is missing.");
        }
        else if (isKafka && hub is not null)
        {
            reader.Fault("hub", "Specify either 'hub', or 'kafka' and 'topic'.");
        }
        else if (hub is not null && KafkaTopic.Of(hub) is not null)
        {
            reader.Fault("hub", "To read a Kafka topic, specify 'kafka' and 'topic' instead of 'hub'.");
        }
        else if (hub is not null && hubs?.Contains(hub, StringComparer.OrdinalIgnoreCase) == false)
        {
            reader.Fault("hub", $"The app does not listen to a hub '{hub}'.{NearestName.Hint(hub, hubs)} {HubService.TriggerLimit}");
        }

        if (!reader.Has("columns") && !reader.Has("registry"))
            reader.Fault("columns", "The field 'columns' is missing.");
        return (topic?.Hub ?? hub ?? "", ReadRegistry(reader, topic?.Name ?? hub));
    }

    private RegistrySpec? ReadRegistry(SpecReader reader, string? source)
    {
        var format = reader.Has("format") ? reader.Element.GetProperty("format").ToString() : "";
        if (format is "avro" or "avro-confluent" or "protobuf")
            reader.Fault("format", "For Avro and Protobuf, remove 'format' and set 'registry': each event's schema determines its format.");
        if (reader.Read(_registry) is not { } section)
            return null;
        if (format == "csv" || (reader.IsObject("format") && reader.Element.GetProperty("format").TryGetProperty("csv", out _)))
            reader.Fault("registry", "CSV events have no schema. Remove 'format' or 'registry'.");
        var (connection, subject) = (section.Read(s_connection), section.Read(s_subject) ?? $"{source}-value");
        var (version, message) = (section.Read(s_version), section.Read(s_message));
        section.End();
        if (connection is null || KafkaTopic.IsConnectionName(connection))
            return connection is null ? null : new RegistrySpec(connection, subject, version, message);
        reader.Fault(
            "registry", "Must be the name of a registry in the app's settings (PipelineSchemaRegistry__NAME__url), not an address.");
        return null;
    }
}
