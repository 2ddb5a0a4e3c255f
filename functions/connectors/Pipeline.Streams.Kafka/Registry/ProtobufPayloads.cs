extern alias ProtoParser;

using System.Buffers.Binary;
using System.Globalization;
using System.Text.Json;
using Pipeline.Storage;
using FieldType = ProtoParser::Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace Pipeline.Streams.Kafka;

/// <summary>
/// Protobuf payloads, read by their schema alone: Confluent's deserializer needs a generated class for each message. A payload starts
/// with the indexes of its message in the schema.
/// </summary>
internal sealed class ProtobufPayloads(string text, IEnumerable<ReferencedSchema> references) : IPayloadSchema
{
    private const int Varint = 0;
    private const int Fixed64 = 1;
    private const int Delimited = 2;
    private const int Fixed32 = 5;

    private readonly ProtoFiles _files = new(text, references);

    public string Format => "Protobuf";

    public IEnumerable<(string[] Path, string Type)> Fields(string? message)
    {
        var found = message is null ? _files.Messages[0] : _files.Find($".{message}")
            ?? Array.Find(_files.Messages, one => one.FullName.EndsWith($".{message}", StringComparison.Ordinal));
        return Fields(found ?? throw new FormatException(
            $"The schema has no message '{message}'. It has {string.Join(", ", _files.Messages.Select(one => one.FullName[1..]))}."), [],
            []);
    }

    // Fields are identified by number, so the reader's version of a message gives renamed and added ones their names and defaults.
    public PayloadConverter ConverterTo(IPayloadSchema? reader, ColumnTree? columns) => (payload, json) =>
    {
        var from = new WireReader(payload);
        var message = ReadMessage(ref from);
        WriteMessage((reader as ProtobufPayloads)?._files.Find(message.FullName) ?? message, from.Rest, json);
    };

    private static IEnumerable<(string[] Path, string Type)> Fields(ProtoMessage message, string[] path, string[] outer) =>
        message.Fields.SelectMany(field => field is { IsRepeated: false, Message: { ColumnType: null, Fields.Length: > 0 } inner }
            && !ReferenceEquals(inner, message) && !outer.Contains(inner.FullName) && path.Length + 1 < SchemaColumns.MaxDepth
                ? Fields(inner, [.. path, field.Name], [.. outer, message.FullName])
                : [([.. path, field.Name], field.ColumnType)]);

    private static void WriteMessage(ProtoMessage message, ReadOnlySpan<byte> bytes, Utf8JsonWriter json)
    {
        Nesting.EnsureStack();
        json.CheckLimits();
        var entries = ReadEntries(bytes);
        if (message.IsWrapper)
        {
            WriteValue(message.Fields[0], Last(entries, message.Fields[0]), bytes, json);
        }
        else if (message.FullName == ProtoMessage.Timestamp)
        {
            json.WriteTimestamp(((Int128)Number(entries, 1) * 1_000_000) + (Number(entries, 2) / 1_000));
        }
        else if (message.FullName == ProtoMessage.Date)
        {
            json.WriteStringValue(
                string.Create(CultureInfo.InvariantCulture, $"{Number(entries, 1):D4}-{Number(entries, 2):D2}-{Number(entries, 3):D2}"));
        }
        else if (message.FullName == ProtoMessage.Decimal)
        {
            json.WriteDecimal(bytes[entries.FindLast(entry => entry.Number == 1).Bytes], Number(entries, 3));
        }
        else
        {
            json.WriteStartObject();
            foreach (var field in message.Fields)
                WriteField(field, entries, bytes, json);
            json.WriteEndObject();
        }
    }

    private static void WriteField(ProtoField field, List<Entry> entries, ReadOnlySpan<byte> bytes, Utf8JsonWriter json)
    {
        json.WritePropertyName(field.JsonName);
        if (field.IsRepeated)
        {
            WriteRepeated(field, entries, bytes, json);
            return;
        }

        var last = Last(entries, field);
        if (last.Number == 0 && field.HasPresence)
        {
            json.WriteNullValue();
        }
        else if (field.Message is { } message && entries.FindAll(entry => entry.Number == field.Number) is { Count: > 1 } parts)
        {
            // The parts of a message that occurs several times are merged.
            var merged = new List<byte>();
            foreach (var part in parts)
                merged.AddRange(bytes[part.Bytes]);
            WriteMessage(message, merged.ToArray(), json);
        }
        else
        {
            WriteValue(field, last, bytes, json);
        }
    }

    private static void WriteRepeated(ProtoField field, List<Entry> entries, ReadOnlySpan<byte> bytes, Utf8JsonWriter json)
    {
        var map = field.Message is { IsMapEntry: true, Fields.Length: 2 } ? field.Message : null;
        if (map is null) json.WriteStartArray();
        else json.WriteStartObject();
        foreach (var entry in entries.Where(entry => entry.Number == field.Number))
        {
            if (map is not null)
            {
                WriteMapEntry(map, bytes[entry.Bytes], json);
            }
            else if (entry.WireType == Delimited && WireTypeOf(field.Type) != Delimited)
            {
                for (var packed = new WireReader(bytes[entry.Bytes]); !packed.Rest.IsEmpty;)
                    WriteValue(field, ReadValue(ref packed, field.Number, WireTypeOf(field.Type)), [], json);
            }
            else
            {
                WriteValue(field, entry, bytes, json);
            }
        }

        if (map is null) json.WriteEndArray();
        else json.WriteEndObject();
    }

    private static void WriteMapEntry(ProtoMessage map, ReadOnlySpan<byte> bytes, Utf8JsonWriter json)
    {
        var entries = ReadEntries(bytes);
        var (type, key) = (map.Fields[0].Type, Last(entries, map.Fields[0]));
        if (type == FieldType.TypeString) json.WritePropertyName(JsonValues.Text(bytes[key.Bytes]));
        else if (type == FieldType.TypeBool) json.WritePropertyName(key.Value == 0 ? "false" : "true");
        else json.WritePropertyName(Whole(type, key.Value).ToString(CultureInfo.InvariantCulture));
        WriteValue(map.Fields[1], Last(entries, map.Fields[1]), bytes, json);
    }

    // An entry without a number is the default of the field's type.
    private static void WriteValue(ProtoField field, Entry entry, ReadOnlySpan<byte> bytes, Utf8JsonWriter json)
    {
        json.CheckLimits();
        if (entry.Number != 0 && entry.WireType != WireTypeOf(field.Type))
            throw new FormatException($"the field '{field.Name}' has another type");
        switch (field.Type)
        {
            case FieldType.TypeMessage: WriteMessage(field.Message!, bytes[entry.Bytes], json); break;
            case FieldType.TypeString: json.WriteStringValue(JsonValues.Text(bytes[entry.Bytes])); break;
            case FieldType.TypeBytes: json.WriteBase64StringValue(bytes[entry.Bytes]); break;
            case FieldType.TypeBool: json.WriteBooleanValue(entry.Value != 0); break;
            case FieldType.TypeFloat: json.WriteReal(BitConverter.UInt32BitsToSingle((uint)entry.Value)); break;
            case FieldType.TypeDouble: json.WriteReal(BitConverter.UInt64BitsToDouble(entry.Value)); break;
            case FieldType.TypeEnum when field.Symbols!.TryGetValue((int)entry.Value, out var symbol): json.WriteStringValue(symbol); break;
            case FieldType.TypeUint64 or FieldType.TypeFixed64: json.WriteNumberValue(entry.Value); break;
            default: json.WriteNumberValue((long)Whole(field.Type, entry.Value)); break;
        }
    }

    private static Int128 Whole(FieldType type, ulong value) => type switch
    {
        FieldType.TypeSint32 or FieldType.TypeSint64 => (Int128)WireReader.Unzigzag(value),
        FieldType.TypeInt32 or FieldType.TypeSfixed32 or FieldType.TypeEnum => (Int128)(int)value,
        FieldType.TypeInt64 or FieldType.TypeSfixed64 => (Int128)(long)value,
        _ => (Int128)value,
    };

    private static int WireTypeOf(FieldType type) => type switch
    {
        FieldType.TypeDouble or FieldType.TypeFixed64 or FieldType.TypeSfixed64 => Fixed64,
        FieldType.TypeFloat or FieldType.TypeFixed32 or FieldType.TypeSfixed32 => Fixed32,
        FieldType.TypeString or FieldType.TypeBytes or FieldType.TypeMessage => Delimited,
        _ => Varint,
    };

    private static Entry Last(List<Entry> entries, ProtoField field) => Last(entries, field.Number);

    private static long Number(List<Entry> entries, int number) => (long)Last(entries, number).Value;

    private static Entry Last(List<Entry> entries, int number)
    {
        for (var i = entries.Count - 1; i >= 0; i--)
        {
            if (entries[i].Number == number)
                return entries[i];
        }

        return default;
    }

    private static List<Entry> ReadEntries(ReadOnlySpan<byte> bytes)
    {
        var entries = new List<Entry>();
        for (var from = new WireReader(bytes); !from.Rest.IsEmpty;)
        {
            var tag = from.Varint();
            if (tag is < 8 or > uint.MaxValue)
                throw new FormatException("a field has no valid number");
            entries.Add(ReadValue(ref from, (int)(tag >> 3), (int)(tag & 7)));
        }

        return entries;
    }

    private static Entry ReadValue(ref WireReader from, int number, int wireType)
    {
        if (wireType != Delimited)
        {
            return new Entry(number, wireType, default, wireType switch
            {
                Varint => from.Varint(),
                Fixed64 => BinaryPrimitives.ReadUInt64LittleEndian(from.Take(8)),
                Fixed32 => BinaryPrimitives.ReadUInt32LittleEndian(from.Take(4)),
                _ => throw new FormatException("a field is a group, or has an unknown wire type"),
            });
        }

        var length = from.Take((long)from.Varint()).Length;
        return new Entry(number, wireType, (from.Position - length)..from.Position, 0);
    }

    private ProtoMessage ReadMessage(ref WireReader from)
    {
        // No indexes stand for the first message.
        var (message, choices) = (_files.Messages[0], _files.Messages);
        for (var count = from.Zigzag(); count != 0; count--)
        {
            var index = from.Zigzag();
            message = index >= 0 && index < choices.Length
                ? choices[index]
                : throw new FormatException("it names a message that the schema lacks");
            choices = message.Nested;
        }

        return message;
    }

    private readonly record struct Entry(int Number, int WireType, Range Bytes, ulong Value);
}
