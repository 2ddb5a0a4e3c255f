using System.Text;
using Codec = Parquet.Meta.CompressionCodec;
using PageEncoding = Parquet.Meta.Encoding;
using PhysicalType = Parquet.Meta.Type;

namespace Pipeline.Storage;

/// <summary>
/// Rejects new Parquet files with a codec or an encoding that DuckDB cannot decode. It is not part of reading a footer, because the other
/// columns of a file that is already stored stay readable.
/// </summary>
internal static class EncodingGuard
{
    // Field numbers in parquet.thrift.
    private const int RowGroups = 4;
    private const int Columns = 1;
    private const int MetaData = 3;

    /// <summary>Checks a stored file.</summary>
    /// <exception cref="CorruptParquetException">No query could read one of its columns.</exception>
    public static void Check(DatasetFile file) => Check(file.Footer, DatasetUploads.ShownName(file.Object.Path));

    /// <summary>Checks a file by its footer.</summary>
    /// <exception cref="CorruptParquetException">No query could read one of its columns.</exception>
    public static void Check(ParquetFooter footer, string name)
    {
        if (LegacyCalendar.Find(footer) is { } julian) throw new CorruptParquetException(name, julian);
        try
        {
            var reader = new ThriftCompactReader(footer.Bytes.Span);
            Descend(ref reader, [RowGroups, Columns, MetaData]);
        }
        catch (InvalidDataException e)
        {
            throw new CorruptParquetException(name, e.Message, e);
        }
    }

    // Follows fields that are structs or lists of structs.
    private static void Descend(ref ThriftCompactReader reader, scoped ReadOnlySpan<int> path)
    {
        Nesting.EnsureStack();
        reader.BeginStruct();
        if (path.IsEmpty)
        {
            CheckChunk(ref reader);
            return;
        }

        for (var id = 0; reader.NextField(ref id, out var type);)
        {
            if (id != path[0])
            {
                reader.Skip(type);
                continue;
            }

            for (var left = type == ThriftType.List ? reader.ReadListOf(ThriftType.Struct) : 1; left > 0; left--)
                Descend(ref reader, path[1..]);
        }
    }

    private static void CheckChunk(ref ThriftCompactReader reader)
    {
        var (physical, codec, values) = (default(PhysicalType), Codec.UNCOMPRESSED, 0L);
        var encodings = new List<PageEncoding>();
        var path = new List<string>();
        for (var id = 0; reader.NextField(ref id, out var type);)
        {
            switch (id, type)
            {
                case (1, ThriftType.Int32): physical = (PhysicalType)reader.ReadInt32(); break;
                case (2, ThriftType.List):
                    for (var left = reader.ReadListOf(ThriftType.Int32); left > 0; left--) encodings.Add((PageEncoding)reader.ReadInt32());
                    break;
                case (3, ThriftType.List):
                    for (var left = reader.ReadListOf(ThriftType.Binary); left > 0; left--)
                        path.Add(Encoding.UTF8.GetString(reader.ReadBinary()));
                    break;
                case (4, ThriftType.Int32): codec = (Codec)reader.ReadInt32(); break;
                case (5, ThriftType.Int64): values = reader.ReadInt64(); break;
                default: reader.Skip(type); break;
            }
        }

        if (values > 0 && Obstacle(physical, codec, encodings) is { } obstacle)
            throw new InvalidDataException($"its column '{string.Join('.', path)}' {obstacle}");
    }

    private static string? Obstacle(PhysicalType type, Codec codec, List<PageEncoding> encodings)
    {
        if (codec is not (Codec.UNCOMPRESSED or Codec.SNAPPY or Codec.GZIP or Codec.BROTLI or Codec.ZSTD or Codec.LZ4_RAW))
        {
            var shown = codec == Codec.LZ4 ? "Hadoop's LZ4" : $"the codec {codec}";
            return $"is compressed with {shown}, which queries cannot read. Choose snappy, zstd, gzip, brotli or lz4_raw";
        }

        return encodings.Where(encoding => !IsDecoded(encoding, type))
            .Select(encoding => $"has {type} values in the encoding {encoding}, which queries cannot read. Choose the default encoding")
            .FirstOrDefault();
    }

    private static bool IsDecoded(PageEncoding encoding, PhysicalType type) => encoding switch
    {
        PageEncoding.BYTE_STREAM_SPLIT => type is PhysicalType.FLOAT or PhysicalType.DOUBLE,
        _ => encoding is >= PageEncoding.PLAIN and <= PageEncoding.RLE_DICTIONARY,
    };
}
