using System.Buffers;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Apache.Arrow;
using Apache.Arrow.Types;

namespace Pipeline.Gateway;

/// <summary>Writes Arrow values in PostgreSQL's text format.</summary>
internal sealed class TextValues(TextStyle style)
{
    private static readonly SearchValues<byte> s_needQuotes = SearchValues.Create("{},\"\\ \t\n\r\v\f"u8);

    public ValueWriter Of(IArrowArray values, PgType type)
    {
        if (type == PgType.Int2Vector && values is ListArray vectors)
            return (to, row) => to.Text(string.Join(' ', ((Int16Array)vectors.GetSlicedValues(row)).Values.ToArray()));
        var write = type.Element is not null && ArrowValues.Lists(values) is var (items, rangeOf) ? Array(items, rangeOf) : Of(values);
        if (style.Encoding == ClientEncoding.Utf8) return write;
        return (to, row) =>
        {
            var start = to.Length;
            write(to, row);
            to.Transcode(start, style.Encoding);
        };
    }

    /// <summary>The digits of a decimal's magnitude before and after the point.</summary>
    public static (string Whole, string Fraction) Digits(Int128 unscaled, int scale)
    {
        var digits = unscaled.ToString(CultureInfo.InvariantCulture).TrimStart('-').PadLeft(scale + 1, '0');
        return (digits[..^scale], digits[^scale..]);
    }

    private ValueWriter Of(IArrowArray values) => values switch
    {
        _ when ArrowValues.Integers(values) is { } read => (to, row) => to.Format(read(row)),
        _ when ArrowValues.Decimals(values) is { } read => (to, row) => Decimal(to, read(row)),
        StringArray a => (to, row) => to.Bytes(a.GetBytes(row)),
        BinaryArray a => (to, row) => Convert.TryToHexStringLower(a.GetBytes(row), to.Text("\\x").Take(2 * a.GetValueLength(row)), out _),
        BooleanArray a => (to, row) => to.Byte(a.GetValue(row) == true ? 't' : 'f'),
        DoubleArray a => (to, row) => Float(to, a.Values[row], 1e15),
        FloatArray a => (to, row) => Float(to, a.Values[row], 1e6f),
        Date32Array a => (to, row) => TimeText.Date(to, a.Values[row]),
        Time64Array a when ArrowValues.Microseconds(a) is var read => (to, row) => TimeText.Time(to, read(row)),
        TimestampArray a when (ArrowValues.Microseconds(a), ((TimestampType)a.Data.DataType).IsTimeZoneAware) is var (read, hasZone) =>
            (to, row) => TimeText.Timestamp(to, read(row), hasZone ? style.Zone : null),
        MonthDayNanosecondIntervalArray a =>
            (to, row) => TimeText.Interval(to, a.Values[row].Months, a.Values[row].Days, a.Values[row].Nanoseconds / 1_000),
        DictionaryArray a when (Of(a.Dictionary), ArrowValues.Integers(a.Indices)!) is var (write, read) =>
            (to, row) => write(to, (int)read(row)),
        NullArray => (to, _) => to.Text("NULL"),
        StructArray or ListArray or FixedSizeListArray => Json(values),
        _ => throw PgException.Unsupported($"Values of the type {values.Data.DataType.Name} cannot be sent. Cast them to VARCHAR."),
    };

    // .NET also prints the shortest digits, but writes a capital E, and starts to use it later.
    private static void Float<T>(MessageWriter to, T value, T firstWithExponent)
        where T : System.Numerics.IFloatingPoint<T>
    {
        Span<byte> text = stackalloc byte[32];
        value.TryFormat(text, out var length, default, CultureInfo.InvariantCulture);
        text = text[..length];
        text.Replace((byte)'E', (byte)'e');
        if (!T.IsFinite(value) || T.Abs(value) < firstWithExponent || text.Contains((byte)'e'))
        {
            to.Bytes(text);
            return;
        }

        var parts = T.Abs(value).ToString(null, CultureInfo.InvariantCulture).Split('.');
        var mantissa = string.Concat(parts).Insert(1, ".").TrimEnd('0').TrimEnd('.');
        to.Text(T.IsNegative(value) ? "-" : "").Text(mantissa).Text("e+").Format(parts[0].Length - 1, "D2");
    }

    private static void Decimal(MessageWriter to, (Int128 Unscaled, int Scale) value)
    {
        var (whole, fraction) = Digits(value.Unscaled, value.Scale);
        to.Text(value.Unscaled < 0 ? "-" : "").Text(whole).Text(value.Scale > 0 ? "." : "").Text(fraction);
    }

    private ValueWriter Array(IArrowArray elements, Func<int, (int Start, int Count)> rangeOf)
    {
        var (write, element) = (Of(elements), new MessageWriter());
        return Sequence('{', '}', rangeOf, (to, i) =>
        {
            element.Clear();
            if (elements.IsNull(i)) element.Text("NULL");
            else write(element, i);
            var isQuoted = !elements.IsNull(i) && (element.Length == 0 || element.Written.ContainsAny(s_needQuotes)
                || System.Text.Ascii.EqualsIgnoreCase(element.Written, "null"u8));
            if (isQuoted) to.Byte('"');
            foreach (var character in element.Written) (character is (byte)'"' or (byte)'\\' ? to.Byte('\\') : to).Byte((char)character);
            if (isQuoted) to.Byte('"');
        });
    }

    private ValueWriter Json(IArrowArray values)
    {
        Nesting.EnsureStack();
        ValueWriter write = values switch
        {
            MapArray a when (JsonString(a.Keys), Json(a.Values)) is var (key, value) => Sequence(
                '{', '}', row => (a.ValueOffsets[row], a.GetValueLength(row)), (to, i) =>
                {
                    key(to, i);
                    value(to.Byte(':'), i);
                }),
            StructArray a => JsonObject(a),
            _ when ArrowValues.Lists(values) is var (elements, rangeOf) => Sequence('[', ']', rangeOf, Json(elements)),
            BooleanArray a => (to, row) => to.Text(a.GetValue(row) == true ? "true" : "false"),
            DoubleArray a when JsonString(a) is var quote => (to, row) => FiniteOr(to, row, a.Values[row], quote),
            FloatArray a when JsonString(a) is var quote => (to, row) => FiniteOr(to, row, a.Values[row], quote),
            _ when ArrowValues.Integers(values) is not null || ArrowValues.Decimals(values) is not null => Of(values),
            _ => JsonString(values),
        };
        return (to, row) =>
        {
            if (values.IsNull(row)) to.Text("null");
            else write(to, row);
        };
    }

    private static void FiniteOr<T>(MessageWriter to, int row, T value, ValueWriter otherwise)
        where T : System.Numerics.INumberBase<T>
    {
        if (T.IsFinite(value)) to.Format(value);
        else otherwise(to, row);
    }

    private ValueWriter JsonObject(StructArray values)
    {
        var fields = ((StructType)values.Data.DataType).Fields.Zip(values.Fields, (field, child) =>
            (Name: $"\"{JsonEncodedText.Encode(field.Name, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\":", Write: Json(child))).ToList();
        return (to, row) =>
        {
            to.Byte('{');
            foreach (var (index, (name, write)) in fields.Index()) write(to.Text(index > 0 ? "," : "").Text(name), row);
            to.Byte('}');
        };
    }

    private ValueWriter JsonString(IArrowArray values)
    {
        var (write, text) = (Of(values), new MessageWriter());
        return (to, row) =>
        {
            text.Clear();
            write(text, row);
            to.Byte('"')
                .Bytes(JsonEncodedText.Encode(text.Written, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).EncodedUtf8Bytes).Byte('"');
        };
    }

    private static ValueWriter Sequence(char open, char close, Func<int, (int Start, int Count)> rangeOf, ValueWriter write) => (to, row) =>
    {
        var (start, count) = rangeOf(row);
        to.Byte(open);
        for (var i = 0; i < count; i++) write(i > 0 ? to.Byte(',') : to, start + i);
        to.Byte(close);
    };
}
