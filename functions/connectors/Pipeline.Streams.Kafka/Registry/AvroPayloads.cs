using Avro;
using Pipeline.Storage;

namespace Pipeline.Streams.Kafka;

/// <summary>Avro payloads.</summary>
/// <param name="text">The schema.</param>
/// <param name="references">The schemas that it refers to, each after its own references.</param>
internal sealed class AvroPayloads(string text, IEnumerable<ReferencedSchema> references) : IPayloadSchema
{
    private readonly AvroType _root = AvroType.Parse(text, references.Select(reference => reference.Text).Distinct());

    public string Format => "Avro";

    public IEnumerable<(string[] Path, string Type)> Fields(string? message) => _root.NonNull.Tag == Schema.Type.Record
        ? Fields(_root.NonNull, [], [])
        : throw new FormatException("The schema is not that of one record. Specify 'columns'.");

    public PayloadConverter ConverterTo(IPayloadSchema? reader, ColumnTree? columns) =>
        new AvroDecoder(_root, (reader as AvroPayloads)?._root, columns).Convert;

    private static IEnumerable<(string[] Path, string Type)> Fields(AvroType record, string[] path, AvroType[] outer) =>
        record.Fields.SelectMany(field => field.Type.NonNull is { Meaning: AvroMeaning.Plain, Fields.Length: > 0 } inner
            && inner != record && !outer.Contains(inner) && path.Length + 1 < SchemaColumns.MaxDepth
                ? Fields(inner, [.. path, field.Name], [.. outer, record])
                : [([.. path, field.Name], ColumnType(field.Type.NonNull))]);

    private static string ColumnType(AvroType type) => (type.Meaning, type.Tag) switch
    {
        (AvroMeaning.Decimal, _) => JsonValues.DecimalType(type.Digits.Precision, type.Digits.Scale),
        (AvroMeaning.VariableScaleDecimal, _) => JsonValues.VariableDecimalType,
        (AvroMeaning.Date, _) => "DATE",
        (not AvroMeaning.Plain, _) => "TIMESTAMP",
        (_, Schema.Type.Boolean) => "BOOLEAN",
        (_, Schema.Type.Int or Schema.Type.Long) => "BIGINT",
        (_, Schema.Type.Float or Schema.Type.Double) => "DOUBLE",
        _ => "VARCHAR",
    };
}
