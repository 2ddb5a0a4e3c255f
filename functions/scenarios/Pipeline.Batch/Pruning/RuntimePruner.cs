using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Applies the runtime filters of a scan: drops the row groups that have none of their keys, and packs the rest into tasks.
/// </summary>
internal sealed class RuntimePruner(BatchInputs inputs, TaskSessions sessions)
{
    // Up to this many keys are compared one by one, more as so many ranges.
    private const int MaxRanges = 64;

    private const int SplitsAtOnce = 64;

    // More keys leave few gaps, and give one range.
    private const int MaxSortedKeys = 20_000;

    public async Task<IReadOnlyList<BatchTask>> PruneAsync(BatchPlan plan, BatchTaskRef stage, CancellationToken cancellationToken)
    {
        var (scan, tasks) = (plan.BlockOf(stage.Stage), plan.Stages[stage.Stage].Tasks);
        var table = plan.Tables.First(t => t.Name == scan.Large.Table);
        var filter = await sessions.RunAsync(plan, stage.JobRun, async input =>
        {
            await inputs.AddAsync(input, plan, stage.JobRun, [.. scan.RuntimeFilters.Select(keys => keys.Stage)], cancellationToken);
            input.Session.Confine();
            return await FilterAsync(input.Session, scan.RuntimeFilters, table, cancellationToken);
        }, cancellationToken);
        var kept = new List<BatchFile>();
        // The footers of a large table do not fit the memory.
        foreach (var splits in tasks.Chunk(SplitsAtOnce))
        {
            // A file that was replaced fails the task that reads it, with a message that names it.
            if (await KeepAsync(plan, scan, splits, filter, cancellationToken) is not { } groups) return tasks;
            kept.AddRange(groups);
        }

        return TaskPacking.AtLeastOne(
            TaskPacking.Pack(kept, (group, _) => (group.Rows, group.Bytes), tasks.Max(task => task.Bytes), plan.Options.ParallelTasks));
    }

    // The row groups that may match, each as a file of its own.
    private async Task<IEnumerable<BatchFile>?> KeepAsync(
        BatchPlan plan, ScanBlock scan, BatchTask[] splits, ScanFilter filter, CancellationToken ct)
    {
        List<BatchFile> files = [.. await inputs.ResolveAsync(plan, scan.Large, splits, ct)];
        var footers = await inputs.ReadFootersAsync(files, ct);
        if (!files.TrueForAll(file => footers.ContainsKey(file.Path))) return null;
        var (table, stored) = (plan.Tables.First(t => t.Name == scan.Large.Table), plan.StoredColumnsOf(scan.Large));
        var groups = files.SelectMany(file => file.RowGroups.Select(group => (File: file, Group: group))).ToList();
        var matches = await ScanPruner.KeepRowGroupsAsync(
            filter, groups.ConvertAll(g => Statistics(table, filter, g.File, footers[g.File.Path], g.Group)), ct);
        return groups.Where((_, i) => matches[i]).Select(g =>
        {
            var (rows, bytes) = OpenTable.Measure(footers[g.File.Path], g.Group, stored);
            return g.File with { RowGroups = [g.Group], Rows = rows, Bytes = bytes };
        });
    }

    private static async Task<ScanFilter> FilterAsync(
        DuckDbSession session, IReadOnlyList<RuntimeFilter> filters, BatchTable table, CancellationToken cancellationToken)
    {
        var predicates = new List<string>();
        foreach (var (column, source, key) in filters)
        {
            var count = await session.RunAsync(
                $"SELECT count(*) FROM {source}", reader => reader.Read() ? reader.GetInt64(0) : 0, cancellationToken);
            var keys = count > MaxSortedKeys ? $"SELECT {key} AS k, 0 AS range FROM {source} WHERE {key} IS NOT NULL"
                : $"SELECT k, ntile({SqlText.Number(MaxRanges)}) OVER (ORDER BY k) AS range"
                    + $" FROM (SELECT DISTINCT {key} AS k FROM {source} WHERE {key} IS NOT NULL)";
            var sql = $"SELECT CAST(min(k) AS VARCHAR), CAST(max(k) AS VARCHAR), typeof(min(k)) FROM ({keys}) GROUP BY range";
            predicates.Add(await session.RunAsync(sql, reader =>
            {
                var ranges = new List<string> { "false" };
                string Bound(int i) => $"CAST({SqlText.Literal(reader.GetString(i))} AS {reader.GetString(2)})";
                while (reader.Read())
                    ranges.Add($"({SqlText.Name($"max_{column}")} >= {Bound(0)} AND {SqlText.Name($"min_{column}")} <= {Bound(1)})");
                return $"coalesce({string.Join(" OR ", ranges)}, true)";
            }, cancellationToken));
        }

        return new ScanFilter(null, string.Join(" AND ", predicates),
            [.. table.Columns.IntersectBy(filters.Select(f => f.Column), c => c.Name)], []);
    }

    private static RowGroupStatistics Statistics(BatchTable table, ScanFilter filter, BatchFile file, ParquetFooter footer, int group)
    {
        var columns = new Dictionary<string, ColumnStatistics>(StringComparer.OrdinalIgnoreCase);
        foreach (var (stored, chunk) in footer.Columns.Zip(footer.RowGroups[group].Chunks))
        {
            if (filter.StatisticsColumns.FirstOrDefault(c => SqlNames.Same(c.StoredName, stored.Name)) is { } column
                && JoinKey.HashedAs(column.Type) == JoinKey.HashedAs(stored.Type))
                columns[column.Name] = new ColumnStatistics(chunk.Statistics.Min, chunk.Statistics.Max, null);
        }

        foreach (var (name, value) in table.PartitionColumns.Zip(file.Partition)) columns[name] = new ColumnStatistics(value, value, null);
        return new RowGroupStatistics(footer.RowGroups[group].Rows, columns);
    }
}
