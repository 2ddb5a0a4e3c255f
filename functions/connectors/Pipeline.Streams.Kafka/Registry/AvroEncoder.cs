using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Avro.IO;
using Pipeline.Sql;

namespace Pipeline.Streams.Kafka;

/// <summary>Converts a sink's JSON objects to Avro in Confluent's wire format. The schema is registered with the first output.</summary>
/// <param name="registry">The registry.</param>
/// <param name="subject">The schema's subject.</param>
/// <param name="columns">The objects' fields. All are nullable, so adding or dropping one is a compatible change.</param>
internal sealed partial class AvroEncoder(SchemaRegistry registry, string subject, IReadOnlyList<ColumnSchema> columns) : IEventEncoder
{
    private readonly (string Name, JsonNode Type, Action<JsonElement, BinaryEncoder> Write)[] _fields =
        [.. columns.Select(column => (column.Name, Of(column.Type))).Select(field => (field.Name, field.Item2.Type, field.Item2.Write))];

    private volatile byte[]? _header;

    /// <summary>Matches what Avro takes as the name of a field.</summary>
    [GeneratedRegex(@"\A[A-Za-z_][A-Za-z0-9_]*\z")]
    public static partial Regex FieldName { get; }

    [GeneratedRegex(@"\ADECIMAL\((\d+), ?(\d+)\)\z")]
    private static partial Regex DecimalType { get; }

    public async ValueTask PrepareAsync(CancellationToken cancellationToken)
    {
        if (_header is not null)
            return;
        var fields = _fields.Select(field =>
            new JsonObject { ["name"] = field.Name, ["type"] = new JsonArray("null", field.Type.DeepClone()), ["default"] = null });
        var schema = new JsonObject
        {
            ["type"] = "record",
            ["name"] = "Row",
            ["namespace"] = "pipeline",
            ["fields"] = new JsonArray([.. fields]),
        };
        var id = await registry.RegisterAsync(subject, schema.ToJsonString(), cancellationToken);
        var header = new byte[5];
        BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(1), id);
        _header = header;
    }

    public byte[] Encode(byte[] json)
    {
        using var row = JsonDocument.Parse(json);
        using var bytes = new MemoryStream();
        bytes.Write(_header);
        var to = new BinaryEncoder(bytes);
        foreach (var (name, _, write) in _fields)
        {
            var hasValue = row.RootElement.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null;
            to.WriteUnionIndex(hasValue ? 1 : 0);
            if (hasValue) write(value, to);
        }

        return bytes.ToArray();
    }

    private static (JsonNode Type, Action<JsonElement, BinaryEncoder> Write) Of(string type) => type switch
    {
        "BOOLEAN" => ("boolean", (value, to) => to.WriteBoolean(value.GetBoolean())),
        "TINYINT" or "SMALLINT" or "INTEGER" or "UTINYINT" or "USMALLINT" => ("int", (value, to) => to.WriteInt(value.GetInt32())),
        "BIGINT" or "UINTEGER" => ("long", (value, to) => to.WriteLong(value.GetInt64())),
        "FLOAT" => ("float", (value, to) => to.WriteFloat(float.Parse(Text(value), CultureInfo.InvariantCulture))),
        "DOUBLE" => ("double", (value, to) => to.WriteDouble(double.Parse(Text(value), CultureInfo.InvariantCulture))),
        "UBIGINT" or "HUGEINT" => Decimal(38, 0),
        "DATE" => (Logical("int", "date"),
            (value, to) => to.WriteInt(EventValues.TryDate(Utf8(value), out var days) ? days : throw OutOfRange("a date"))),
        "TIMESTAMP" or "TIMESTAMP_S" or "TIMESTAMP_MS" or "TIMESTAMP WITH TIME ZONE" => (Logical("long", "timestamp-micros"),
            (value, to) => to.WriteLong(EventValues.TryTimestamp(Utf8(value), out var micros) ? micros : throw OutOfRange("a timestamp"))),
        _ when DecimalType.Match(type) is { Success: true, Groups: var digits } => Decimal(
            int.Parse(digits[1].ValueSpan, CultureInfo.InvariantCulture), int.Parse(digits[2].ValueSpan, CultureInfo.InvariantCulture)),
        _ => ("string", (value, to) => to.WriteString(Text(value))),
    };

    private static (JsonNode Type, Action<JsonElement, BinaryEncoder> Write) Decimal(int precision, int scale)
    {
        var type = Logical("bytes", "decimal");
        (type["precision"], type["scale"]) = (precision, scale);
        return (type, (value, to) => to.WriteBytes(EventValues.TryScale(Utf8(value), scale, out var unscaled)
            ? ((BigInteger)unscaled).ToByteArray(isBigEndian: true)
            : throw OutOfRange("a decimal")));
    }

    private static JsonObject Logical(string type, string name) => new() { ["type"] = type, ["logicalType"] = name };

    private static string Text(JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText();

    private static byte[] Utf8(JsonElement value) => Encoding.UTF8.GetBytes(Text(value));

    private static FormatException OutOfRange(string what) => new($"{what} is outside the range that is written as Avro");
}
