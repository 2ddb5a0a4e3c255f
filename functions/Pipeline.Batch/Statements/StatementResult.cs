using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The one row that a statement returns.</summary>
/// <param name="Inserted">The number of rows that it has inserted.</param>
/// <param name="Updated">The number of rows that it has updated.</param>
/// <param name="Deleted">The number of rows that it has deleted.</param>
/// <param name="Version">The table's version afterwards; null if the statement did not apply.</param>
internal sealed record StatementResult(long Inserted, long Updated, long Deleted, long? Version)
{
    private static readonly ColumnSchema[] s_columns =
        [new("inserted", "BIGINT"), new("updated", "BIGINT"), new("deleted", "BIGINT"), new("version", "BIGINT")];

    /// <summary>The outcome of a job whose result is stored; null if it is not.</summary>
    public static async Task<BatchOutcome?> FindAsync(IObjectStore store, JobRun run, TaskReport report, CancellationToken ct) =>
        await store.FindAsync(JobFiles.Results, BatchFiles.Summary(run), ct) is not { } file ? null : new BatchOutcome(
            report with { Rows = 1, Bytes = file.Length }, [.. s_columns.Select(c => new ResultColumn(c.Name, c.Type))], [file.Path]);

    /// <summary>Stores it as the result of a job.</summary>
    public async Task WriteAsync(IObjectStore store, JobRun run, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        using var session = DuckDbSession.Open();
        var (path, values) = (folder.File("result.parquet"), new[] { Inserted, Updated, Deleted, Version });
        session.Confine(path);
        var sql = $"SELECT {string.Join(", ", values.Select(value => value is { } number ? SqlText.Number(number) : "NULL"))}";
        await session.WriteAsync(sql, s_columns, path, "snappy", [], ct);
        await using var content = File.OpenRead(path);
        await store.CommitAsync(JobFiles.Results, BatchFiles.Summary(run), content, ct);
    }
}
