using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using Avro;
using Pipeline.Storage;

namespace Pipeline.Streams.Kafka;

/// <summary>
/// Converts Avro payloads to JSON. Apache Avro's reader is not used: it allocates whatever length a payload states, and recurses as deep
/// as a payload is nested.
/// </summary>
/// <param name="writer">The payloads' schema.</param>
/// <param name="reader">The schema that they are read as; null for none.</param>
/// <param name="columns">The fields that columns read; null if that is not known.</param>
internal sealed class AvroDecoder(AvroType writer, AvroType? reader, ColumnTree? columns)
{
    private readonly ConcurrentDictionary<(AvroType Writer, Target Target), Resolution> _resolutions = new();

    public void Convert(ReadOnlySpan<byte> payload, Utf8JsonWriter json)
    {
        var from = new WireReader(payload);
        Write(writer, new Target(reader, columns), ref from, json);
        if (!from.Rest.IsEmpty)
            throw new FormatException("it has extra bytes after the record");
    }

    // A field is found by its name, or by an alias of either side: the reader may be the older one.
    private static Resolution Resolve((AvroType Writer, Target Target) pair)
    {
        var (written, wanted, target) = (pair.Writer.Fields, pair.Target.Type?.Fields ?? [], pair.Target);
        bool IsFree(string name) => !Array.Exists(written, field => field.Name == name);
        var matches = Array.ConvertAll(written, field => Array.Find(wanted, other => other.Name == field.Name) ?? Array.Find(
            wanted, other => IsFree(other.Name) && (other.Aliases.Contains(field.Name) || field.Aliases.Contains(other.Name))));
        var fields = written.Zip(matches, (field, match) =>
        {
            var names = (match ?? field).Aliases.Concat(field.Aliases).Where(IsFree).Prepend(field.Name).Prepend((match ?? field).Name);
            var name = names.FirstOrDefault(one => target.Columns?.Fields.ContainsKey(one) == true) ?? names.First();
            var read = target.IsString ? target.Columns : target.Columns?.Fields.GetValueOrDefault(name);
            return (JsonEncodedText.Encode(name), new Target(match?.Type, read));
        });
        return new Resolution([.. fields], Array.FindAll(wanted, field => field.Default is not null && !matches.Contains(field)));
    }

    // The same type, or else one that it may be promoted to.
    private static AvroType? BranchFor(AvroType type, AvroType[] branches) =>
        Array.Find(branches, branch => branch.Name == type.Name) ?? Array.Find(branches, branch => (type.Tag, branch.Tag) is
            (Schema.Type.Int, Schema.Type.Long) or (Schema.Type.Int or Schema.Type.Long, Schema.Type.Float or Schema.Type.Double)
            or (Schema.Type.Float, Schema.Type.Double) or (Schema.Type.Bytes, Schema.Type.String)
            or (Schema.Type.String, Schema.Type.Bytes));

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

    private void Write(AvroType type, Target target, ref WireReader from, Utf8JsonWriter json)
    {
        Nesting.EnsureStack();
        json.CheckLimits();
        var isChoice = false;
        if (type.Tag == Schema.Type.Union)
            (isChoice, type) = (type.NonNull == type, Pick(type.Parts, from.Zigzag(), "a union's branch"));
        if (target.Type?.NonNull is { } wanted)
        {
            var isUnion = wanted.Tag == Schema.Type.Union;
            var branch = isUnion ? BranchFor(type, wanted.Parts) : isChoice ? BranchFor(type, [wanted]) : wanted;
            (isChoice, target) = (isUnion || branch is null, target with { Type = branch ?? (isUnion ? null : wanted) });
        }

        // As in Avro's JSON encoding: a string column could not tell 5 from "5" otherwise.
        var namesBranch = isChoice && target.IsString && type.Tag != Schema.Type.Null;
        if (namesBranch)
        {
            json.WriteStartObject();
            json.WritePropertyName(type.FullName);
        }

        WriteValue(type, target, ref from, json);
        if (namesBranch)
            json.WriteEndObject();
    }

    private void WriteValue(AvroType type, Target target, ref WireReader from, Utf8JsonWriter json)
    {
        switch (type.Tag)
        {
            case Schema.Type.Null: json.WriteNullValue(); break;
            case Schema.Type.Boolean: json.WriteBooleanValue(from.Take(1)[0] != 0); break;
            case Schema.Type.Int or Schema.Type.Long: WriteWhole(type, from.Zigzag(), json); break;
            case Schema.Type.Float: json.WriteReal(BinaryPrimitives.ReadSingleLittleEndian(from.Take(4))); break;
            case Schema.Type.Double: json.WriteReal(BinaryPrimitives.ReadDoubleLittleEndian(from.Take(8))); break;
            case Schema.Type.String when target is { Type: { Tag: Schema.Type.Bytes, Meaning: AvroMeaning.Plain } }:
                json.WriteBase64StringValue(from.Take(from.Zigzag()));
                break;
            case Schema.Type.String:
            case Schema.Type.Bytes when type.Meaning == AvroMeaning.Plain && target is { Type.Tag: Schema.Type.String, Columns: not null }:
                json.WriteStringValue(JsonValues.Text(from.Take(from.Zigzag())));
                break;
            case Schema.Type.Bytes: WriteBytes(type, from.Take(from.Zigzag()), json); break;
            case Schema.Type.Fixed: WriteBytes(type, from.Take(type.Size), json); break;
            case Schema.Type.Enumeration: json.WriteStringValue(Pick(type.Symbols, from.Zigzag(), "an enum's symbol")); break;
            case Schema.Type.Array or Schema.Type.Map:
                var items = new Target(target.Type?.Tag == type.Tag ? target.Type.Parts[0] : null, target.IsString ? target.Columns : null);
                WriteItems(type, items, ref from, json);
                break;
            case Schema.Type.Record when type.Meaning == AvroMeaning.VariableScaleDecimal && target.Columns is not { Fields.Count: > 0 }:
                var scale = from.Zigzag();
                json.WriteDecimal(from.Take(from.Zigzag()), scale);
                break;
            default: WriteRecord(type, target, ref from, json); break;
        }
    }

    private void WriteRecord(AvroType type, Target target, ref WireReader from, Utf8JsonWriter json)
    {
        var resolution = _resolutions.GetOrAdd((type, target), Resolve);
        json.WriteStartObject();
        for (var i = 0; i < type.Fields.Length; i++)
        {
            json.WritePropertyName(resolution.Fields[i].Name);
            Write(type.Fields[i].Type, resolution.Fields[i].Target, ref from, json);
        }

        foreach (var field in resolution.Missing)
        {
            json.WritePropertyName(field.Name);
            WriteDefault(field.Type.NonNull, field.Default!.Value, json);
        }

        json.WriteEndObject();
    }

    private void WriteItems(AvroType type, Target target, ref WireReader from, Utf8JsonWriter json)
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
                Write(type.Parts[0], target, ref from, json);
            }
        }

        if (isMap) json.WriteEndObject();
        else json.WriteEndArray();
    }

    /// <summary>What a value is read as: the reader's type, and the columns that read it. Either may be unknown.</summary>
    private readonly record struct Target(AvroType? Type, ColumnTree? Columns)
    {
        /// <summary>Whether the value is in a string column, whole or as a part of its JSON.</summary>
        public bool IsString => Columns is { IsString: true, Fields.Count: 0 };
    }

    /// <summary>How the fields of a writer's record are read.</summary>
    /// <param name="Fields">One for each of the writer's.</param>
    /// <param name="Missing">Those of the reader that the writer lacks, and that have a default.</param>
    private sealed record Resolution((JsonEncodedText Name, Target Target)[] Fields, AvroField[] Missing);
}
