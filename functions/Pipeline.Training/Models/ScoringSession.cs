using DuckDB.NET.Data;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Where rows meet a model: a confined session, for one file of rows after the other. It reads and writes in a folder of its own, so rows are brought there.</summary>
internal sealed class ScoringSession : IDisposable
{
    // What a model looks at in one go: so much is in memory, however many rows there are.
    private const int MostRows = 16_384;
    private const int MostBytes = 32 << 20;

    private const string Rows = "scored_rows";
    private const string Numbered = "numbered_rows";
    private const string Number = "pipeline row number";

    private readonly LoadedModel _model;
    private readonly IReadOnlyList<ColumnSchema> _result;
    private readonly TaskFolder _folder = TaskFolder.Create();
    private readonly DuckDbSession _session;
    private readonly DuckDBConnection _said;
    private readonly int _most;
    private readonly string _rows;
    private readonly string _scored;
    private readonly string _inputs;
    private bool _isSetUp;

    /// <param name="model">The model.</param>
    /// <param name="columns">The columns of the rows.</param>
    /// <param name="said">The columns of what the model says.</param>
    /// <param name="time">The clock.</param>
    public ScoringSession(LoadedModel model, IReadOnlyList<ColumnSchema> columns, IReadOnlyList<ColumnSchema> said, TimeProvider time)
    {
        (_model, _result) = (model, [.. columns, .. said]);
        (_rows, _scored) = (_folder.File("rows.parquet"), _folder.File("scored.parquet"));
        _session = DuckDbSession.Open(new DuckDbSessionOptions { MemoryLimitBytes = 512L << 20, TempDirectory = _folder.Path }, time);
        _session.Confine(_folder.Path + Path.DirectorySeparatorChar);
        SaidTable.Create(_session, said);
        // What the model says of some rows is noted while the next are read, which keeps the session's own connection busy.
        _said = _session.Connection.Duplicate();
        _said.Open();
        _most = Math.Clamp(MostBytes / SampleReader.Empty(model.Document.Data).Stride, 1, MostRows);
        // What cannot be cast is missing, as far as the model goes.
        _inputs = string.Join(", ", model.Document.Columns.Select(c =>
            $"{ModelColumns.Cast(SqlText.Name(c.Name), c, "TRY_CAST")} AS {SqlText.Name(c.Name)}"));
        Columns = columns;
    }

    /// <summary>The rows of the last file that lie outside the training range.</summary>
    public long OutsideRange { get; private set; }

    private IReadOnlyList<ColumnSchema> Columns { get; }

    /// <summary>Writes the rows of a file with what the model says of them.</summary>
    public async Task ScoreAsync(string file, string target, string compression, CancellationToken cancellationToken)
    {
        File.Copy(file, _rows, overwrite: true);
        if (!_isSetUp)
        {
            // Only now is there a file to look at.
            _session.ShowTable(new TableSchema(Rows, ParquetCarrier.WithStoredNames(Columns)), [new ParquetFile(_rows)]);
            ShowAll();
            _isSetUp = true;
        }
        SaidTable.Clear(_session);
        OutsideRange = 0;
        try
        {
            await SayAsync(cancellationToken);
        }
        catch (SqlExecutionException e) when (!e.MayHeal)
        {
            SaidTable.Clear(_session);
            OutsideRange = 0;
            var needed = string.Join(", ", _model.Document.Columns.Select(c => SqlText.Name(c.Name)));
            _session.Execute(
                $"CREATE OR REPLACE TABLE {Numbered} AS SELECT {needed}, row_number() OVER () - 1 AS {SqlText.Name(Number)} FROM {Rows}");
            var count = _session.Read($"SELECT count(*) FROM {Numbered}", reader => reader.Read() ? reader.GetInt64(0) : 0);
            for (var first = 0L; first < count; first += _most)
                await SayOfSomeAsync(first, Math.Min(first + _most, count), cancellationToken);
            ShowAll();
            _session.Execute($"DROP TABLE {Numbered}");
        }
        await _session.WriteResultAsync($"SELECT * FROM {Rows} POSITIONAL JOIN {SaidTable.Name}", _result, _scored, compression, [], cancellationToken);
        File.Move(_scored, target, overwrite: true);
        File.Delete(_rows);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _said.Dispose();
        _session.Dispose();
        _folder.Dispose();
    }

    private void ShowAll() => _session.Execute($"CREATE OR REPLACE VIEW {SampleSource.Table} AS SELECT {_inputs} FROM {Rows}");

    // Reads the rows that are shown, and notes what the model says of them.
    private Task<bool> SayAsync(CancellationToken cancellationToken) => _session.RunAsync(_model.Source.Sql, rows =>
    {
        var reader = _model.CreateReader();
        List<bool> used;
        do
        {
            used = [];
            var samples = SampleReader.Empty(_model.Document.Data);
            reader.ReadUsable(rows, samples, used, _most);
            OutsideRange += TrainingRange.CountOutside(_model.Document, samples);
            SaidTable.Add(_said, _model.Document, ModelRuntime.Predict(_model, samples, cancellationToken), used);
        }
        while (used.Count == _most);
        return true;
    }, cancellationToken);

    // Where a feature fails over some row, halves find which: the others count.
    private async Task SayOfSomeAsync(long first, long end, CancellationToken cancellationToken)
    {
        var number = SqlText.Name(Number);
        _session.Execute($"CREATE OR REPLACE VIEW {SampleSource.Table} AS SELECT {_inputs} FROM {Numbered} "
            + $"WHERE {number} >= {SqlText.Number(first)} AND {number} < {SqlText.Number(end)}");
        try
        {
            await SayAsync(cancellationToken);
        }
        catch (SqlExecutionException e) when (!e.MayHeal)
        {
            if (end - first == 1)
            {
                SaidTable.Add(_said, _model.Document, new Predictions(1, [], [], 0), [false]);
                return;
            }
            var middle = first + ((end - first) / 2);
            await SayOfSomeAsync(first, middle, cancellationToken);
            await SayOfSomeAsync(middle, end, cancellationToken);
        }
    }
}
