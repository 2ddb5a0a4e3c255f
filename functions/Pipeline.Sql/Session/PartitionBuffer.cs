using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>Buffers the rows of a query whose last column is their partition, and emits them a partition at a time.</summary>
/// <param name="types">Those of the other columns. None is nested.</param>
/// <param name="partitions">The number of partitions.</param>
/// <param name="maxBytes">The memory at which it is full.</param>
internal sealed class PartitionBuffer(IReadOnlyList<string> types, int partitions, long maxBytes) : IChunkSource, IDisposable
{
    private readonly List<PartitionedChunk> _chunks = [];
    private readonly int[] _strings = [.. Enumerable.Range(0, types.Count).Where(column => types[column] is "VARCHAR" or "BLOB" or "JSON")];

    // A chunk takes this much however few rows it has.
    private readonly long _chunkBytes = ChunkScan.ChunkRows * RowBytes(types);
    private bool _hasEnded;
    private int _partition;
    private int _next;

    public IReadOnlyList<string> VectorTypes => types;

    /// <summary>Whether the memory of a type's values can be measured.</summary>
    public static bool Supports(string type) => DuckDbType.Parse(type)
        is { IsNumber: true } or { IsDateOrTimestamp: true } or { Text: "BOOLEAN" or "TIME" or "UUID" or "VARCHAR" or "BLOB" or "JSON" };

    /// <summary>An upper bound for the memory of a row with its partition and its index, without the contents of strings.</summary>
    public static long RowBytes(IEnumerable<string> types) => (2 * sizeof(int)) + types.Sum(type => DuckDbType.Parse(type).Name switch
    {
        "BOOLEAN" or "TINYINT" or "SMALLINT" or "INTEGER" or "FLOAT" or "DATE" => 4L,
        "BIGINT" or "DOUBLE" or "TIME" or "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE" => 8,
        _ => 16,
    });

    /// <summary>Replaces its rows with the next ones of the query. Returns false if there are none.</summary>
    public bool Load(StreamingResult rows)
    {
        Clear();
        for (var bytes = 0L; bytes < maxBytes && !_hasEnded;)
        {
            if (rows.Fetch() is { } chunk) bytes += Add(chunk);
            else _hasEnded = true;
        }

        return _chunks.Count > 0;
    }

    /// <summary>Chooses the partition that <see cref="Fill"/> emits, and returns the number of its rows.</summary>
    public long Seek(int partition)
    {
        (_partition, _next) = (partition, 0);
        return _chunks.Sum(chunk => (long)chunk.RowsOf(partition));
    }

    public int Fill(DuckDBDataChunk chunk, int maxRows)
    {
        var target = PartitionedChunk.VectorsOf(chunk, types.Count);
        var count = 0;
        for (; _next < _chunks.Count && count + _chunks[_next].RowsOf(_partition) <= maxRows; _next++)
        {
            _chunks[_next].CopyTo(_partition, target, count);
            count += _chunks[_next].RowsOf(_partition);
        }

        return count;
    }

    public void Dispose() => Clear();

    private long Add(DuckDBDataChunk chunk)
    {
        _chunks.Add(new PartitionedChunk(chunk, types.Count, partitions));
        return _chunkBytes + _strings.Sum(_chunks[^1].BytesOfStrings);
    }

    private void Clear()
    {
        _chunks.ForEach(chunk => chunk.Dispose());
        _chunks.Clear();
    }
}
