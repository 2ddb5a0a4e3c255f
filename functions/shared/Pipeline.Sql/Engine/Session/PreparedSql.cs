using DuckDB.NET.Native;

namespace Pipeline.Sql;

/// <summary>A statement of our own that is planned once and run often. Belongs to its session and is not safe for use by two threads at a time.</summary>
internal sealed unsafe class PreparedSql : IDisposable
{
    private readonly DuckDbSession _session;
    private readonly string _sql;
    private readonly StatementValues _values;
    private DuckDBPreparedStatement _statement;
    private int _changes;

    public PreparedSql(DuckDbSession session, string sql, StatementValues values)
    {
        (_session, _sql, _values) = (session, sql, values);
        _statement = Plan();
    }

    /// <summary>Runs the statement on this thread; cancelling interrupts it.</summary>
    /// <param name="cancellationToken">Interrupts the statement.</param>
    /// <param name="values">The <see cref="StatementValues"/> that it names.</param>
    /// <returns>The rows that it inserted, changed or deleted.</returns>
    public long Run(CancellationToken cancellationToken, params ReadOnlySpan<long> values) =>
        Run(values, static (ref DuckDBResult result) => NativeMethods.Query.DuckDBRowsChanged(ref result), cancellationToken);

    /// <summary>Runs a query whose columns are all BIGINT and never null.</summary>
    public List<long[]> Read(CancellationToken cancellationToken, params ReadOnlySpan<long> values) => Run(values, static (ref DuckDBResult result) =>
    {
        var rows = new List<long[]>();
        while (true)
        {
            using var chunk = NativeMethods.Query.DuckDBFetchChunk(result);
            var count = chunk.IsInvalid ? 0 : (int)NativeMethods.DataChunks.DuckDBDataChunkGetSize(chunk);
            if (count == 0) return rows;
            var columns = new long*[NativeMethods.DataChunks.DuckDBDataChunkGetColumnCount(chunk)];
            for (var i = 0; i < columns.Length; i++) columns[i] = (long*)NativeMethods.Vectors.DuckDBVectorGetData(NativeMethods.DataChunks.DuckDBDataChunkGetVector(chunk, i));
            for (var row = 0; row < count; row++)
            {
                var values = new long[columns.Length];
                for (var i = 0; i < values.Length; i++) values[i] = columns[i][row];
                rows.Add(values);
            }
        }
    }, cancellationToken);

    public void Dispose() => _statement.Dispose();

    private DuckDBPreparedStatement Plan()
    {
        _session.Guard(_sql);
        if (NativeMethods.PreparedStatements.DuckDBPrepare(_session.Native, _sql, out var statement) != DuckDBState.Success)
        {
            using (statement) throw _session.Translate(NativeMethods.PreparedStatements.DuckDBPrepareError(statement));
        }

        _changes = _session.CatalogChanges;
        return statement;
    }

    private T Run<T>(ReadOnlySpan<long> values, ResultReader<T> read, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        // Otherwise DuckDB would plan it itself, now and at every later run.
        if (_changes != _session.CatalogChanges)
        {
            var planned = Plan();
            _statement.Dispose();
            _statement = planned;
        }

        _values.Set(values);
        using var ceiling = MemoryCeiling.Hold(_session.MemoryLimit);
        using var interrupt = cancellationToken.UnsafeRegister(static c => NativeMethods.Startup.DuckDBInterrupt((DuckDBNativeConnection)c!), _session.Native);
        var state = NativeMethods.PreparedStatements.DuckDBExecutePrepared(_statement, out var result);
        try
        {
            if (state == DuckDBState.Success) return read(ref result);
            cancellationToken.ThrowIfCancellationRequested();
            throw _session.Translate(NativeMethods.Query.DuckDBResultError(ref result));
        }
        finally
        {
            NativeMethods.Query.DuckDBDestroyResult(ref result);
        }
    }

    private delegate T ResultReader<T>(ref DuckDBResult result);
}
