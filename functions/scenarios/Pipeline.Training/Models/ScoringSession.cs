using System.Data.Common;
using DuckDB.NET.Data;
using Pipeline.Jobs;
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
    private readonly DriftCounter? _driftCounter;
    private readonly TaskFolder _folder = TaskFolder.Create();
    private readonly DuckDbSession _session;
    private readonly DuckDBConnection _said;
    private readonly int _most;
    private readonly string _rows;
    private readonly string _scored;
    private readonly string _inputs;
    private readonly List<(long Row, string Fault)> _firstUnreadable = [];
    private long _unreadable;
    private long _rowsRead;
    private bool _isSetUp;

    /// <param name="model">The model.</param>
    /// <param name="columns">The columns of the rows.</param>
    /// <param name="time">The clock.</param>
    public ScoringSession(LoadedModel model, IReadOnlyList<ColumnSchema> columns, TimeProvider time)
    {
        _model = model;
        _driftCounter = DriftCounter.Create(model.Document);
        (_rows, _scored) = (_folder.File("rows.parquet"), _folder.File("scored.parquet"));
        _session = DuckDbSession.Open(new DuckDbSessionOptions { MemoryLimitBytes = 512L << 20, TempDirectory = _folder.Path }, time);
        _session.Confine(_folder.Path + Path.DirectorySeparatorChar);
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

    /// <summary>The unusual values of the last file; null if the model has no profile.</summary>
    public DriftCounts? Drift { get; private set; }

    private IReadOnlyList<ColumnSchema> Columns { get; }

    /// <summary>Writes the rows of a file with what the model says of them.</summary>
    public async Task ScoreAsync(string file, PredictionTable table, string target, string compression, CancellationToken ct)
    {
        await PredictAsync(file, () => table.Create(_session), batch => table.Append(_said, batch, ct), ct);
        var kept = Columns.Zip(ParquetCarrier.WithStoredNames(Columns))
            .Where(column => table.Dropped?.Contains(column.First.Name, StringComparer.OrdinalIgnoreCase) != true).ToList();
        var list = string.Concat(kept.Select(column => $"{Rows}.{SqlText.Name(column.Second.Name)}, "));
        var sql = $"SELECT {list}{PredictionTable.Name}.* FROM {Rows} POSITIONAL JOIN {PredictionTable.Name}";
        await _session.WriteResultAsync(sql, [.. kept.Select(column => column.First), .. table.Columns], _scored, compression, [], ct);
        PortableFile.Replace(_scored, target);
        PortableFile.Delete(_rows);
    }

    /// <summary>Predicts the rows of a file.</summary>
    /// <param name="file">The rows.</param>
    /// <param name="reset">Is called before the first batch, and again if the batches so far must be discarded.</param>
    /// <param name="add">Receives the batches, in the order of the rows.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    public async Task PredictAsync(string file, Action reset, Action<ScoredBatch> add, CancellationToken cancellationToken)
    {
        if (_model.Document.Data.Image is not null)
            LargeArrays.MakeRoom();
        File.Copy(file, _rows, overwrite: true);
        if (!_isSetUp)
        {
            // Only now is there a file to look at.
            _session.ShowTable(new TableSchema(Rows, ParquetCarrier.WithStoredNames(Columns)), [new ParquetFile(_rows)]);
            ShowAll();
            _isSetUp = true;
        }
        Start();
        try
        {
            await SayAsync(add, cancellationToken);
        }
        catch (SqlExecutionException e) when (!e.IsTransient)
        {
            Start();
            var needed = string.Join(", ", _model.Document.Columns.Select(c => SqlText.Name(c.Name)));
            _session.Execute(
                $"CREATE OR REPLACE TABLE {Numbered} AS SELECT {needed}, row_number() OVER () - 1 AS {SqlText.Name(Number)} FROM {Rows}");
            var count = _session.Read($"SELECT count(*) FROM {Numbered}", reader => reader.Read() ? reader.GetInt64(0) : 0);
            for (var first = 0L; first < count; first += _most)
                await SayOfSomeAsync(first, Math.Min(first + _most, count), add, cancellationToken);
            ShowAll();
            _session.Execute($"DROP TABLE {Numbered}");
        }
        if (_unreadable > 0)
            Drift = (Drift ?? DriftCounts.Empty) with { Unreadable = new(_unreadable, _firstUnreadable.ConvertAll(Describe)) };

        void Start()
        {
            reset();
            _firstUnreadable.Clear();
            (_unreadable, _rowsRead) = (0, 0);
            OutsideRange = 0;
            Drift = _driftCounter is null ? null : DriftCounts.Empty;
        }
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
    private Task<bool> SayAsync(Action<ScoredBatch> add, CancellationToken ct) => _session.RunAsync(_model.Source.Sql, rows =>
    {
        ScoredBatch batch;
        do
        {
            batch = PredictNext(rows, ct);
            add(batch);
        }
        while (batch.Used.Count == _most);
        return true;
    }, ct);

    private ScoredBatch PredictNext(DbDataReader rows, CancellationToken ct)
    {
        var document = _model.Document;
        var samples = SampleReader.Empty(document.Data);
        var rejected = SampleReader.Empty(document.Data);
        var used = new List<bool>();
        var reader = _model.CreateReader();
        reader.ReadUsable(rows, samples, used, _most, () =>
        {
            _driftCounter?.AddRejected(rows, rejected);
            if (reader.LastImageFault is { } fault && ++_unreadable <= UnreadableImages.MaxExamples)
                _firstUnreadable.Add((_rowsRead + used.Count - 1, fault));
        });
        _rowsRead += used.Count;
        OutsideRange += TrainingRange.CountOutside(document, samples);
        var predictions = document.Decide(ModelRuntime.Predict(_model, samples, ct));
        if (_driftCounter is not null)
            Drift = Drift!.Add(_driftCounter.Count(samples, predictions)).Add(_driftCounter.Count(rejected));
        return new ScoredBatch(samples, predictions, used);
    }

    private string Describe((long Row, string Fault) image)
    {
        var file = !Columns.Any(column => column is { Name: SampleSource.FileColumn, Type: "VARCHAR" }) ? null : _session.Read(
            $"SELECT {SqlText.Name(SampleSource.FileColumn)} FROM {Rows} LIMIT 1 OFFSET {SqlText.Number(image.Row)}",
            reader => reader.Read() && !reader.IsDBNull(0) ? reader.GetString(0) : null);
        return file is null ? $"One {image.Fault}" : $"'{file}' {image.Fault}";
    }

    // Where a feature fails over some row, halves find which: the others count.
    private async Task SayOfSomeAsync(long first, long end, Action<ScoredBatch> add, CancellationToken cancellationToken)
    {
        var number = SqlText.Name(Number);
        _session.Execute($"CREATE OR REPLACE VIEW {SampleSource.Table} AS SELECT {_inputs} FROM {Numbered} "
            + $"WHERE {number} >= {SqlText.Number(first)} AND {number} < {SqlText.Number(end)}");
        try
        {
            await SayAsync(add, cancellationToken);
        }
        catch (SqlExecutionException e) when (!e.IsTransient)
        {
            if (end - first == 1)
            {
                add(new ScoredBatch(SampleReader.Empty(_model.Document.Data), new Predictions(1, [], [], 0), [false]));
                _rowsRead++;
                Drift = Drift?.Add(new DriftCounts(1, [new DriftCount("", DriftCounts.Invalid, 1, 0)]));
                return;
            }
            var middle = first + ((end - first) / 2);
            await SayOfSomeAsync(first, middle, add, cancellationToken);
            await SayOfSomeAsync(middle, end, add, cancellationToken);
        }
    }
}
