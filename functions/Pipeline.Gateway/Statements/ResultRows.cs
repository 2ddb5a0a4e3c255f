using Apache.Arrow;
using Apache.Arrow.Ipc;
using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>The rows of an Arrow file as DataRow messages. One record batch is in memory at a time.</summary>
internal sealed class ResultRows : IDisposable
{
    private readonly ArrowStreamReader _reader;
    private RecordBatch? _batch;
    private (IArrowArray Values, ValueWriter Write)[]? _writers;
    private int _row;
    private bool _hasEnded;
    private bool _hasFailed;

    private ResultRows(ArrowStreamReader reader, IReadOnlyList<PgColumn> columns) => (_reader, Columns) = (reader, columns);

    public IReadOnlyList<PgColumn> Columns { get; private set; }

    /// <summary>Takes a file over, and reads its schema.</summary>
    public static async Task<ResultRows> OpenAsync(Stream file, CancellationToken ct)
    {
        try
        {
            // Behind its magic number, the file format is the streaming format.
            await file.ReadExactlyAsync(new byte[8], ct);
            var reader = new ArrowStreamReader(file);
            var columns = (await reader.GetSchema(ct)).FieldsList.Select(field => ArrowColumns.Find(field)
                ?? throw PgException.Unsupported("The app is older than this endpoint. Upgrade it."));
            return new ResultRows(reader, [.. columns.Select(column => PgColumn.Of(column.Name, column.Type))]);
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    /// <summary>Uses the columns that a client expects; false if the rows do not fit them. Anything can be sent as text.</summary>
    public bool TryReadAs(IReadOnlyList<PgColumn> expected)
    {
        if (expected.Count != Columns.Count || expected.Zip(Columns).Any(c => c.First.Type != c.Second.Type && c.First.Type != PgType.Text))
            return false;
        Columns = expected;
        return true;
    }

    public async ValueTask<bool> HasMoreAsync(CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        if (_hasFailed) throw new PgException(SqlState.UnknownPortal, "This portal has failed. Run the query again.");
        while (!_hasEnded && (_batch is null || _row == _batch.Length))
        {
            _batch?.Dispose();
            (_batch, _hasFailed) = (null, true);
            _batch = await _reader.ReadNextRecordBatchAsync(ct);
            (_row, _writers, _hasEnded, _hasFailed) = (0, null, _batch is null, false);
        }

        return !_hasEnded;
    }

    /// <summary>Writes rows of the current batch, until there are enough rows or bytes, and returns their number.</summary>
    public int Write(MessageWriter to, Func<int, bool> isBinary, long maxRows, int maxBytes)
    {
        _writers ??= [.. _batch!.Arrays.Select((values, i) =>
            (values, isBinary(i) ? BinaryValues.Of(values, Columns[i].Type) : TextValues.Of(values, Columns[i].Type)))];
        var (first, end) = (_row, _row + (int)Math.Min(maxRows, _batch!.Length - _row));
        do
        {
            to.Begin('D').Int16(_writers.Length);
            foreach (var (values, write) in _writers) BinaryValues.WriteField(to, values, _row, write);
            to.End();
        }
        while (++_row < end && to.Length < maxBytes);
        return _row - first;
    }

    public void Dispose()
    {
        _batch?.Dispose();
        _reader.Dispose();
    }
}
