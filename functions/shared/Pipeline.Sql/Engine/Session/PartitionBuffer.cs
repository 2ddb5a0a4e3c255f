using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>Buffers the rows of a query whose last column is their partition, and emits them a partition at a time.</summary>
/// <param name="rows">The running query.</param>
/// <param name="types">Those of its other columns, each of which it supports.</param>
/// <param name="partitions">The number of partitions.</param>
internal sealed class PartitionBuffer(StreamingResult rows, IReadOnlyList<string> types, int partitions) : IChunkSource, IDisposable
{
    private readonly List<OwnedChunk>[] _chunks = [.. Enumerable.Range(0, partitions).Select(_ => new List<OwnedChunk>())];
    private readonly DuckDBLogicalType[] _nativeTypes = [.. Enumerable.Range(0, types.Count).Select(rows.TypeOf)];
    private readonly int[] _strings = [.. Enumerable.Range(0, types.Count).Where(column => types[column] is "VARCHAR" or "BLOB" or "JSON")];
    private readonly long _chunkBytes = ChunkScan.ChunkRows * RowBytes(types);
    private readonly PartitionSorter _sorter = new(partitions);
    private long _bytes;
    private bool _hasEnded;
    private int _partition;
    private int _next;

    public IReadOnlyList<string> VectorTypes => types;

    /// <summary>The average memory of a row that it has loaded.</summary>
    public long BytesPerRow => _bytes / _chunks.Sum(chunks => chunks.Sum(chunk => (long)chunk.Rows));

    /// <summary>Whether the memory of a type's values can be measured.</summary>
    public static bool Supports(string type) => DuckDbType.Parse(type)
        is { IsNumber: true } or { IsDateOrTimestamp: true } or { Text: "BOOLEAN" or "TIME" or "UUID" or "VARCHAR" or "BLOB" or "JSON" };

    /// <summary>An upper bound for the memory of a row, without the contents of strings.</summary>
    public static long RowBytes(IEnumerable<string> types) => types.Sum(type => DuckDbType.Parse(type).Name switch
    {
        "BOOLEAN" or "TINYINT" or "SMALLINT" or "INTEGER" or "FLOAT" or "DATE" => 4L,
        "BIGINT" or "DOUBLE" or "TIME" or "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE" => 8,
        _ => 16,
    });

    /// <summary>Replaces its rows with the query's next ones, until they take so much memory. Returns false if there are none.</summary>
    public bool Load(long maxBytes)
    {
        Clear();
        while (_bytes < maxBytes && !_hasEnded)
        {
            if (rows.Fetch() is { } chunk) Scatter(chunk);
            else _hasEnded = true;
        }

        return _bytes > 0;
    }

    /// <summary>Chooses the partition that <see cref="Fill"/> emits and frees, once after each load.</summary>
    /// <returns>The number of its rows.</returns>
    public long Seek(int partition)
    {
        (_partition, _next) = (partition, 0);
        return _chunks[partition].Sum(chunk => (long)chunk.Rows);
    }

    public int Fill(DuckDBDataChunk chunk, int maxRows)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxRows, ChunkScan.ChunkRows);
        if (_next == _chunks[_partition].Count) return 0;
        using var next = _chunks[_partition][_next++];
        next.ShareWith(chunk);
        return next.Rows;
    }

    public void Dispose()
    {
        Clear();
        _sorter.Dispose();
        Array.ForEach(_nativeTypes, type => type.Dispose());
    }

    private void Scatter(DuckDBDataChunk chunk)
    {
        using var source = new OwnedChunk(chunk, types.Count + 1);
        _bytes += _strings.Sum(source.BytesOfStrings);
        _sorter.Sort(source.Vectors[^1], source.Rows);
        for (var partition = 0; partition < _chunks.Length; partition++)
        {
            var (start, end) = _sorter.RangeOf(partition);
            while (start < end)
            {
                var target = FindRoom(_chunks[partition]);
                var count = Math.Min(end - start, ChunkScan.ChunkRows - target.Rows);
                _sorter.Copy(source, start, count, target);
                start += count;
            }
        }
    }

    private OwnedChunk FindRoom(List<OwnedChunk> chunks)
    {
        if (chunks is [.., { Rows: < ChunkScan.ChunkRows } last]) return last;
        chunks.Add(OwnedChunk.Create(_nativeTypes));
        _bytes += _chunkBytes;
        return chunks[^1];
    }

    private void Clear()
    {
        foreach (var chunks in _chunks)
        {
            chunks.ForEach(chunk => chunk.Dispose());
            chunks.Clear();
        }

        _bytes = 0;
    }
}
