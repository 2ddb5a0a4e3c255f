using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Lets a direct query over a large table read only its log, or only its first row groups.</summary>
internal static class QueryShortcuts
{
    /// <summary>Those of a job that is planned with <see cref="LoweredJob.FirstRowGroups"/>; null if its tables are small.</summary>
    public static Shortcuts? Of(LoweredJob job) =>
        job.FirstRowGroups is not null && job.IsPlainQuery && job.Query.Tables.Any(table => table.Bytes > TaskPacking.SmallestShare)
            ? new Shortcuts((table, columns) => ReadLog(job.Query.Tables.First(own => own.Schema.Name == table).Dataset, columns)) : null;

    /// <summary>The query over the first row groups of its largest table that its LIMIT allows that for.</summary>
    /// <returns>That query, and the number of rows that show its result to be complete; null if it is so in any case.</returns>
    public static async Task<(QueryPlan Query, long? CompleteAt)> ReadFirstAsync(
        QueryPlan query, IReadOnlyList<OpenTable> tables, int rowGroups, CancellationToken ct)
    {
        var table = tables.Where(own => query.Limit!.Tables.Contains(own.Schema.Name)).MaxBy(own => own.Bytes)!;
        var read = query.Reads.First(own => own.Table == table.Schema.Name);
        if (read.MaxRows is not null || !table.HasExactRows) return (query, null);
        var first = read with { MaxRowGroups = rowGroups };
        var mayHaveMore = (await table.PruneAsync(first, ct)).Sum(file => file.RowGroups.Count) == rowGroups;
        return (query with { Reads = [.. query.Reads.Select(own => own == read ? first : own)] }, mayHaveMore ? query.Limit!.Rows : null);
    }

    private static List<LoggedFile>? ReadLog(DatasetSnapshot dataset, IReadOnlyList<ColumnSchema> columns)
    {
        var files = new List<LoggedFile>();
        foreach (var file in dataset.Files)
        {
            if (DeltaStatistics.Read(file.Statistics, columns) is not { } statistics) return null;
            files.Add(new LoggedFile(file.Partition, statistics with { Deleted = file.Deletes?.Cardinality ?? 0 }));
        }

        return files;
    }
}
