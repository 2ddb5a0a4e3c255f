using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using Apache.Arrow;
using Apache.Arrow.Arrays;
using Apache.Arrow.Types;
using Pipeline.Sql;
using static Pipeline.Storage.ScalarText;

namespace Pipeline.Storage;

/// <summary>Spells the values of an Arrow column, or those nested in it, as <see cref="CellCast"/> reads them.</summary>
internal sealed class ArrowCells
{
    private readonly IArrowType _type;
    private readonly string _column;
    private readonly ReadReport _report;
    private readonly List<ArrowCells> _children;
    private bool _hasNanoseconds;

    /// <param name="type">The values' type.</param>
    /// <param name="column">The column's name.</param>
    /// <param name="report">Takes the values that change.</param>
    public ArrowCells(IArrowType type, string column, ReadReport report)
    {
        _type = type is DictionaryType dictionary ? dictionary.ValueType : type;
        _column = column;
        _report = report;
        _children = [.. (_type as NestedType)?.Fields.Select(field => new ArrowCells(field.DataType, column, report)) ?? []];
    }

    /// <summary>The SQL type that holds the values which have been spelled.</summary>
    public string SqlType => _type switch
    {
        BooleanType => "BOOLEAN",
        Int8Type => "TINYINT",
        Int16Type => "SMALLINT",
        Int32Type => "INTEGER",
        Int64Type => "BIGINT",
        UInt8Type => "UTINYINT",
        UInt16Type => "USMALLINT",
        UInt32Type => "UINTEGER",
        UInt64Type => "UBIGINT",
        FloatType or HalfFloatType => "FLOAT",
        DoubleType => "DOUBLE",
        _ when DecimalOf(_type) is var (precision, scale) => DecimalType(precision, scale),
        Date32Type or Date64Type => "DATE",
        TimestampType { Timezone.Length: > 0 } => "TIMESTAMP WITH TIME ZONE",
        TimestampType => _hasNanoseconds ? "TIMESTAMP_NS" : "TIMESTAMP",
        Time32Type or Time64Type => "TIME",
        DurationType or IntervalType => "INTERVAL",
        BinaryType or LargeBinaryType or BinaryViewType or FixedSizeBinaryType => "BLOB",
        MapType when HasScalarKeys => $"MAP({_children[0]._children[0].SqlType}, {_children[0]._children[1].SqlType})",
        MapType or ListType or LargeListType or FixedSizeListType { ListSize: 0 } => $"{_children[0].SqlType}[]",
        FixedSizeListType list => $"{_children[0].SqlType}[{SqlText.Number(list.ListSize)}]",
        StructType row =>
            $"STRUCT({string.Join(", ", row.Fields.Zip(_children, (child, cells) => $"{SqlText.Name(child.Name)} {cells.SqlType}"))})",
        _ => "VARCHAR",
    };

    // A map with other keys is read as the list of its entries.
    private bool HasScalarKeys => _children[0]._children[0]._type is not NestedType;

    /// <summary>Spells a value; null for null.</summary>
    /// <exception cref="NotSupportedException">No column can have its type.</exception>
    public string? Spell(IArrowArray array, int i) => array switch
    {
        NullArray => null,
        _ when array.IsNull(i) => null,
        DictionaryArray values => Spell(values.Dictionary, int.Parse(Scalar(values.Indices, i), CultureInfo.InvariantCulture)),
        MapArray values when HasScalarKeys => Map(values.KeyValues, values.ValueOffsets[i], values.ValueOffsets[i + 1]),
        ListArray values => List(values.Values, values.ValueOffsets[i], values.ValueOffsets[i + 1]),
        LargeListArray values => List(values.Values, checked((int)values.ValueOffsets[i]), checked((int)values.ValueOffsets[i + 1])),
        FixedSizeListArray values when _type is FixedSizeListType { ListSize: var size } =>
            List(values.Values, checked((values.Offset + i) * size), checked((values.Offset + i + 1) * size)),
        StructArray values => $"{{{string.Join(',', ((StructType)_type).Fields.Select((field, f) =>
            $"{NestedSpeller.Quote(field.Name)}:{_children[f].Json(values.Fields[f], i)}"))}}}",
        _ => Scalar(array, i),
    };

    private string Json(IArrowArray array, int i) => Spell(array, i) switch
    {
        null => "null",
        var nested when _type is NestedType => nested,
        var scalar => NestedSpeller.Quote(scalar),
    };

    private string List(IArrowArray values, int first, int end) =>
        $"[{string.Join(',', Range(values, first, end).Select(i => _children[0].Json(values, i)))}]";

    private string Map(StructArray entries, int first, int end)
    {
        var parts = _children[0]._children;
        var members = Range(entries, first, end)
            .Select(i => $"{parts[0].Json(entries.Fields[0], i)}:{parts[1].Json(entries.Fields[1], i)}");
        return $"{{{string.Join(',', members)}}}";
    }

    private static IEnumerable<int> Range(IArrowArray values, int first, int end) => first >= 0 && end <= values.Length
        ? Enumerable.Range(first, end - first) : throw new InvalidDataException("A list lies outside its values.");

    private string Scalar(IArrowArray array, int i) => array switch
    {
        BooleanArray values => values.GetValue(i) == true ? "true" : "false",
        Int8Array values => Print(values.Values[i]),
        Int16Array values => Print(values.Values[i]),
        Int32Array values => Print(values.Values[i]),
        Int64Array values => Print(values.Values[i]),
        UInt8Array values => Print(values.Values[i]),
        UInt16Array values => Print(values.Values[i]),
        UInt32Array values => Print(values.Values[i]),
        UInt64Array values => Print(values.Values[i]),
        HalfFloatArray values => Print((float)values.Values[i]),
        FloatArray values => Print(values.Values[i]),
        DoubleArray values => Print(values.Values[i]),
        Date32Array values => Infinite(values.Values[i], int.MaxValue) ?? Date(values.Values[i]),
        Date64Array values => Timestamp(values.Values[i], TimeUnit.Millisecond, keepsNanoseconds: false),
        TimestampArray values when _type is TimestampType type =>
            Timestamp(values.Values[i], type.Unit, keepsNanoseconds: string.IsNullOrEmpty(type.Timezone)),
        Time32Array values => Time(Microseconds(Nanoseconds(values.Values[i], ((Time32Type)_type).Unit)) * NanosecondsPerMicrosecond),
        Time64Array values => Time(Microseconds(Nanoseconds(values.Values[i], ((Time64Type)_type).Unit)) * NanosecondsPerMicrosecond),
        DurationArray values => Interval(0, 0, Nanoseconds(values.Values[i], ((DurationType)_type).Unit)),
        YearMonthIntervalArray values => Interval(values.Values[i].Months, 0, 0),
        DayTimeIntervalArray values => Interval(0, values.Values[i].Days, Nanoseconds(values.Values[i].Milliseconds, TimeUnit.Millisecond)),
        MonthDayNanosecondIntervalArray values => Interval(values.Values[i].Months, values.Values[i].Days, values.Values[i].Nanoseconds),
        // Strings are binary arrays, too, and decimals arrays of bytes.
        StringArray or LargeStringArray or StringViewArray => Encoding.UTF8.GetString(Bytes(array, i)),
        BinaryArray or LargeBinaryArray or BinaryViewArray => BlobSpeller.Escape(Bytes(array, i)),
        FixedSizeBinaryArray values when DecimalOf(_type) is var (_, scale) => Decimal(new BigInteger(values.GetBytes(i)), scale),
        FixedSizeBinaryArray values => BlobSpeller.Escape(values.GetBytes(i)),
        _ => throw new NotSupportedException(
            $"Column '{_column}' has the unsupported type {array.Data.DataType.Name}. Save the table as Parquet."),
    };

    private static (int Precision, int Scale)? DecimalOf(IArrowType type) => type switch
    {
        Decimal32Type number => (number.Precision, number.Scale),
        Decimal64Type number => (number.Precision, number.Scale),
        Decimal128Type number => (number.Precision, number.Scale),
        Decimal256Type number => (number.Precision, number.Scale),
        _ => null,
    };

    // DuckDB writes infinity as the largest number.
    private static string? Infinite(long value, long max) => (value == max, value == -max) switch
    {
        (true, _) => "infinity",
        (_, true) => "-infinity",
        _ => null,
    };

    private static Int128 Nanoseconds(long value, TimeUnit unit) => (Int128)value * unit switch
    {
        TimeUnit.Second => NanosecondsPerSecond,
        TimeUnit.Millisecond => 1_000_000,
        TimeUnit.Microsecond => NanosecondsPerMicrosecond,
        _ => 1,
    };

    private long Microseconds(Int128 nanoseconds)
    {
        if (nanoseconds % NanosecondsPerMicrosecond != 0) _report.Count(CellChange.TruncatedNanoseconds, _column);
        return checked((long)(nanoseconds / NanosecondsPerMicrosecond));
    }

    private string Interval(int months, int days, Int128 nanoseconds) =>
        $"{Print(months)} months {Print(days)} days {Print(Microseconds(nanoseconds))} microseconds";

    private string Timestamp(long value, TimeUnit unit, bool keepsNanoseconds)
    {
        if (Infinite(value, long.MaxValue) is { } infinite) return infinite;
        var (date, ofDay) = SplitDay(Nanoseconds(value, unit));
        _hasNanoseconds |= ofDay % NanosecondsPerMicrosecond != 0;
        return $"{date} {Time(keepsNanoseconds ? ofDay : Microseconds(ofDay) * NanosecondsPerMicrosecond)}";
    }

    // Apache.Arrow trusts the offsets in a file, and reads outside its buffers if they are corrupt. Slicing checks them.
    private static ReadOnlySpan<byte> Bytes(IArrowArray array, int i)
    {
        var (buffers, at) = (array.Data.Buffers, array.Offset + i);
        switch (array)
        {
            case BinaryArray:
                var offsets = MemoryMarshal.Cast<byte, int>(buffers[1].Span);
                return buffers[2].Span[offsets[at]..offsets[at + 1]];
            case LargeBinaryArray:
                var large = MemoryMarshal.Cast<byte, long>(buffers[1].Span);
                return buffers[2].Span[checked((int)large[at])..checked((int)large[at + 1])];
            default:
                // A view is a length, then up to 12 bytes, or a prefix, a buffer index and an offset.
                var view = buffers[1].Span.Slice(checked(16 * at), 16);
                var fields = MemoryMarshal.Cast<byte, int>(view);
                return fields[0] <= 12 ? view.Slice(4, fields[0]) : buffers[2 + fields[2]].Span.Slice(fields[3], fields[0]);
        }
    }
}
