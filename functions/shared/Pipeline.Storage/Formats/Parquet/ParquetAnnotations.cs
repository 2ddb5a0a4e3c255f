namespace Pipeline.Storage;

/// <summary>Reads the type annotations in a validated footer that DuckDB's type names do not show, such as a timestamp's unit.</summary>
/// <remarks>Field and enum numbers are those of parquet.thrift.</remarks>
internal static class ParquetAnnotations
{
    private const int Micros = 2;
    private const int Nanos = 3;

    /// <summary>Whether the file avoids encodings that Delta's types lack: timestamps in other units than microseconds, enums, half
    /// floats, fixed-length binaries, the null type and decimals of more than 38 digits.</summary>
    public static bool AreStandard(ParquetFooter footer) => Scan(footer.Bytes.Span, []);

    /// <summary>The footer with every local timestamp marked as UTC, which leaves its length and the data pages unchanged.</summary>
    /// <returns>Null if there is no such timestamp, or an embedded Arrow schema would contradict the change.</returns>
    public static byte[]? WithUtcTimestamps(ParquetFooter footer) =>
        footer.Bytes.Span.IndexOf("ARROW:schema"u8) >= 0 ? null : WithFlag(footer, flag => !flag.IsUtc, ThriftType.True);

    /// <summary>The footer with every UTC timestamp in nanoseconds marked as local: DuckDB keeps the nanoseconds only of those.</summary>
    /// <returns>Null if there is no such timestamp.</returns>
    public static byte[]? WithLocalNanoseconds(ParquetFooter footer) =>
        WithFlag(footer, flag => flag is { IsUtc: true, Unit: Nanos }, ThriftType.False);

    private static byte[]? WithFlag(ParquetFooter footer, Predicate<UtcFlag> isChanged, ThriftType value)
    {
        var flags = new List<UtcFlag>();
        Scan(footer.Bytes.Span, flags);
        if (!flags.Exists(isChanged))
            return null;
        var bytes = footer.Bytes.ToArray();
        // Thrift's compact protocol stores a boolean in the low bits of its field header.
        foreach (var flag in flags.FindAll(isChanged))
            bytes[flag.Position] = (byte)((bytes[flag.Position] & 0xF0) | (int)value);
        return bytes;
    }

    private static bool Scan(ReadOnlySpan<byte> footer, List<UtcFlag> flags)
    {
        var reader = new ThriftCompactReader(footer[..^FooterParser.TrailerLength]);
        reader.BeginStruct();
        for (var id = 0; reader.NextField(ref id, out var type);)
        {
            if (id != 2)
            {
                reader.Skip(type);
                continue;
            }

            var isStandard = true;
            for (var elements = reader.ReadListOf(ThriftType.Struct); elements > 0; elements--)
                isStandard &= SchemaElement(ref reader, flags);
            return isStandard;
        }

        return true;
    }

    private static bool SchemaElement(ref ThriftCompactReader reader, List<UtcFlag> flags)
    {
        const int FixedLength = 7, Enum = 4, Decimal = 5, TimestampMillis = 9, Null = 11;
        var (physical, converted, precision, logical, isMicros) = (-1, -1, 0, -1, true);
        reader.BeginStruct();
        for (var id = 0; reader.NextField(ref id, out var type);)
        {
            if (id == 1) physical = reader.ReadInt32();
            else if (id == 6) converted = reader.ReadInt32();
            else if (id == 8) precision = reader.ReadInt32();
            else if (id == 10) (logical, isMicros) = LogicalType(ref reader, flags);
            else reader.Skip(type);
        }

        return isMicros && precision <= 38 && converted is not (Enum or TimestampMillis) && logical is not (Enum or Null)
            && (physical != FixedLength || converted == Decimal || logical == Decimal);
    }

    private static (int Kind, bool IsMicros) LogicalType(ref ThriftCompactReader reader, List<UtcFlag> flags)
    {
        const int Timestamp = 8;
        var (kind, isMicros) = (-1, true);
        reader.BeginStruct();
        for (var id = 0; reader.NextField(ref id, out var type); kind = id)
        {
            if (id == Timestamp) isMicros = TimestampType(ref reader, flags);
            else reader.Skip(type);
        }

        return (kind, isMicros);
    }

    private static bool TimestampType(ref ThriftCompactReader reader, List<UtcFlag> flags)
    {
        UtcFlag? flag = null;
        var unit = 0;
        reader.BeginStruct();
        for (var (id, header) = (0, reader.Position); reader.NextField(ref id, out var type); header = reader.Position)
        {
            if (id == 1) flag = new UtcFlag(header, type == ThriftType.True);
            if (id != 2)
            {
                reader.Skip(type);
                continue;
            }

            reader.BeginStruct();
            for (var member = 0; reader.NextField(ref member, out var empty); unit = member)
                reader.Skip(empty);
        }

        if (flag is not null) flags.Add(flag with { Unit = unit });
        return unit == Micros;
    }

    /// <summary>A timestamp's field <c>isAdjustedToUTC</c>, by the position of its header.</summary>
    private sealed record UtcFlag(int Position, bool IsUtc, int Unit = 0);
}
