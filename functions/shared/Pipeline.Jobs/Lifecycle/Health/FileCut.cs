using System.Data.Common;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>A data file that a commit has written again without some of its rows, as a correction does after a compaction.</summary>
/// <remarks>The log's statistics of both files may span many months. Their calendar columns show which days have lost rows.</remarks>
/// <param name="Source">The removed file.</param>
/// <param name="Rest">The added file, which has only unchanged rows of the removed one.</param>
internal sealed record FileCut(DeltaAdd Source, DeltaAdd Rest)
{
    private const int MaxDays = 10_000;

    /// <summary>The cuts of a commit, given its removed files. An UPDATE or a MERGE has none, as it may change any row.</summary>
    public static List<FileCut> In(TableCommit commit, IReadOnlyList<DeltaAdd> removed)
    {
        if (commit.Kind != CommitKind.Replaced && !DeltaOperations.IsDelete(commit.Operation)) return [];
        var rests = commit.Added.ToLookup(RewriteMarks.SourceOf);
        return
        [
            .. from file in removed
            let rest = rests[RewriteMarks.IdOf(file.Path)].ToList()
            where rest.Count == 1 && file.DeletionVector is null
            select new FileCut(file, rest[0]),
        ];
    }

    /// <summary>The statistics of each day that has fewer rows after the cut; null if the files do not tell.</summary>
    public async Task<List<RowGroupStatistics>?> FindLostDaysAsync(
        DatasetCatalog datasets, DeltaSnapshot table, List<ColumnSchema> columns, CancellationToken ct)
    {
        try
        {
            var query = SelectDays(columns);
            var before = await CalendarColumns.QueryAsync(datasets, table, Source, columns, query, ReadDays, ct);
            var after = await CalendarColumns.QueryAsync(datasets, table, Rest, columns, query, ReadDays, ct);
            return before.Count > MaxDays ? null
                : [.. before.Where(day => after.GetValueOrDefault(day.Key)?.RowCount != day.Value.RowCount).Select(day => day.Value)];
        }
        catch (Exception e) when (e is ObjectNotFoundException or StorageException { IsTransient: false, IsUnavailable: false }
            or SqlExecutionException or SqlMemoryException)
        {
            return null;
        }

        Dictionary<string, RowGroupStatistics> ReadDays(DbDataReader reader)
        {
            var days = new Dictionary<string, RowGroupStatistics>();
            while (reader.Read()) days[reader.GetString(reader.FieldCount - 1)] = CalendarColumns.ReadStatistics(reader, columns);
            return days;
        }
    }

    private static string SelectDays(List<ColumnSchema> columns)
    {
        var values = columns.Select((column, i) => $"{SqlText.Name(column.Name)} AS c{i}");
        var days = columns.Select((column, i) =>
            column.Type.StartsWith("TIMESTAMP", StringComparison.Ordinal) ? $"epoch_ms(c{i}) // 86400000" : $"c{i}").ToList();
        return $"""
            SELECT {CalendarColumns.Aggregates(columns)}, CAST(row({string.Join(", ", days)}) AS VARCHAR)
            FROM (SELECT {string.Join(", ", values)} FROM t) GROUP BY {string.Join(", ", days)} LIMIT {MaxDays + 1}
            """;
    }
}
