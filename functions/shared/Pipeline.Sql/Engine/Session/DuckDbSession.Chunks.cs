namespace Pipeline.Sql;

public sealed partial class DuckDbSession
{
    /// <summary>Runs a query on a pool thread, where <paramref name="read"/> fetches its chunks. The timeout covers both.</summary>
    internal Task<T> StreamAsync<T>(string sql, Func<StreamingResult, CancellationToken, T> read, CancellationToken ct) =>
        SuperviseAsync(stop => Run(sql, () =>
        {
            using var result = Stream(sql, stop);
            return read(result, stop);
        }, stop), ct);

    /// <summary>Writes rows to a Parquet file as they are produced, on this thread. The session must be new, and have one thread.</summary>
    /// <param name="source">Produces the rows. Its exceptions pass through.</param>
    /// <param name="columns">The types that its vectors stand for.</param>
    /// <param name="stored">The columns of the file.</param>
    /// <param name="path">The file.</param>
    /// <param name="compression">Its codec.</param>
    /// <returns>The number of rows.</returns>
    internal long WriteChunks(
        IChunkSource source, IReadOnlyList<ColumnSchema> columns, IReadOnlyList<ColumnSchema> stored, string path, string compression)
    {
        // Only then can row groups be limited in bytes. One thread keeps the order anyway.
        Execute("SET preserve_insertion_order = false");
        var vectors = source.VectorTypes.Select(type => new ColumnSchema("vector", type));
        using var types = Stream(SqlText.EmptySelect(vectors), CancellationToken.None);
        using var scan = new ChunkScan(source, types);
        Execute("SELECT 1"); // Ends that query, whose transaction would otherwise hold the function.
        scan.Register(Native);
        var rows = TypedSql(TypedSql(ChunkScan.Sql, columns, columns.Select(c => c.Type)), stored, stored.Select(c => c.Type));
        var options = $"{ParquetOptions(compression, favorsSpeed: true, [])}, ROW_GROUP_SIZE_BYTES '32MB'";
        Execute(CopySql(rows, stored.Count, path, options));
        return scan.Complete();
    }

    private StreamingResult Stream(string sql, CancellationToken stop) => new(Connect().NativeConnection, sql, message =>
        stop.IsCancellationRequested ? new OperationCanceledException(stop) : Translate(message));
}
