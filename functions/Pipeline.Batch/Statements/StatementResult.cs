using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The one row that a statement returns.</summary>
/// <param name="Inserted">The number of rows that it has inserted; for OPTIMIZE, of files.</param>
/// <param name="Updated">The number of rows that it has updated.</param>
/// <param name="Deleted">The number of rows that it has deleted; for OPTIMIZE, of files.</param>
/// <param name="Version">The table's version afterwards; null if the statement did not apply.</param>
internal sealed record StatementResult(long Inserted, long Updated, long Deleted, long? Version)
{
    private static readonly ColumnSchema[] s_columns =
        [new("inserted", "BIGINT"), new("updated", "BIGINT"), new("deleted", "BIGINT"), new("version", "BIGINT")];

    private static readonly ColumnSchema[] s_refreshColumns =
        [new("refresh", "VARCHAR"), new("reason", "VARCHAR"), new("rows_written", "BIGINT"), new("version", "BIGINT")];

    private static readonly ColumnSchema[] s_optimizeColumns =
        [new("files_added", "BIGINT"), new("files_removed", "BIGINT"), new("version", "BIGINT")];

    private static readonly ColumnSchema[] s_exportColumns = [new("rows", "BIGINT"), new("bytes", "BIGINT")];

    // They need no confinement: their statements select literals.
    private static readonly SessionPool<DuckDbSession> s_writers = new(() => DuckDbSession.Open(), session => session.Dispose());

    /// <summary>The size of an exported file.</summary>
    public long Bytes { get; init; }

    /// <summary>The outcome of a job whose result is stored; null if it is not.</summary>
    public static async Task<BatchOutcome?> FindAsync(
        IObjectStore store, BatchPlan plan, JobRun run, TaskReport report, CancellationToken ct) =>
        await store.FindAsync(JobFiles.Results, BatchFiles.Summary(run), ct) is not { } file ? null : new BatchOutcome(
            report with { Rows = 1, Bytes = file.Length }, [.. ColumnsOf(plan).Select(c => new ResultColumn(c.Name, c.Type))], [file.Path]);

    /// <summary>Stores it as the result of a job.</summary>
    public async Task WriteAsync(IObjectStore store, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var path = folder.File("result.parquet");
        string[] values = plan.Statement?.Refresh is { } refresh
            ? [SqlText.Literal(refresh.Mode), SqlText.Literal(refresh.Reason), Sql(Inserted), Sql(Version ?? refresh.Version)]
            : plan.Export is not null ? [Sql(Inserted), Sql(Bytes)]
            : plan.Graph is [.., CompactStage] ? [Sql(Inserted), Sql(Deleted), Sql(Version)]
            : [Sql(Inserted), Sql(Updated), Sql(Deleted), Sql(Version)];
        var sql = $"SELECT {string.Join(", ", values)}";
        await s_writers.UseAsync(session => session.WriteAsync(sql, ColumnsOf(plan), path, "snappy", [], ct));
        await using var content = File.OpenRead(path);
        await store.CommitAsync(JobFiles.Results, BatchFiles.Summary(run), content, ct);

        static string Sql(long? value) => value is { } number ? SqlText.Number(number) : "NULL";
    }

    private static ColumnSchema[] ColumnsOf(BatchPlan plan) => plan.Export is not null ? s_exportColumns
        : plan.Statement?.Refresh is not null ? s_refreshColumns : plan.Graph is [.., CompactStage] ? s_optimizeColumns : s_columns;
}
