using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Avro;

namespace Pipeline.Streams.Kafka;

/// <summary>
/// Avro payloads. Apache Avro parses the schema, but values are read here: its reader allocates whatever length a payload states, and
/// recurses as deep as a payload is nested.
/// </summary>
internal sealed class AvroPayloads : IPayloadSchema
{
    private readonly AvroType _root;

    /// <summary>Parses a schema.</summary>
    /// <param name="text">The schema.</param>
    /// <param name="references">The schemas that it refers to, each after its own references.</param>
    public AvroPayloads(string text, IEnumerable<ReferencedSchema> references)
    {
        var names = new SchemaNames();
        foreach (var reference in references.DistinctBy(one => one.Text))
            Schema.Parse(reference.Text, names);
        _root = AvroType.Of(Schema.Parse(text, names));
    }

    public string Format => "Avro";

    public IEnumerable<(string[] Path, string Type)> Fields(string? message) => _root.NonNull.Tag == Schema.Type.Record
        ? Fields(_root.NonNull, [], [])
        : throw new FormatException("The schema is not that of one record. Specify 'columns'.");

    public PayloadConverter ConverterTo(IPayloadSchema? reader) => new Converter(_root, (reader as AvroPayloads)?._root).Convert;

    private static IEnumerable<(string[] Path, string Type)> Fields(AvroType record, string[] path, AvroType[] outer) =>
        record.Fields.SelectMany(field => field.Type.NonNull is { Tag: Schema.Type.Record, Fields.Length: > 0 } inner
            && inner != record && !outer.Contains(inner) && path.Length + 1 < SchemaColumns.MaxDepth
                ? Fields(inner, [.. path, field.Name], [.. outer, record])
                : [([.. path, field.Name], field.Type.NonNull.ColumnType)]);

    /// <summary>How the fields of a writer's record relate to those of a reader's.</summary>
    /// <param name="Matches">For each of the writer's, the reader's of the same name or alias.</param>
    /// <param name="Missing">Those of the reader that the writer lacks, and that have a default.</param>
    private sealed record Resolution(AvroField?[] Matches, AvroField[] Missing);

    private sealed class Converter(AvroType writer, AvroType? reader)
    {
        private readonly ConcurrentDictionary<(AvroType Writer, AvroType? Reader), Resolution> _resolutions = new();

        public void Convert(ReadOnlySpan<byte> payload, Utf8JsonWriter json)
        {
            var from = new WireReader(payload);
            Write(writer, reader, ref from, json);
            if (!from.Rest.IsEmpty)
                throw new FormatException("it has extra bytes after the record");
        }

        private static Resolution Resolve((AvroType Writer, AvroType? Reader) pair)
        {
            var (written, wanted) = (pair.Writer.Fields, pair.Reader?.Fields ?? []);
            var matches = Array.ConvertAll(written, field => Array.Find(wanted, other => other.Name == field.Name)
                ?? Array.Find(wanted, other =>
                    other.Aliases.Contains(field.Name) && !Array.Exists(written, own => own.Name == other.Name)));
            return new Resolution(matches, Array.FindAll(wanted, field => field.Default is not null && !matches.Contains(field)));
        }

        private static void WriteWhole(AvroType type, long value, Utf8JsonWriter json)
        {
            if (type.Meaning == AvroMeaning.Plain) json.WriteNumberValue(value);
            else if (type.Meaning == AvroMeaning.Date) json.WriteDate(value);
            else if (type.Meaning == AvroMeaning.Milliseconds) json.WriteTimestamp((Int128)value * 1_000);
            else if (type.Meaning == AvroMeaning.Microseconds) json.WriteTimestamp(value);
            else json.WriteTimestamp((value / 1_000) - (value % 1_000 < 0 ? 1 : 0));
        }

        private static void WriteBytes(AvroType type, ReadOnlySpan<byte> value, Utf8JsonWriter json)
        {
            if (type.Meaning == AvroMeaning.Decimal) json.WriteDecimal(value, type.Digits.Scale);
            else json.WriteBase64StringValue(value);
        }

        // A default of bytes is a string with a character for each.
        private static void WriteDefault(AvroType type, JsonElement value, Utf8JsonWriter json)
        {
            if (type.Tag is Schema.Type.Int or Schema.Type.Long && value.ValueKind == JsonValueKind.Number
                && value.TryGetInt64(out var whole))
                WriteWhole(type, whole, json);
            else if (type.Tag is Schema.Type.Bytes or Schema.Type.Fixed && value.ValueKind == JsonValueKind.String)
                WriteBytes(type, Encoding.Latin1.GetBytes(value.GetString()!), json);
            else
                value.WriteTo(json);
        }

        private static T Pick<T>(IList<T> choices, long index, string what) =>
            index >= 0 && index < choices.Count ? choices[(int)index] : throw new FormatException($"the index of {what} is out of range");

        private void Write(AvroType type, AvroType? wanted, ref WireReader from, Utf8JsonWriter json)
        {
            json.CheckLimits();
            if (wanted?.Tag == Schema.Type.Union && type.Tag != Schema.Type.Union)
                wanted = wanted.Parts.FirstOrDefault(part => part.Name == type.Name) ?? wanted.NonNull;
            switch (type.Tag)
            {
                case Schema.Type.Null: json.WriteNullValue(); break;
                case Schema.Type.Boolean: json.WriteBooleanValue(from.Take(1)[0] != 0); break;
                case Schema.Type.Int or Schema.Type.Long: WriteWhole(type, from.Zigzag(), json); break;
                case Schema.Type.Float: json.WriteReal(BinaryPrimitives.ReadSingleLittleEndian(from.Take(4))); break;
                case Schema.Type.Double: json.WriteReal(BinaryPrimitives.ReadDoubleLittleEndian(from.Take(8))); break;
                case Schema.Type.String: json.WriteStringValue(JsonValues.Text(from.Take(from.Zigzag()))); break;
                case Schema.Type.Bytes: WriteBytes(type, from.Take(from.Zigzag()), json); break;
                case Schema.Type.Fixed: WriteBytes(type, from.Take(type.Size), json); break;
                case Schema.Type.Enumeration: json.WriteStringValue(Pick(type.Symbols, from.Zigzag(), "an enum's symbol")); break;
                case Schema.Type.Union: Write(Pick(type.Parts, from.Zigzag(), "a union's branch"), wanted, ref from, json); break;
                case Schema.Type.Array or Schema.Type.Map:
                    WriteItems(type, wanted?.Tag == type.Tag ? wanted.Parts[0] : null, ref from, json);
                    break;
                default: WriteRecord(type, wanted, ref from, json); break;
            }
        }

        private void WriteRecord(AvroType type, AvroType? wanted, ref WireReader from, Utf8JsonWriter json)
        {
            var resolution = _resolutions.GetOrAdd((type, wanted), Resolve);
            json.WriteStartObject();
            for (var i = 0; i < type.Fields.Length; i++)
            {
                json.WritePropertyName((resolution.Matches[i] ?? type.Fields[i]).JsonName);
                Write(type.Fields[i].Type, resolution.Matches[i]?.Type, ref from, json);
            }

            foreach (var field in resolution.Missing)
            {
                json.WritePropertyName(field.JsonName);
                WriteDefault(field.Type.NonNull, field.Default!.Value, json);
            }

            json.WriteEndObject();
        }

        private void WriteItems(AvroType type, AvroType? wanted, ref WireReader from, Utf8JsonWriter json)
        {
            var isMap = type.Tag == Schema.Type.Map;
            if (isMap) json.WriteStartObject();
            else json.WriteStartArray();
            for (var count = from.Zigzag(); count != 0; count = from.Zigzag())
            {
                // A negative count is followed by the block's size.
                if (count < 0) from.Zigzag();
                for (; count != 0; count -= Math.Sign(count))
                {
                    if (isMap) json.WritePropertyName(JsonValues.Text(from.Take(from.Zigzag())));
                    Write(type.Parts[0], wanted, ref from, json);
                }
            }

            if (isMap) json.WriteEndObject();
            else json.WriteEndArray();
        }
    }
}
