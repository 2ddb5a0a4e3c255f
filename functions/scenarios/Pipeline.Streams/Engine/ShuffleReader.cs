using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>What a shuffle's file had.</summary>
/// <param name="Rows">All of its rows.</param>
/// <param name="Kept">Those whose windows are not forgotten.</param>
/// <param name="Batches">The number of batches that they have become.</param>
/// <param name="Earliest">The watermark that completes the first of their windows.</param>
/// <param name="HasLate">Whether any is of late events.</param>
/// <param name="Behind">Those with a window that is forgotten.</param>
internal sealed record ShuffledRows(long Rows, long Kept, long Batches, long Earliest, bool HasLate, BehindHorizon Behind);

/// <summary>Rows or events that have come through a shuffle after some of their results were final.</summary>
/// <param name="Count">How many they are, without those that their sender has found late.</param>
/// <param name="Earliest">The earliest of their times.</param>
/// <param name="LeftOut">How many of them count in no result at all.</param>
internal readonly record struct BehindHorizon(long Count, long Earliest, long LeftOut);

/// <summary>Appends the files of a <see cref="ShuffleWriter"/> to a window state.</summary>
internal sealed class ShuffleReader : IDisposable
{
    /// <summary>By how many batches a row follows the file's first.</summary>
    public const string Offset = SplitNames.Prefix + "offset";

    private const string Table = SplitNames.Prefix + "partials";

    // Whether the sender has found the row's events late already.
    private const string IsKnownLate = SplitNames.Prefix + "known_late";

    private readonly DuckDbSession _session;
    private readonly WindowSql _sql;
    private readonly IReadOnlyList<ColumnSchema> _columns;
    private readonly PreparedSql _measure;
    private readonly PreparedSql _append;
    private readonly ScratchTable _scratch;

    public ShuffleReader(DuckDbSession session, WindowedPlan plan, StreamWindow window, WindowSql sql, Func<string, string> appendSql)
    {
        _session = session;
        _sql = sql;
        _columns = [.. plan.StateColumns, new(WindowSql.Horizon, "BIGINT")];
        session.Execute($"CREATE TABLE {Table} AS {SqlText.EmptySelect([.. _columns, new(IsKnownLate, "BOOLEAN")])}");
        // Only all rows of a session tell when it ends.
        var isOpen = window.Kind == StreamWindowKind.Session ? "true" : $"{sql.LastCompleteAt} > {StatementValues.Fifth}";
        // A file has a group's states of several batches, in their order. As one batch they would tie, and last() would take the first.
        var group = string.Join(", ", plan.Keys.Append(plan.Pane));
        var offset = plan.IsOrdered ? $"row_number() OVER (PARTITION BY {group} ORDER BY rowid) - 1" : "CAST(0 AS BIGINT)";
        var rows = $"(SELECT *, {offset} AS {Offset} FROM {Table})";
        var earliest = $"coalesce(min(greatest({sql.FirstCompleteAt}, {WindowSql.Horizon} + 1)), {SqlText.Number(long.MaxValue)})";
        var isBehind = $"{sql.FirstCompleteAt} <= {StatementValues.Fifth} AND NOT {IsKnownLate}";
        _measure = session.Prepare($"SELECT count(*), count(*) FILTER ({isOpen}), coalesce(max({Offset}), 0) + 1, "
            + $"CAST({earliest} AS BIGINT), coalesce(max({WindowSql.Horizon}), {WindowSql.NoHorizon}), "
            + $"count(*) FILTER ({isBehind}), coalesce(min({plan.Pane}) FILTER ({isBehind}), 0)::BIGINT FROM {rows}");
        _append = session.Prepare(appendSql($"(SELECT * FROM {rows} WHERE {isOpen})"));
        _scratch = new ScratchTable(session, Table);
    }

    /// <param name="file">The Parquet file.</param>
    /// <param name="horizon">The watermark up to which windows are forgotten.</param>
    /// <param name="appendValues">The four values of the statement that appends.</param>
    public ShuffledRows Append(string file, long horizon, ReadOnlySpan<long> appendValues)
    {
        var forgotten = SqlText.Number(horizon);
        var behind = $"CASE WHEN {_sql.FirstCompleteAt} <= {forgotten} THEN greatest({WindowSql.Horizon}, {forgotten}) "
            + $"ELSE {WindowSql.Horizon} END";
        try
        {
            _session.Execute($"INSERT INTO {Table} SELECT * REPLACE (CAST({behind} AS BIGINT) AS {WindowSql.Horizon}), "
                + $"{WindowSql.Horizon} > {WindowSql.NoHorizon} FROM ({WindowState.Read([file], _columns)})");
            ReadOnlySpan<long> values = [.. appendValues, horizon];
            var counts = _measure.Read(CancellationToken.None, values)[0];
            _append.Run(CancellationToken.None, values);
            return new ShuffledRows(counts[0], counts[1], counts[2], counts[3], HasLate: counts[4] > long.MinValue,
                new BehindHorizon(counts[5], counts[6], LeftOut: counts[0] - counts[1]));
        }
        finally
        {
            _scratch.Clear();
        }
    }

    public void Dispose()
    {
        _measure.Dispose();
        _append.Dispose();
        _scratch.Dispose();
    }
}
