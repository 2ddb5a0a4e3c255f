using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>The result of a running query, which DuckDB computes as its chunks are fetched.</summary>
internal sealed class StreamingResult : IDisposable
{
    private readonly DuckDBPreparedStatement _statement;
    private readonly Func<string, Exception> _failure;
    private DuckDBResult _result;

    /// <summary>Starts a query.</summary>
    /// <param name="connection">Where it runs.</param>
    /// <param name="sql">A query without parameters.</param>
    /// <param name="failure">Makes an exception of DuckDB's message.</param>
    public StreamingResult(DuckDBNativeConnection connection, string sql, Func<string, Exception> failure)
    {
        _failure = failure;
        string error;
        if (NativeMethods.PreparedStatements.DuckDBPrepare(connection, sql, out _statement) != DuckDBState.Success)
            error = NativeMethods.PreparedStatements.DuckDBPrepareError(_statement);
        else if (NativeMethods.PreparedStatements.DuckDBExecutePreparedStreaming(_statement, out _result) != DuckDBState.Success)
            error = NativeMethods.Query.DuckDBResultError(ref _result);
        else
            return;
        Dispose();
        throw failure(error);
    }

    public ref DuckDBResult Native => ref _result;

    /// <summary>The type of a column, which the caller disposes of.</summary>
    public DuckDBLogicalType TypeOf(int column) => NativeMethods.Query.DuckDBColumnLogicalType(ref _result, column);

    /// <summary>The next rows, which the caller disposes of; null at the end.</summary>
    public DuckDBDataChunk? Fetch()
    {
        var chunk = NativeMethods.Query.DuckDBFetchChunk(_result);
        if (!chunk.IsInvalid && NativeMethods.DataChunks.DuckDBDataChunkGetSize(chunk) > 0) return chunk;
        chunk.Dispose();
        return NativeMethods.Query.DuckDBResultError(ref _result) is { Length: > 0 } error ? throw _failure(error) : null;
    }

    public void Dispose()
    {
        NativeMethods.Query.DuckDBDestroyResult(ref _result);
        _statement.Dispose();
    }
}
