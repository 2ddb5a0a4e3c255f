using System.Buffers.Binary;
using Apache.Arrow;
using Apache.Arrow.Types;

namespace Pipeline.Gateway;

/// <summary>Writes a row's value, which is not null.</summary>
internal delegate void ValueWriter(MessageWriter to, int row);

/// <summary>The settings of a session that decide how values are written as text.</summary>
internal sealed record TextStyle(SessionZone Zone, ClientEncoding Encoding);

/// <summary>Reads the arrays that DuckDB exports, whatever their width or unit.</summary>
internal static class ArrowValues
{
    /// <summary>Null if the array is not of integers that fit a long.</summary>
    public static Func<int, long>? Integers(IArrowArray values) => values switch
    {
        Int64Array a => row => a.Values[row],
        Int32Array a => row => a.Values[row],
        Int16Array a => row => a.Values[row],
        Int8Array a => row => a.Values[row],
        UInt32Array a => row => a.Values[row],
        UInt16Array a => row => a.Values[row],
        UInt8Array a => row => a.Values[row],
        _ => null,
    };

    /// <summary>Null if the array is not of decimals or wide integers.</summary>
    public static Func<int, (Int128 Unscaled, int Scale)>? Decimals(IArrowArray values) => values switch
    {
        Decimal128Array a => row => (BinaryPrimitives.ReadInt128LittleEndian(a.GetBytes(row)), a.Scale),
        UInt64Array a => row => (a.Values[row], 0),
        _ => null,
    };

    /// <summary>Times in microseconds, PostgreSQL's resolution. Infinity stays plus or minus <see cref="long.MaxValue"/>.</summary>
    public static Func<int, long> Microseconds(PrimitiveArray<long> values) => ((TimeBasedType)values.Data.DataType).Unit switch
    {
        TimeUnit.Microsecond => row => values.Values[row],
        var unit => row => values.Values[row] switch
        {
            (long.MaxValue or -long.MaxValue) and var infinite => infinite,
            var value when unit == TimeUnit.Nanosecond => (value / 1_000) - (value % 1_000 < 0 ? 1 : 0),
            var value => checked(value * (unit == TimeUnit.Second ? 1_000_000 : 1_000)),
        },
    };

    /// <summary>The elements of all lists, and those of a row; null if the array is not of lists.</summary>
    public static (IArrowArray Elements, Func<int, (int Start, int Count)> Of)? Lists(IArrowArray values) => values switch
    {
        ListArray a => (a.Values, row => (a.ValueOffsets[row], a.GetValueLength(row))),
        FixedSizeListArray a when ((FixedSizeListType)a.Data.DataType).ListSize is var size =>
            (a.Values, row => ((a.Offset + row) * size, size)),
        _ => null,
    };
}
