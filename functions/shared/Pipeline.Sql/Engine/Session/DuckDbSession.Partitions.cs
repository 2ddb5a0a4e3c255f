namespace Pipeline.Sql;

// DuckDB's PARTITION_BY looks up each row in a hash map, which takes as long as to encode it. Rows that fit in memory can be partitioned
// by a counting sort instead, with a plain COPY for each partition.
public sealed partial class DuckDbSession
{
    /// <summary>The rows of a file from which a large dictionary pays.</summary>
    internal const long RowsWorthADictionary = 100_000;

    private const long RowsWorthACopy = 20_000;
    private const long MaxPartitionBufferBytes = 128 << 20;
    private const int MinRowGroupsPerBuffer = 8;

    // The buffer is not part of DuckDB's memory.
    private long PartitionBufferBytes => Math.Min(MaxPartitionBufferBytes, _options.MemoryLimitBytes / 4);

    /// <summary>Runs a query into one or more files for each partition that has rows. Their values are read back exactly.</summary>
    /// <param name="sql">A query without a semicolon at its end.</param>
    /// <param name="columns">Its columns but for the last, which is the number of a partition and is not stored.</param>
    /// <param name="folder">Where the files go.</param>
    /// <param name="ct">Interrupts the query; what was written is then incomplete.</param>
    /// <param name="areSmall">Whether each file gets too few rows for a large dictionary to pay.</param>
    internal Task<IReadOnlyList<WrittenFile>> WritePartitionsAsync(
        string sql, IReadOnlyList<ColumnSchema> columns, string folder, CancellationToken ct, bool areSmall = false) => CopyAsync(
        PartitionedSql(sql, columns), columns.Count + 1, folder,
        $"{PartitionEncoding(areSmall)}, PARTITION_BY ({SplitNames.PartitionNumber}), OVERWRITE_OR_IGNORE true", ct);

    /// <summary>Whether so many rows are worth <see cref="WriteBufferedPartitionsAsync"/>, and are likely to fit its buffer.</summary>
    internal bool ShouldBufferPartitions(IReadOnlyList<ColumnSchema> columns, int partitions, long rows) =>
        rows >= partitions * RowsWorthACopy && ExactTypes(columns).TrueForAll(PartitionBuffer.Supports)
        && rows <= PartitionBufferBytes / PartitionBuffer.RowBytes(ExactTypes(columns));

    /// <summary>Does what <see cref="WritePartitionsAsync"/> does. Each time that the buffer fills, a partition gets a file.</summary>
    /// <exception cref="SqlMemoryException">The folder has been deleted, so that a retry has its disk space.</exception>
    internal async Task<List<WrittenFile>> WriteBufferedPartitionsAsync(
        string sql, IReadOnlyList<ColumnSchema> columns, int partitions, string folder, CancellationToken ct)
    {
        Directory.CreateDirectory(folder);
        try
        {
            return await StreamAsync(
                PartitionedSql(sql, columns), (rows, stop) => WriteBuffered(rows, columns, partitions, folder, stop), ct);
        }
        catch (SqlMemoryException)
        {
            PortableFile.DeleteFolder(folder);
            throw;
        }
    }

    private static List<string> ExactTypes(IReadOnlyList<ColumnSchema> columns) => [.. columns.Select(c => ParquetCarrier.Exact(c.Type)!)];

    private static string PartitionedSql(string sql, IReadOnlyList<ColumnSchema> columns) =>
        TypedSql(sql, [.. columns, new ColumnSchema(SplitNames.PartitionNumber, "INTEGER")], [.. ExactTypes(columns), "INTEGER"]);

    private static string PartitionEncoding(bool isSmall) => isSmall ? $"{ShortLived}, DICTIONARY_SIZE_LIMIT 1024" : ShortLived;

    private List<WrittenFile> WriteBuffered(
        StreamingResult rows, IReadOnlyList<ColumnSchema> columns, int partitions, string folder, CancellationToken stop)
    {
        using var buffer = new PartitionBuffer(rows, ExactTypes(columns), partitions);
        using var writer = Open(new DuckDbSessionOptions { MemoryLimitBytes = _options.MemoryLimitBytes });
        using var scan = new ChunkScan(buffer, rows);
        scan.Register(writer.Native);
        var select = TypedSql(ChunkScan.Sql, columns, buffer.VectorTypes);
        var files = new List<WrittenFile>();
        while (buffer.Load(PartitionBufferBytes))
        {
            // The writer has its own copy of a row group.
            var maxGroupRows = PartitionBufferBytes / MinRowGroupsPerBuffer / buffer.BytesPerRow;
            for (var partition = 0; partition < partitions; partition++)
            {
                stop.ThrowIfCancellationRequested();
                var count = buffer.Seek(partition);
                if (count == 0) continue;
                var path = Path.Combine(folder, $"{files.Count}.parquet");
                var options = $"{PartitionEncoding(count < RowsWorthADictionary)}, USE_TMP_FILE false";
                writer.Execute(CopySql(select, columns.Count, path, options, maxGroupRows));
                scan.Complete();
                var key = new Dictionary<string, string?> { [SplitNames.PartitionNumber] = SqlText.Number(partition) };
                files.Add(new WrittenFile(path, count, key));
            }
        }

        return files;
    }
}
