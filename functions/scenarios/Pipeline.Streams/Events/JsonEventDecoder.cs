using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>Events that are JSON objects. Fields that no column names are passed over; a field that is missing or null is null.</summary>
/// <remarks>Numbers may be texts. A TIMESTAMP is an ISO 8601 text, or a number since 1970 whose unit its magnitude tells. A VARCHAR takes every value: what is
/// no text, as its JSON. Nothing else is converted: a value of another type is a fault.</remarks>
internal sealed class JsonEventDecoder : EventDecoder
{
    private static readonly JsonReaderState s_severalValues =
        new(new JsonReaderOptions { AllowMultipleValues = true, MaxDepth = Nesting.MaxDepth });

    // Where events differ in layout, learning one is rare enough to cost nothing.
    private const int MaxMissesBetweenLayouts = 1_024;

    private readonly JsonFieldTree _fields;

    // Columns whose value comes from a field in another case: it counts unless the event has the column's own field, too.
    private readonly HashSet<int> _inOtherCase = [];
    private byte[] _unescaped = new byte[256];
    private JsonLayout? _layout;
    private int _misses;
    private int _missesToLearn = 1;

    public JsonEventDecoder(IReadOnlyList<EventColumnSchema> schema, int timeColumn, IReadOnlyList<IReadOnlyList<string>> paths)
        : base(schema, timeColumn) => _fields = JsonFieldTree.Of(paths);

    /// <inheritdoc/>
    protected override string? Read(ReadOnlySpan<byte> body, EventBatch batch)
    {
        if (_layout is { } layout)
        {
            if (TryRead(layout, body, batch))
                return null;
            Restart(batch);
        }
        var reason = Parse(body, batch);
        if (reason is null && ++_misses >= _missesToLearn)
            (_layout, _misses, _missesToLearn) = (JsonLayout.Of(body, _fields), 0, Math.Min(2 * _missesToLearn, MaxMissesBetweenLayouts));
        return reason;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private bool TryRead(JsonLayout layout, ReadOnlySpan<byte> rest, EventBatch batch)
    {
        foreach (var (before, columns) in layout.Slots)
        {
            if (!rest.StartsWith(before))
                return false;
            rest = rest[before.Length..];
            var token = JsonLayout.ReadScalar(ref rest, out var value);
            if (token == JsonTokenType.None)
                return false;
            foreach (var column in columns)
            {
                if (!TryAppend(token, value, column, batch.Column(column)))
                    return false;
            }
        }
        return rest.SequenceEqual(layout.End);
    }

    private string? Parse(ReadOnlySpan<byte> body, EventBatch batch)
    {
        _inOtherCase.Clear();
        var reader = new Utf8JsonReader(body, isFinalBlock: true, s_severalValues);
        try
        {
            var kind = reader.Read() ? reader.TokenType : JsonTokenType.None;
            if (kind != JsonTokenType.StartObject)
                return kind == JsonTokenType.StartArray && reader.Read() && reader.TokenType == JsonTokenType.EndArray ? "the event is an empty array" : $"the event is {Kind(kind)}, not a JSON object";
            if (ReadObject(ref reader, body, _fields, batch) is { } reason)
                return reason;
            return reader.Read() ? "there is extra data after the JSON object" : null;
        }
        catch (JsonException) when (JsonDepthScanner.IsTooDeep(body))
        {
            return $"the event is {Nesting.TooDeep}";
        }
        catch (JsonException e)
        {
            return body.IsEmpty ? "the event is empty" : $"the event is not well-formed JSON (byte {e.BytePositionInLine + 1} of line {e.LineNumber + 1})";
        }
        catch (InvalidOperationException)
        {
            return "a field name contains an unpaired surrogate"; // The reader has no milder way to say so.
        }
    }

    private string? ReadObject(ref Utf8JsonReader reader, ReadOnlySpan<byte> body, JsonFieldTree fields, EventBatch batch)
    {
        fields.Begin();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var field = fields.Find(ref reader, out var isExact);
            reader.Read();
            if (field < 0)
            {
                reader.Skip();
                continue;
            }
            var children = fields.Children(field);
            if (children is not null && reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.Null))
                return $"a field with nested fields is {Kind(reader.TokenType)}, not an object";
            if (AppendAll(ref reader, body, fields.Columns(field), isExact, batch) is { } reason)
                return reason;
            if (children is null || reader.TokenType != JsonTokenType.StartObject)
                reader.Skip();
            else if (ReadObject(ref reader, body, children, batch) is { } inner)
                return inner;
        }
        return null;
    }

    private string? AppendAll(ref Utf8JsonReader reader, ReadOnlySpan<byte> body, List<int> columns, bool isExact, EventBatch batch)
    {
        foreach (var column in CollectionsMarshal.AsSpan(columns))
        {
            var values = batch.Columns[column];
            if (values.Count > batch.Count)
            {
                if (!isExact)
                    continue;
                if (!_inOtherCase.Remove(column))
                    return $"the field for '{values.Name}' appears twice";
                values.Truncate(batch.Count);
            }
            if (!isExact)
                _inOtherCase.Add(column);
            if (!TryAppend(ref reader, body, column, values))
                return WrongType(values.Schema, Kind(reader.TokenType) + Shown(ref reader));
        }
        return null;
    }

    private bool TryAppend(ref Utf8JsonReader reader, ReadOnlySpan<byte> body, int column, EventColumn values)
    {
        var token = reader.TokenType;
        var jsonType = token == JsonTokenType.Null ? null : values.Schema.JsonType;
        if (jsonType is not null
            || (values.Type == EventColumnType.Varchar && token is JsonTokenType.StartObject or JsonTokenType.StartArray))
        {
            var ahead = reader;
            ahead.Skip();
            var json = body[(int)reader.TokenStartIndex..(int)ahead.BytesConsumed];
            return (jsonType is null || jsonType.Fits(json)) && values.TryAppend(json);
        }
        if (values.Type != EventColumnType.Varchar || !reader.ValueIsEscaped)
            return TryAppend(token, reader.ValueSpan, column, values);
        if (_unescaped.Length < reader.ValueSpan.Length)
            _unescaped = new byte[reader.ValueSpan.Length * 2];
        try
        {
            return values.TryAppend(_unescaped.AsSpan(0, reader.CopyString(_unescaped)));
        }
        catch (InvalidOperationException)
        {
            return false; // half of a surrogate pair
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private bool TryAppend(JsonTokenType token, ReadOnlySpan<byte> value, int column, EventColumn values)
    {
        if (token == JsonTokenType.Null)
        {
            values.AppendNull();
            return true;
        }
        var isNumeric = token is JsonTokenType.Number or JsonTokenType.String;
        switch (values.Type)
        {
            case EventColumnType.BigInt when isNumeric && EventValues.TryWhole(value, out var whole):
                values.Append(whole);
                return true;
            case EventColumnType.Double when isNumeric && EventValues.TryDouble(value, out var number):
                values.Append(number);
                return true;
            case EventColumnType.Boolean when token is JsonTokenType.True or JsonTokenType.False:
                values.Append(token == JsonTokenType.True);
                return true;
            case EventColumnType.Decimal when isNumeric && EventValues.TryDecimal(value, values.Schema, out var unscaled):
                values.Append(unscaled);
                return true;
            case EventColumnType.Date when token == JsonTokenType.String && EventValues.TryDate(value, out var days):
                values.Append(days);
                return true;
            case EventColumnType.Timestamp when token == JsonTokenType.String && TryTime(value, out var micros, out var unit):
                return TryAppendTime(values, column, micros, unit);
            case EventColumnType.Timestamp when token == JsonTokenType.Number && EpochTime.TryRead(value, out var micros, out var unit):
                return TryAppendTime(values, column, micros, unit);
            case EventColumnType.Varchar when values.Schema.JsonType is null:
                return values.TryAppend(value);
            default:
                return false;
        }
    }

    private static string Shown(ref Utf8JsonReader reader) =>
        reader.TokenType is JsonTokenType.Number or JsonTokenType.String ? $" ({Show(reader.ValueSpan)})" : "";

    private static string Kind(JsonTokenType token) => token switch
    {
        JsonTokenType.StartObject => "an object",
        JsonTokenType.StartArray => "an array",
        JsonTokenType.String => "a string",
        JsonTokenType.Number => "a number",
        JsonTokenType.True or JsonTokenType.False => "a boolean",
        JsonTokenType.Null => "null",
        _ => "empty",
    };
}
