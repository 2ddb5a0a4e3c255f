namespace Pipeline.Streams.Kafka;

/// <summary><c>{ "kafka": "prod", "topic": "bars", "key": "symbol" }</c>: writes rows to a Kafka topic, as JSON.</summary>
internal sealed class KafkaSinkKind(KafkaClusters clusters) : IStreamSinkKind
{
    private static readonly SpecTable s_fields = new();
    private static readonly SpecField<string?> s_topic =
        s_fields.Text("topic", "A Kafka topic to write the rows to.", true, maxLength: 249);
    private static readonly SpecField<string?> s_kafka =
        s_fields.Text("kafka", "The name of its cluster in the app's settings.", maxLength: 100);
    private static readonly SpecField<string?> s_key = s_fields.Text("key", "The column to use as the record's key.", maxLength: 200);

    private static readonly SpecField<string?> s_idField = s_fields.Text(
        "idField", "The field in which to put an id; a resent row has the same id.", maxLength: 200);

    private static readonly SpecField<string?> s_revisionField = s_fields.Text(
        "revisionField", "The field in which to put the window's revision; a higher revision replaces earlier rows.", maxLength: 200);

    public string Field => "topic";

    public SpecTable Fields => s_fields;

    public IStreamSink? Read(SpecReader reader, StreamSinkContext context)
    {
        var topic = KafkaTopic.Read(reader, s_kafka, s_topic);
        var (key, idField, revisionField) = (reader.Read(s_key), reader.Read(s_idField), reader.Read(s_revisionField));
        if (!HubSinkKind.CheckColumns(reader, context, key, idField, revisionField) || topic is null)
            return null;
        if (clusters.FaultOf(topic.Connection) is { } fault)
        {
            reader.Fault("kafka", fault);
            return null;
        }

        if (KafkaTopic.Of(context.Hub) is { } source && source.Name == topic.Name
            && source.Connection.Equals(topic.Connection, StringComparison.OrdinalIgnoreCase))
        {
            reader.Fault(Field, "The stream reads this topic, so its results would loop back as events forever. Use another topic.");
            return null;
        }

        return new HubSink(topic.Name, key, (idField, revisionField), clusters.Of(topic.Connection).Sender)
        {
            Topic = topic,
            LeavesBy = $"the {topic}",
        };
    }
}
