using System.Globalization;
using Apache.Arrow;

namespace Pipeline.Gateway;

/// <summary>Writes Arrow values in PostgreSQL's binary format.</summary>
internal static class BinaryValues
{
    /// <summary>The sign of a negative <c>numeric</c>.</summary>
    public const int Negative = 0x4000;

    public static ValueWriter Of(IArrowArray values, PgType type, TextStyle style) => values switch
    {
        // For these, both formats are the same.
        _ when type.DuckDb is "VARCHAR" or "JSON" => new TextValues(style).Of(values, type),
        _ when ArrowValues.Integers(values) is { } read => type.Length switch
        {
            2 => (to, row) => to.Int16((int)read(row)),
            4 => (to, row) => to.Int32((int)read(row)),
            _ => (to, row) => to.Int64(read(row)),
        },
        _ when ArrowValues.Decimals(values) is { } read => (to, row) => Numeric(to, read(row)),
        _ when ArrowValues.Lists(values) is var (elements, rangeOf) => Array(elements, rangeOf, type, style),
        StringArray uuids => (to, row) => Guid.Parse(uuids.GetBytes(row)).TryWriteBytes(to.Take(16), bigEndian: true, out _),
        BinaryArray a => (to, row) => to.Bytes(a.GetBytes(row)),
        BooleanArray a => (to, row) => to.Byte(a.GetValue(row) == true ? '\x01' : '\0'),
        DoubleArray a => (to, row) => to.Int64(BitConverter.DoubleToInt64Bits(a.Values[row])),
        FloatArray a => (to, row) => to.Int32(BitConverter.SingleToInt32Bits(a.Values[row])),
        Date32Array a => (to, row) => to.Int32(a.Values[row] switch
        {
            int.MaxValue => int.MaxValue,
            -int.MaxValue => int.MinValue,
            var days => checked(days - TimeText.EpochDays),
        }),
        Time64Array a when ArrowValues.Microseconds(a) is var read => (to, row) => to.Int64(read(row)),
        TimestampArray a when ArrowValues.Microseconds(a) is var read => (to, row) => to.Int64(read(row) switch
        {
            long.MaxValue => long.MaxValue,
            -long.MaxValue => long.MinValue,
            var microseconds => checked(microseconds - TimeText.EpochMicroseconds),
        }),
        MonthDayNanosecondIntervalArray a =>
            (to, row) => to.Int64(a.Values[row].Nanoseconds / 1_000).Int32(a.Values[row].Days).Int32(a.Values[row].Months),
        _ => throw PgException.Unsupported($"Values of the type {values.Data.DataType.Name} cannot be sent. Cast them to VARCHAR."),
    };

    /// <summary>Writes a value behind its length, as rows of either format and binary arrays have it.</summary>
    public static void WriteField(MessageWriter to, IArrowArray values, int row, ValueWriter write)
    {
        if (values.IsNull(row))
        {
            to.Int32(-1);
            return;
        }

        var start = to.BeginValue();
        write(to, row);
        to.EndValue(start);
    }

    // Digits to the base 10,000, and the exponent of the first.
    private static void Numeric(MessageWriter to, (Int128 Unscaled, int Scale) value)
    {
        var (whole, fraction) = TextValues.Digits(value.Unscaled, value.Scale);
        var (wholeGroups, fractionGroups) = ((whole.Length + 3) / 4, (fraction.Length + 3) / 4);
        var digits = whole.PadLeft(4 * wholeGroups, '0') + fraction.PadRight(4 * fractionGroups, '0');
        var (first, last) = (digits.AsSpan().IndexOfAnyExcept('0') / 4, digits.AsSpan().LastIndexOfAnyExcept('0') / 4);
        var count = value.Unscaled == 0 ? 0 : last - first + 1;
        to.Int16(count).Int16(count == 0 ? 0 : wholeGroups - first - 1).Int16(value.Unscaled < 0 ? Negative : 0).Int16(value.Scale);
        for (var i = 0; i < count; i++) to.Int16(int.Parse(digits.AsSpan(4 * (first + i), 4), CultureInfo.InvariantCulture));
    }

    private static ValueWriter Array(IArrowArray elements, Func<int, (int Start, int Count)> rangeOf, PgType type, TextStyle style)
    {
        var write = Of(elements, type.Element!, style);
        return (to, row) =>
        {
            var (start, count) = rangeOf(row);
            to.Int32(count == 0 ? 0 : 1).Int32(Enumerable.Range(start, count).Any(elements.IsNull) ? 1 : 0).Int32(type.Element!.Oid);
            if (count > 0) to.Int32(count).Int32(type == PgType.Int2Vector ? 0 : 1);
            for (var i = start; i < start + count; i++) WriteField(to, elements, i, write);
        };
    }
}
