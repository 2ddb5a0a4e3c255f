using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The one row that is a statement's result. It is stored after the commit, so it also shows a retry that all is done.</summary>
internal static class StatementSummary
{
    /// <summary>Numbers as SQL.</summary>
    public static string[] Numbers(params long?[] values) =>
        [.. values.Select(value => value is { } number ? SqlText.Number(number) : "NULL")];

    /// <summary>The outcome of a job whose summary is stored; null if it is not.</summary>
    public static async Task<BatchOutcome?> FindAsync(
        IObjectStore store, JobRun run, IReadOnlyList<ColumnSchema> columns, TaskReport report, CancellationToken ct) =>
        await store.FindAsync(JobFiles.Results, BatchFiles.Summary(run), ct) is not { } file ? null : new BatchOutcome(
            report with { Rows = 1, Bytes = file.Length }, [.. columns.Select(c => new ResultColumn(c.Name, c.Type))], [file.Path]);

    /// <summary>Stores SQL constants as the result of a job.</summary>
    public static async Task WriteAsync(
        IObjectStore store, JobRun run, IReadOnlyList<ColumnSchema> columns, string[] values, CancellationToken ct)
    {
        CommitTracker.MarkCommitted();
        using var folder = TaskFolder.Create();
        var path = folder.File("result.parquet");
        using (var session = DuckDbSession.Rent())
            await session.WriteAsync($"SELECT {string.Join(", ", values)}", columns, path, "snappy", [], ct);
        await using var content = File.OpenRead(path);
        await store.CommitAsync(JobFiles.Results, BatchFiles.Summary(run), content, ct);
    }
}
