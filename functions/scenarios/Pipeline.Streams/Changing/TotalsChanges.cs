using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>The rows that an output of running totals replaces.</summary>
/// <param name="Blob">The rows.</param>
/// <param name="RepeatsAll">Whether unchanged rows are sent too: the stream was updated since, and may have a new sink.</param>
internal sealed record TotalsBase(StateBlob Blob, bool RepeatsAll);

/// <summary>
/// Turns two versions of a result into their changes, for sinks that cannot replace what they have sent. Both are committed with the
/// output, so a retry computes the same changes. A sink with a key gets the changes of that key, whatever identifies a row of the query.
/// </summary>
internal static class TotalsChanges
{
    /// <summary>Gives a sink an output, or its changes if the sink takes those.</summary>
    public static async Task PublishAsync(
        IStreamSink sink, StreamOutput output, TotalsBase? previous, ActiveStream stream, StateStore states, IStreamFence fence,
        CancellationToken cancellationToken)
    {
        var (query, alert) = (stream.Query, sink is AlertSink { FiresOnce: true } once ? once : null);
        if (query.IsTotal && stream.Definition.Alerts is { } history)
            output = output with { SortedAt = Math.Max(history.StoredUpTo, output.EventTime) + output.Origin.Commit };
        if (!query.IsTotal || !sink.TakesChanges || (previous is null && alert is null && sink.Key is not { Count: > 0 }))
        {
            await sink.PublishAsync(output, fence, cancellationToken);
            return;
        }

        using var folder = TaskFolder.Create();
        var (columns, file) = (ParquetCarrier.WithStoredNames(output.Columns), folder.File("changes.parquet"));
        using (var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path }))
        {
            session.AddTable(new TableSchema("former", columns),
                previous is null ? [] : [new ParquetFile(await states.FetchAsync(previous.Blob, folder, cancellationToken))]);
            session.AddTable(new TableSchema("latest", columns), [new ParquetFile(output.File)]);
            session.Confine(file);
            // A key that only the sink knows is unique among the rows, so it is right to delete each row that has gone.
            var key = sink.Key is null ? query.Plan.ResultKey : sink.Key is [] ? null : PositionsOf(sink.Key, output.Columns);
            var repeatsAll = previous?.RepeatsAll ?? true;
            // The rows that an update hands over may have several versions of a key, and the sink may have got any of them.
            if (alert is not null && repeatsAll)
                session.Create("fired", FiredSql("former", AlertHistory.FormerConditions(stream, alert), columns, key!), cancellationToken);
            if (sink.Key is not null && key is not null)
                output.Report?.NoteDuplicates(sink, KeepOneRowOfEachKey(session, columns, key, cancellationToken));
            output = output with { File = file, Key = key };
            var (deleted, changed) = alert is null ? Changes(output, repeatsAll) : Transitions(output, alert.Condition, repeatsAll);
            output = await WriteAsync(session, output, deleted, changed, cancellationToken);
        }

        if (output.Rows > 0) await sink.PublishAsync(output, fence, cancellationToken);
    }

    /// <summary>The positions of a sink's key in a result.</summary>
    public static List<int> PositionsOf(IReadOnlyList<string> key, IReadOnlyList<ColumnSchema> result) =>
        [.. key.Select(name => result.ToList().FindIndex(column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase)))];

    /// <summary>A query for one row of each key for which one of an alert's conditions holds.</summary>
    public static string FiredSql(string rows, IEnumerable<string> conditions, IReadOnlyList<ColumnSchema> columns, IReadOnlyList<int> key)
    {
        var fired = $"(FROM {rows} WHERE {string.Join(" OR ", conditions.Select(Holds).Append("false"))})";
        return OneRowOfEachKey(fired, columns, [.. key.Select(i => columns[i].Name)]);
    }

    private static string Holds(string condition) => $"coalesce(CAST(({condition}\n) AS BOOLEAN), false)";

    /// <summary>A query for the rows of a table that a sink with a key has: the greatest row of each key, so all versions agree.</summary>
    public static string OneRowOfEachKey(string table, IReadOnlyList<ColumnSchema> columns, IReadOnlyList<string> key)
    {
        var order = string.Join(", ", columns.Select(column => $"{SqlText.Name(column.Name)} DESC"));
        var groups = string.Join(", ", key.Select(SqlText.Name).DefaultIfEmpty("NULL"));
        return $"FROM {table} QUALIFY row_number() OVER (PARTITION BY {groups} ORDER BY {order}) = 1";
    }

    // Returns whether the latest rows repeat a key.
    private static bool KeepOneRowOfEachKey(
        DuckDbSession session, IReadOnlyList<ColumnSchema> columns, IReadOnlyList<int> key, CancellationToken cancellationToken)
    {
        var (names, repeats) = (string.Join(", ", key.Select(i => SqlText.Name(columns[i].Name))), false);
        foreach (var table in (string[])["former", "latest"])
        {
            repeats = session.Count($"(SELECT 1 FROM {table} GROUP BY {names} HAVING count(*) > 1 LIMIT 1)") > 0;
            if (!repeats) continue;
            session.Create($"{table}_unique", OneRowOfEachKey(table, columns, [.. key.Select(i => columns[i].Name)]), cancellationToken);
            session.Execute($"CREATE OR REPLACE VIEW {table} AS FROM {table}_unique");
        }

        return repeats;
    }

    private static (string Deleted, string Changed) Changes(StreamOutput output, bool repeatsAll)
    {
        var (deleted, changed) = output.Key is { } key
            ? ($"FROM former ANTI JOIN latest ON {Same(output, key)}",
                $"FROM latest ANTI JOIN former ON {Same(output, Enumerable.Range(0, output.Columns.Count))}")
            : ("FROM former EXCEPT ALL FROM latest", "FROM latest EXCEPT ALL FROM former");
        return (deleted, repeatsAll ? "FROM latest" : changed);
    }

    // A key whose condition has ended comes with its new row, or with its last one if it has none.
    private static (string Ended, string Begun) Transitions(StreamOutput output, AlertCondition condition, bool repeatsAll)
    {
        var (same, holds) = (Same(output, output.Key!), Holds(condition.Text));
        var (fired, firing) = (repeatsAll ? "fired former" : $"(FROM former WHERE {holds}) former", $"(FROM latest WHERE {holds}) latest");
        var ended = $"FROM (FROM latest WHERE NOT {holds}) latest SEMI JOIN {fired} ON {same} "
            + $"UNION ALL FROM {fired} ANTI JOIN latest ON {same}";
        return (ended, repeatsAll ? $"FROM {firing}" : $"FROM {firing} ANTI JOIN {fired} ON {same}");
    }

    private static string Same(StreamOutput output, IEnumerable<int> key)
    {
        var columns = ParquetCarrier.WithStoredNames(output.Columns);
        return string.Join(" AND ", key.Select(i => SqlText.Name(columns[i].Name))
            .Select(name => $"former.{name} IS NOT DISTINCT FROM latest.{name}").Prepend("true"));
    }

    private static async Task<StreamOutput> WriteAsync(
        DuckDbSession session, StreamOutput output, string deleted, string changed, CancellationToken cancellationToken)
    {
        var columns = ParquetCarrier.WithStoredNames(output.Columns);
        // A table of the deleted rows would keep the database from returning to its pool.
        var count = session.Count($"({deleted})");
        if (count == 0) deleted = "FROM latest LIMIT 0";
        var rows = await session.WriteResultAsync(
            $"SELECT * EXCLUDE ({SplitNames.Order}) FROM (SELECT 0 AS {SplitNames.Order}, * FROM ({deleted}) UNION ALL "
            + $"SELECT 1, * FROM ({changed}) ORDER BY ALL)",
            columns, output.File, "snappy", [], cancellationToken);
        return output with
        {
            Rows = rows,
            Windows = [output.Windows![0] with { FirstRow = 0, Rows = checked((int)rows) }],
            Deleted = count,
        };
    }
}
