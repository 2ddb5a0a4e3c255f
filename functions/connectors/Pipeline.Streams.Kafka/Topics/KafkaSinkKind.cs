using Pipeline.Sql;

namespace Pipeline.Streams.Kafka;

/// <summary><c>{ "kafka": "prod", "topic": "bars", "key": "symbol" }</c>: writes rows to a Kafka topic, as JSON or Avro.</summary>
internal sealed class KafkaSinkKind(KafkaClusters clusters, SchemaRegistries registries) : IStreamSinkKind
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

    private static readonly SpecField<IReadOnlyList<string>> s_primaryKey = s_fields.Texts(
        "primaryKey", "The columns that identify a row, for a compacted topic: they are the key, and a deleted row is a tombstone.");

    private static readonly SpecField<string?> s_registry = s_fields.Text(
        "registry", "The name of a schema registry in the app's settings, to write Avro with the subject TOPIC-value.", maxLength: 100);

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

        var (primaryKey, registry) = (reader.Read(s_primaryKey), reader.Read(s_registry));
        var result = ParquetCarrier.WithStoredNames(context.Result ?? []);
        var unknown = context.Result is null ? null
            : primaryKey.FirstOrDefault(name => !result.Any(column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase)));
        List<ColumnSchema> fields = [.. result];
        if (idField is not null) fields.Add(new(idField, "VARCHAR"));
        if (revisionField is not null) fields.Add(new(revisionField, "BIGINT"));
        if (context.IsTotal && primaryKey.Count == 0) fields.Add(new(ChangingSources.DeletedField, "BOOLEAN"));
        var (field, detail) = key is not null && primaryKey.Count > 0 ? ("key", "The primary key is the record's key. Remove 'key'.")
            : unknown is not null ? ("primaryKey",
                $"The query's result has no column '{unknown}'.{NearestName.Hint(unknown, result.Select(column => column.Name))}")
            : ("registry", registry is null ? null : registries.FaultOf(registry) ?? AvroFault(fields));
        if (detail is not null)
        {
            reader.Fault(field, detail);
            return null;
        }

        return new HubSink(topic.Name, key, (idField, revisionField), clusters.Of(topic.Connection).Sender)
        {
            Topic = topic,
            LeavesBy = $"the {topic}",
            Key = primaryKey.Count > 0 ? primaryKey : null,
            Encoder = registry is null ? null : new AvroEncoder(registries.Of(registry), $"{topic.Name}-value", fields),
        };
    }

    private static string? AvroFault(List<ColumnSchema> fields) => fields.Find(one => !AvroEncoder.FieldName.IsMatch(one.Name)) is { } bad
        ? $"Avro has no field name '{bad.Name}'. Use letters, digits and _, with AS in the query."
        : null;
}
