using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Groups rows by windows as if they were events.</summary>
/// <param name="session">Where they are.</param>
/// <param name="rows">The table through which they go.</param>
/// <param name="state">The groups.</param>
internal sealed class GroupedRows(DuckDbSession session, EventTable rows, WindowState state) : IRowTarget
{
    private const string Table = JoinedWindowPlan.Table;

    /// <inheritdoc/>
    public (long Place, long Rows) Mark => (state.Batch, 0);

    /// <inheritdoc/>
    public void Append(string sql, CancellationToken cancellationToken)
    {
        using (var insert = session.Prepare($"INSERT INTO {Table} {sql}"))
        {
            if (insert.Run(cancellationToken) == 0) return;
        }

        var earliest = session.Read($"SELECT epoch_us(min({SqlText.Name(rows.TimeColumn)})) FROM {Table}", reader => reader.Read() && !reader.IsDBNull(0) ? reader.GetInt64(0) : default(long?));
        if (earliest is not { } time) return;
        try
        {
            state.Append(0, time, long.MinValue, cancellationToken);
        }
        finally
        {
            session.Execute($"TRUNCATE {Table}");
        }
    }

    /// <inheritdoc/>
    public void TakeBack((long Place, long Rows) mark) => state.TakeBack(mark.Place);
}
