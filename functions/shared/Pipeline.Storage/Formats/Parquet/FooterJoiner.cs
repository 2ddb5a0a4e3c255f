using System.Buffers.Binary;

namespace Pipeline.Storage;

/// <summary>Makes the footer of a file that has the row groups of several, which DuckDB wrote with the same columns.</summary>
/// <remarks>Field numbers are those of parquet.thrift. DuckDB writes no page indexes, which would have offsets of their own.</remarks>
internal sealed class FooterJoiner
{
    private const int RowCount = 3;
    private const int RowGroups = 4;

    private readonly List<byte[]> _rowGroups = [];
    private ParquetFooter? _first;
    private long _rows;

    /// <summary>Adds the row groups of a file.</summary>
    /// <param name="footer">Its footer.</param>
    /// <param name="shift">How many bytes further back its data lies in the joined file.</param>
    public void Add(ParquetFooter footer, long shift)
    {
        _first ??= footer;
        _rows += footer.Rows;
        var metadata = footer.Bytes.Span[..^FooterParser.TrailerLength];
        var reader = new ThriftCompactReader(metadata);
        reader.BeginStruct();
        for (var id = 0; reader.NextField(ref id, out var type) && id != RowGroups;) reader.Skip(type);
        for (var groups = reader.ReadListOf(ThriftType.Struct); groups > 0; groups--)
        {
            var (copied, offsets) = (reader.Position, new List<Offset>());
            ReadRowGroup(ref reader, offsets);
            using var group = new MemoryStream();
            // Zero stands for no offset.
            foreach (var offset in offsets.Where(offset => offset.Value != 0))
            {
                group.Write(metadata[copied..offset.Start]);
                group.WriteZigZag(offset.Value + shift);
                copied = offset.End;
            }

            group.Write(metadata[copied..reader.Position]);
            _rowGroups.Add(group.ToArray());
        }
    }

    /// <summary>The footer, with its trailer.</summary>
    public byte[] Build()
    {
        var footer = _first!.Bytes.Span;
        using var output = new MemoryStream();
        var reader = new ThriftCompactReader(footer);
        var copied = 0;
        reader.BeginStruct();
        for (var id = 0; reader.NextField(ref id, out var type); copied = reader.Position)
        {
            var start = reader.Position;
            reader.Skip(type);
            output.Write(footer[copied..(id is RowCount or RowGroups ? start : reader.Position)]);
            if (id == RowCount) output.WriteZigZag(_rows);
            if (id != RowGroups) continue;
            output.WriteListHead(_rowGroups.Count);
            _rowGroups.ForEach(group => output.Write(group));
        }

        output.Write(footer[copied..reader.Position]);
        var trailer = footer[^FooterParser.TrailerLength..].ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(trailer, (int)output.Length);
        output.Write(trailer);
        return output.ToArray();
    }

    private static void ReadRowGroup(ref ThriftCompactReader reader, List<Offset> offsets)
    {
        const int Columns = 1, FileOffset = 5;
        reader.BeginStruct();
        for (var id = 0; reader.NextField(ref id, out var type);)
        {
            if (id == Columns)
            {
                for (var chunks = reader.ReadListOf(ThriftType.Struct); chunks > 0; chunks--) ReadChunk(ref reader, offsets);
            }
            else
            {
                ReadField(ref reader, type, id == FileOffset, offsets);
            }
        }
    }

    private static void ReadChunk(ref ThriftCompactReader reader, List<Offset> offsets)
    {
        const int FileOffset = 2, Metadata = 3, DataPage = 9, IndexPage = 10, DictionaryPage = 11, BloomFilter = 14;
        reader.BeginStruct();
        for (var id = 0; reader.NextField(ref id, out var type);)
        {
            if (id != Metadata)
            {
                ReadField(ref reader, type, id == FileOffset, offsets);
                continue;
            }

            reader.BeginStruct();
            for (var inner = 0; reader.NextField(ref inner, out var innerType);)
                ReadField(ref reader, innerType, inner is DataPage or IndexPage or DictionaryPage or BloomFilter, offsets);
        }
    }

    private static void ReadField(ref ThriftCompactReader reader, ThriftType type, bool isOffset, List<Offset> offsets)
    {
        if (isOffset) offsets.Add(new Offset(reader.Position, reader.ReadInt64(), reader.Position));
        else reader.Skip(type);
    }

    /// <summary>An offset into the file, and where it is in the footer.</summary>
    private sealed record Offset(int Start, long Value, int End);
}
