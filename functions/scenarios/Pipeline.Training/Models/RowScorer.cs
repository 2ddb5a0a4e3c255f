using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Training;

/// <summary>A model for rows in files of one kind.</summary>
internal sealed class RowScorer : IRowScorer
{
    private readonly LoadedModel _model;
    private readonly PredictionTable _table;
    private readonly SessionPool<ScoringSession> _sessions;
    private long _outsideRange;

    /// <param name="model">The model.</param>
    /// <param name="table">The columns that it adds.</param>
    /// <param name="columns">The columns of the rows.</param>
    /// <param name="time">The clock.</param>
    public RowScorer(LoadedModel model, PredictionTable table, IReadOnlyList<ColumnSchema> columns, TimeProvider time)
    {
        _model = model;
        _table = table;
        _sessions = new(() => new ScoringSession(model, columns, time), session => session.Dispose());
    }

    /// <inheritdoc/>
    public int Version => _model.Document.Version;

    /// <inheritdoc/>
    public string Fingerprint => _model.ETag;

    /// <inheritdoc/>
    public IReadOnlyList<ColumnSchema> Columns => _table.Columns;

    /// <inheritdoc/>
    public IReadOnlyList<string>? Dropped => _table.Dropped;

    /// <inheritdoc/>
    public long RowsOutsideRange => Interlocked.Read(ref _outsideRange);

    /// <inheritdoc/>
    public Task ScoreAsync(string file, string target, string compression, CancellationToken cancellationToken) =>
        ScoreAndCountAsync(file, target, compression, cancellationToken);

    /// <inheritdoc/>
    public Task<DriftCounts?> ScoreAndCountAsync(string file, string target, string compression, CancellationToken ct) =>
        _sessions.UseAsync(async session =>
        {
            await session.ScoreAsync(file, _table, target, compression, ct);
            Interlocked.Add(ref _outsideRange, session.OutsideRange);
            return session.Drift;
        });

    /// <inheritdoc/>
    public void Dispose() => _sessions.Dispose();
}
