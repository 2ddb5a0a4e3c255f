using System.Buffers.Binary;
using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>For values that DuckDB and .NET lay out alike.</summary>
internal sealed unsafe class PrimitiveCodec<T>(string type) : VectorCodec<T>(type)
    where T : unmanaged
{
    public override T ReadValue(int row) => ((T*)Data)[row];

    public override void WriteValue(int row, T value) => ((T*)Data)[row] = value;
}

/// <summary>For values that DuckDB stores as a <typeparamref name="TStored"/>.</summary>
internal sealed unsafe class ConvertingCodec<T, TStored>(string type, Func<TStored, T> decode, Func<T, TStored> encode)
    : VectorCodec<T>(type)
    where TStored : unmanaged
{
    public override T ReadValue(int row)
    {
        try
        {
            return decode(((TStored*)Data)[row]);
        }
        catch (Exception e) when (e is OverflowException or ArgumentOutOfRangeException)
        {
            throw new InvalidCastException($"A value of type {VectorType} does not fit a {typeof(T).Name}. Cast it to VARCHAR.", e);
        }
    }

    public override void WriteValue(int row, T value) => ((TStored*)Data)[row] = encode(value);
}

/// <summary>The codecs of numbers, times and UUIDs.</summary>
internal static class FixedWidthCodecs
{
    private const long TicksPerMicro = TimeSpan.TicksPerMicrosecond;
    private const int EpochDay = 719_162;
    private const long EpochMicros = EpochDay * TimeSpan.MicrosecondsPerDay;

    // DuckDB flips this bit of a UUID, so that signed integers sort like its text.
    private static readonly Int128 s_signBit = Int128.MinValue;

    private static readonly Dictionary<Type, Func<VectorCodec>> s_all = new(
    [
        Primitive<bool>("BOOLEAN"),
        Primitive<sbyte>("TINYINT"),
        Primitive<short>("SMALLINT"),
        Primitive<int>("INTEGER"),
        Primitive<long>("BIGINT"),
        Primitive<byte>("UTINYINT"),
        Primitive<ushort>("USMALLINT"),
        Primitive<uint>("UINTEGER"),
        Primitive<ulong>("UBIGINT"),
        Primitive<float>("FLOAT"),
        Primitive<double>("DOUBLE"),
        Converting<DateOnly, int>("DATE", days => DateOnly.FromDayNumber(checked(days + EpochDay)), date => date.DayNumber - EpochDay),
        Converting<TimeOnly, long>("TIME", micros => new TimeOnly(micros * TicksPerMicro), time => time.Ticks / TicksPerMicro),
        Converting<DateTime, long>("TIMESTAMP", ToDateTime, ToMicros),
        Converting<DateTimeOffset, long>(
            "TIMESTAMP WITH TIME ZONE", micros => new(ToDateTime(micros), TimeSpan.Zero), time => ToMicros(time.UtcDateTime)),
        Converting<TimeSpan, DuckDBInterval>(
            "INTERVAL", ToTimeSpan, span => new(0, span.Days, (ulong)(span.Ticks % TimeSpan.TicksPerDay / TicksPerMicro))),
        Converting<Guid, Int128>("UUID", ToGuid, id => BinaryPrimitives.ReadInt128BigEndian(id.ToByteArray(bigEndian: true)) ^ s_signBit),
    ]);

    /// <summary>A new codec; null for another type.</summary>
    public static VectorCodec? Create(Type type) => s_all.GetValueOrDefault(type)?.Invoke();

    private static KeyValuePair<Type, Func<VectorCodec>> Primitive<T>(string type)
        where T : unmanaged => new(typeof(T), () => new PrimitiveCodec<T>(type));

    private static KeyValuePair<Type, Func<VectorCodec>> Converting<T, TStored>(
        string type, Func<TStored, T> decode, Func<T, TStored> encode)
        where TStored : unmanaged => new(typeof(T), () => new ConvertingCodec<T, TStored>(type, decode, encode));

    private static DateTime ToDateTime(long micros) => new(checked((micros + EpochMicros) * TicksPerMicro));

    private static long ToMicros(DateTime time) => (time.Ticks / TicksPerMicro) - EpochMicros;

    private static TimeSpan ToTimeSpan(DuckDBInterval interval) => interval.Months == 0
        ? TimeSpan.FromDays(interval.Days) + TimeSpan.FromMicroseconds((long)interval.Micros)
        : throw new InvalidCastException("An interval has months, which a TimeSpan cannot hold. Cast it to VARCHAR.");

    private static Guid ToGuid(Int128 stored)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteInt128BigEndian(bytes, stored ^ s_signBit);
        return new Guid(bytes, bigEndian: true);
    }
}
