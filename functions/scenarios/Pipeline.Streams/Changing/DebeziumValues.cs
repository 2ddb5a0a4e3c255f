using System.Buffers;
using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// Rewrites the values of a row from Debezium's encodings (decimals in Base64, days and times since 1970) into plain JSON, as far as the
/// types of their columns ask for that. Safe for use by several threads.
/// </summary>
internal sealed class DebeziumValues
{
    private const int MaxDigits = 1_000;
    private const long DayMicros = 86_400_000_000;

    private static readonly Dictionary<string, ValueEncoding> s_none = [];

    // Null where the field is read as it is.
    private readonly Dictionary<string, EventColumnType?> _types = new(StringComparer.OrdinalIgnoreCase);
    private readonly bool _isDeclared;
    private readonly HashSet<string> _stored = new(StringComparer.OrdinalIgnoreCase);
    private volatile Schema? _last;

    /// <param name="columns">The columns, with paths from the row.</param>
    /// <param name="pseudonyms">The columns whose values have been replaced.</param>
    /// <param name="isDeclared">Whether the format is debezium. Otherwise a value that JSON streams can read stays as it is.</param>
    /// <param name="hasKey">Whether rows are stored by key, so that a placeholder in a string column can stay.</param>
    public DebeziumValues(IEnumerable<StreamColumn> columns, IReadOnlyList<string> pseudonyms, bool isDeclared, bool hasKey)
    {
        _isDeclared = isDeclared;
        foreach (var column in columns)
        {
            EventColumnType? type = EventColumnSchema.Read(column.Name, column.Type)!.Type;
            var isRaw = column.Path.Count > 1 || pseudonyms.Contains(column.Name, StringComparer.OrdinalIgnoreCase)
                || (type == EventColumnType.Varchar && !isDeclared) || _types.GetValueOrDefault(column.Path[0], type) != type;
            if (hasKey && column.Path.Count == 1 && type == EventColumnType.Varchar && !_types.ContainsKey(column.Path[0]))
                _stored.Add(column.Path[0]);
            else
                _stored.Remove(column.Path[0]);
            _types[column.Path[0]] = isRaw ? null : type;
        }
    }

    /// <summary>The bytes of a value; those of null for one that is missing.</summary>
    public static ReadOnlySpan<byte> Raw(JsonElement value) =>
        value.ValueKind == JsonValueKind.Undefined ? "null"u8 : JsonMarshal.GetRawUtf8Value(value);

    /// <summary>Writes the name of a field, with its colon.</summary>
    public static void WriteName(JsonProperty field, IBufferWriter<byte> record)
    {
        record.Write("\""u8);
        record.Write(JsonMarshal.GetRawUtf8PropertyName(field));
        record.Write("\":"u8);
    }

    /// <summary>The encodings that an event's schema names for the fields of its rows.</summary>
    public IReadOnlyDictionary<string, ValueEncoding> EncodingsOf(JsonElement schema)
    {
        if (schema.ValueKind != JsonValueKind.Object) return s_none;
        if (_last is { } known && Raw(schema).SequenceEqual(known.Bytes)) return known.Encodings;
        var encodings = new Dictionary<string, ValueEncoding>(StringComparer.OrdinalIgnoreCase);
        var images = Fields(schema).Where(image => Text(image, "field") is RowChanges.Before or RowChanges.After);
        foreach (var field in images.SelectMany(Fields))
        {
            if (Text(field, "field") is not { } name || Text(field, "name") is not { } type || !_types.ContainsKey(name)) continue;
            var scale = RowChanges.Field(RowChanges.Field(field, "parameters"), "scale").ToString();
            encodings[name] = new ValueEncoding(type, int.TryParse(scale, CultureInfo.InvariantCulture, out var digits) ? digits : 0);
        }

        _last = new Schema(Raw(schema).ToArray(), encodings);
        return encodings;

        static IEnumerable<JsonElement> Fields(JsonElement type) =>
            RowChanges.Field(type, "fields") is { ValueKind: JsonValueKind.Array } fields ? fields.EnumerateArray() : [];

        static string? Text(JsonElement type, string name) =>
            RowChanges.Field(type, name) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;
    }

    /// <summary>Writes a row.</summary>
    /// <param name="row">The row.</param>
    /// <param name="previous">The row before, for values that an update has not changed and does not repeat.</param>
    /// <param name="encodings">What the event's schema says.</param>
    /// <param name="record">Where to write.</param>
    /// <exception cref="InvalidDataException">A value cannot be read.</exception>
    public void Write(JsonElement row, JsonElement previous, IReadOnlyDictionary<string, ValueEncoding> encodings,
        IBufferWriter<byte> record)
    {
        if (row.ValueKind != JsonValueKind.Object)
        {
            record.Write(Raw(row));
            return;
        }

        var isFirst = true;
        record.Write("{"u8);
        foreach (var field in row.EnumerateObject())
        {
            if (!isFirst) record.Write(","u8);
            isFirst = false;
            WriteName(field, record);
            var (name, value) = (field.Name, field.Value);
            if (_types.TryGetValue(name, out var type) && _isDeclared && IsUnavailable(value)) value = Previous(previous, name, value);
            if (type is { } known && !IsUnavailable(value) && Convert(name, value, known, encodings.GetValueOrDefault(name)) is { } plain)
                Encoding.UTF8.GetBytes(plain, record);
            else record.Write(Raw(value));
        }

        record.Write("}"u8);
    }

    private static bool IsUnavailable(JsonElement value) => Raw(value).Length is >= 30 and <= 400 && value.ValueKind != JsonValueKind.Number
        && UnavailableValue.Is(value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText());

    private JsonElement Previous(JsonElement row, string name, JsonElement placeholder) =>
        RowChanges.Field(row, name) is { ValueKind: not (JsonValueKind.Undefined or JsonValueKind.Null) } value && !IsUnavailable(value)
            // A previous row with only its key has an empty string in the other columns.
            && !(_stored.Contains(name) && Raw(value).Length <= 2)
            ? value
            : _stored.Contains(name) ? placeholder
            : throw new InvalidDataException(
                $"the event omits the unchanged TOAST value of '{name}'. Set REPLICA IDENTITY FULL for the table");

    private string? Convert(string name, JsonElement value, EventColumnType type, ValueEncoding? encoding)
    {
        var isNumeric = type is EventColumnType.Decimal or EventColumnType.Double or EventColumnType.BigInt;
        var mayBeDecimal = isNumeric || (type == EventColumnType.Varchar && encoding is not null);
        switch (value.ValueKind, encoding?.Name)
        {
            case (JsonValueKind.String, "org.apache.kafka.connect.data.Decimal") when mayBeDecimal:
                return Decimal(name, value, encoding!.Scale);
            case (JsonValueKind.Object, "io.debezium.data.VariableScaleDecimal" or null) when mayBeDecimal
                && RowChanges.Field(value, "scale") is { ValueKind: JsonValueKind.Number } digits && digits.TryGetInt32(out var scale):
                return Decimal(name, RowChanges.Field(value, "value"), scale);
            case (JsonValueKind.String, null) when isNumeric && !double.TryParse(Raw(value)[1..^1], CultureInfo.InvariantCulture, out _)
                && value.TryGetBytesFromBase64(out _):
                throw new InvalidDataException($"the value of '{name}' is not a number. If it is a decimal in Base64, its scale is unknown "
                    + "without the schema: set the connector's decimal.handling.mode to string, or value.converter.schemas.enable to true");
            case (JsonValueKind.Number, _) when !isNumeric && value.TryGetInt64(out var number):
                return Time(name, number, type, encoding?.Name);
            default:
                return null;
        }
    }

    private string? Time(string name, long number, EventColumnType type, string? encoding)
    {
        var isDay = encoding is "io.debezium.time.Date" or "org.apache.kafka.connect.data.Date"
            || (encoding is null && type == EventColumnType.Date);
        Int128? micros = encoding switch
        {
            _ when isDay => (Int128)number * DayMicros,
            "io.debezium.time.Timestamp" or "org.apache.kafka.connect.data.Timestamp" => (Int128)number * 1_000,
            "io.debezium.time.MicroTimestamp" => number,
            "io.debezium.time.NanoTimestamp" => StreamWindow.Floor(number, 1_000, 0) / 1_000,
            // Debezium never counts seconds, which a number of this magnitude would otherwise be taken for.
            null when _isDeclared && type == EventColumnType.Timestamp && number is > -100_000_000_000 and < 100_000_000_000 =>
                number * 1_000,
            _ => null,
        };
        if (micros is not { } time || type == EventColumnType.Boolean) return null;
        if (time < Micros.Of(DateTimeOffset.MinValue) || time > Micros.Of(DateTimeOffset.MaxValue))
            throw new InvalidDataException(
                $"the value of '{name}' is not between the years 1 and 9999. To read it, make the column BIGINT");
        var format = type == EventColumnType.Date || isDay ? "yyyy-MM-dd" : "yyyy-MM-dd HH:mm:ss.FFFFFF";
        return $"\"{Micros.ToTime((long)time).ToString(format, CultureInfo.InvariantCulture)}\"";
    }

    private static string Decimal(string name, JsonElement value, int scale)
    {
        if (value.ValueKind != JsonValueKind.String || !value.TryGetBytesFromBase64(out var bytes) || bytes.Length is 0 or > MaxDigits
            || scale is < -MaxDigits or > MaxDigits)
        {
            throw new InvalidDataException($"the value of '{name}' is not a decimal in Base64, as the event says it is");
        }

        var unscaled = new BigInteger(bytes, isUnsigned: false, isBigEndian: true) * BigInteger.Pow(10, Math.Max(0, -scale));
        var digits = BigInteger.Abs(unscaled).ToString(CultureInfo.InvariantCulture).PadLeft(Math.Max(0, scale) + 1, '0');
        return (unscaled.Sign < 0 ? "-" : "") + (scale > 0 ? digits.Insert(digits.Length - scale, ".") : digits);
    }

    private sealed record Schema(byte[] Bytes, IReadOnlyDictionary<string, ValueEncoding> Encodings);
}

/// <summary>A logical type in a Kafka Connect schema.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Scale">Of a decimal: the digits after the point.</param>
internal sealed record ValueEncoding(string Name, int Scale);
