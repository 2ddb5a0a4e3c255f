using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>A task's state as files: the states of windows, and the keys by which events that come again are known.</summary>
/// <param name="context">Where both are.</param>
/// <param name="deduplicator">The keys; null if events are not deduplicated.</param>
/// <param name="state">The states; null if the query has no windows.</param>
/// <param name="history">The events that are remembered; null if the query looks at none.</param>
/// <param name="result">A maintained result, accumulators, or the states of a process function; otherwise null.</param>
internal sealed partial class StateFiles(
    OperatorContext context, EventDeduplicator? deduplicator, WindowState? state = null, EventHistory? history = null,
    ICheckpointedTable? result = null)
{
    /// <summary>Whether a snapshot is as cheap as a delta, and takes the place of many.</summary>
    public bool IsMostlyForgotten => IsPlain && result is null && state?.IsMostlyForgotten == true;

    private bool IsPlain => deduplicator is null && history is null;

    /// <summary>At most how many rows a snapshot and a delta would have.</summary>
    public (long All, long New) CountRows() => (
        (state?.Rows ?? 0) + (deduplicator?.Count ?? 0) + (history?.Count ?? 0) + (result?.Rows ?? 0),
        (state?.Undelivered ?? 0) + (deduplicator?.Unflushed ?? 0) + (history?.Undelivered ?? 0) + (result?.Undelivered ?? 0));

    /// <summary>Writes what is new since the last file; gives its rows, and no file if there are none.</summary>
    public long WriteDelta(string path, CancellationToken cancellationToken)
    {
        long rows;
        if (state is not null && IsPlain && result is not { Undelivered: > 0 })
        {
            if (state.Undelivered == 0)
            {
                return 0;
            }

            // Planned once: a statement over another file each time would cost more than the rows.
            rows = Keep(state.WriteDelta(cancellationToken), path);
            state.Deliver();
        }
        else
        {
            deduplicator?.Flush(context.Session.Connection);
            rows = Write(state?.DeltaSql, history?.DeltaSql, result?.DeltaSql, path, cancellationToken);
        }

        state?.MergeIfWorthwhile();
        return rows;
    }

    /// <summary>Writes everything, merged; gives its rows, and no file if there are none.</summary>
    public long WriteSnapshot(string path, CancellationToken cancellationToken)
    {
        if (IsMostlyForgotten)
        {
            var rows = Keep(state!.WriteAll(cancellationToken), path);
            state.Deliver();
            return rows;
        }

        deduplicator?.FlushAll(context.Session.Connection);
        state?.Deliver();
        state?.Merge();
        return Write(state?.SnapshotSql, history?.SnapshotSql, result?.SnapshotSql, path, cancellationToken);
    }

    /// <summary>Reads files back, in the order in which they were written.</summary>
    public void Restore(IReadOnlyList<string> files, StreamPosition position)
    {
        if (files.Count > 0) CheckLayout(files[0]);
        if (deduplicator is not null && files.Count > 0)
        {
            var keys = $"SELECT {EventDeduplicator.Key}, {EventDeduplicator.Time} FROM "
                + $"(FROM read_parquet({SqlText.Files(files)}, hive_partitioning = false, union_by_name = true) "
                + $"UNION ALL BY NAME {SqlText.EmptySelect(EventDeduplicator.Columns)}) WHERE {EventDeduplicator.Time} IS NOT NULL";
            context.Session.Read(keys, reader =>
            {
                while (reader.Read()) deduplicator.Restore(reader.IsDBNull(0) ? null : Bytes(reader.GetStream(0)), reader.GetInt64(1));
                return 0;
            });
        }

        if (files.Count > 0) result?.Restore(files);
        history?.Restore(files.Count == 0 ? null
            : $"SELECT * FROM read_parquet({SqlText.Files(files)}, hive_partitioning = false, union_by_name = true)", position);
        if (state is not null)
        {
            state.Restore(files.Count == 0 ? SqlText.EmptySelect(state.Columns)
                : $"{WindowState.Read(files, state.Columns)} WHERE {WindowSql.Batch} IS NOT NULL", position);
        }
    }

    // Columns are read by name, so the states of another plan would be taken for this one's, or be skipped.
    private void CheckLayout(string file)
    {
        var stored = context.Session.Read($"FROM read_parquet({SqlText.File(file)}, hive_partitioning = false) LIMIT 0",
            reader => Enumerable.Range(0, reader.FieldCount).Select(reader.GetName).Where(name => StateColumn().IsMatch(name)).ToHashSet());
        if (!stored.SetEquals((state?.Columns ?? []).Select(column => column.Name).Where(name => StateColumn().IsMatch(name))))
            throw new StateLayoutException(StoredLayout.Mismatch);
    }

    [GeneratedRegex($"^{SplitNames.Prefix}[gds][0-9]+$")]
    private static partial Regex StateColumn();

    private long Keep(long rows, string path)
    {
        var deltaFile = context.FileOf("delta");
        if (rows == 0) PortableFile.Delete(deltaFile);
        else if (path != deltaFile) PortableFile.Replace(deltaFile, path);
        return rows;
    }

    private long Write(
        string? stateSql, IEnumerable<string>? historySql, string? resultSql, string path, CancellationToken cancellationToken)
    {
        var selects = new List<string>();
        var columns = new List<ColumnSchema>();
        if (stateSql is not null)
        {
            selects.Add(stateSql);
            columns.AddRange(state!.Columns);
        }

        if (deduplicator is not null)
        {
            selects.Add($"SELECT {string.Join(", ", EventDeduplicator.Columns.Select(c => c.Name))} FROM {EventDeduplicator.Table}");
            columns.AddRange(EventDeduplicator.Columns);
        }

        if (history is not null)
        {
            selects.AddRange(historySql!);
            columns.AddRange(history.FileColumns);
        }

        if (resultSql is not null)
        {
            selects.Add(resultSql);
            columns.AddRange(result!.FileColumns);
        }

        if (selects.Count == 0)
        {
            return 0;
        }

        using var copy = context.Session.PrepareExact(string.Join(" UNION ALL BY NAME ", selects), columns, path);
        var rows = copy.Run(cancellationToken);
        if (rows == 0)
        {
            PortableFile.Delete(path);
        }

        state?.Deliver();
        history?.Deliver();
        result?.Deliver();
        if (deduplicator is not null)
        {
            context.Session.Execute($"TRUNCATE {EventDeduplicator.Table}");
        }

        return rows;
    }

    private static byte[] Bytes(Stream stream)
    {
        using (stream)
        {
            var bytes = new byte[stream.Length];
            stream.ReadExactly(bytes);
            return bytes;
        }
    }
}
