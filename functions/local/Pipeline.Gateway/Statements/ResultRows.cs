using Apache.Arrow;
using Apache.Arrow.Ipc;
using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>The rows of an Arrow file. One record batch is in memory at a time.</summary>
internal sealed class ResultRows : IDisposable
{
    private readonly ArrowStreamReader _reader;
    private RecordBatch? _batch;
    private int _row;
    private bool _hasEnded;
    private bool _hasFailed;

    private ResultRows(ArrowStreamReader reader, IReadOnlyList<PgColumn> columns) => (_reader, Columns) = (reader, columns);

    public IReadOnlyList<PgColumn> Columns { get; set; }

    /// <summary>How many rows were sent or skipped.</summary>
    public long Position { get; private set; }

    /// <summary>Takes a file over, and reads its schema.</summary>
    public static async Task<ResultRows> OpenAsync(Stream file, CancellationToken ct)
    {
        try
        {
            // Behind its magic number, the file format is the streaming format.
            await file.ReadExactlyAsync(new byte[8], ct);
            var reader = new ArrowStreamReader(file);
            var columns = (await reader.GetSchema(ct)).FieldsList.Select(field => ArrowColumns.Find(field)
                ?? throw PgException.Unsupported($"This endpoint cannot send column '{field.Name}'. Cast it to text."));
            return new ResultRows(reader, [.. columns.Select(column => PgColumn.Of(column.Name, column.Type))]);
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    /// <summary>Whether columns can be sent as those that a client expects. Anything can be sent as text.</summary>
    public static bool Fit(IReadOnlyList<PgColumn> columns, IReadOnlyList<PgColumn> expected) =>
        expected.Count == columns.Count && expected.Zip(columns).All(c => c.First.Type == c.Second.Type || c.First.Type == PgType.Text);

    /// <summary>Uses the columns that a client expects; false if the rows do not fit them.</summary>
    public bool TryReadAs(IReadOnlyList<PgColumn> expected)
    {
        if (!Fit(Columns, expected)) return false;
        Columns = expected;
        return true;
    }

    private async ValueTask<bool> HasMoreAsync(CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        if (_hasFailed) throw new PgException(SqlState.UnknownPortal, "This portal has failed. Run the query again.");
        while (!_hasEnded && (_batch is null || _row == _batch.Length))
        {
            _batch?.Dispose();
            (_batch, _hasFailed) = (null, true);
            _batch = await _reader.ReadNextRecordBatchAsync(ct);
            (_row, _hasEnded, _hasFailed) = (0, _batch is null, false);
        }

        return !_hasEnded;
    }

    /// <summary>Sends up to a number of rows, and returns how many there were.</summary>
    public async Task<long> SendAsync(ClientChannel client, IRowEncoder encoder, long maxRows, CancellationToken ct)
    {
        var start = Position;
        while (Position - start < maxRows && await HasMoreAsync(ct))
        {
            var write = encoder.For(_batch!, Columns);
            for (; _row < _batch!.Length && Position - start < maxRows && !client.IsFull; Position++) write(client.Out, _row++);
            if (client.IsFull) await client.FlushAsync();
        }

        return Position - start;
    }

    /// <summary>Skips up to a number of rows, and returns how many there were.</summary>
    public async Task<long> SkipAsync(long maxRows, CancellationToken ct)
    {
        var start = Position;
        while (Position - start < maxRows && await HasMoreAsync(ct))
        {
            var count = (int)Math.Min(maxRows - (Position - start), _batch!.Length - _row);
            _row += count;
            Position += count;
        }

        return Position - start;
    }

    public void Dispose()
    {
        _batch?.Dispose();
        _reader.Dispose();
    }
}
