using System.Globalization;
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
        DatasetCatalog datasets, BatchPlan plan, JobRun run, TaskReport report, CancellationToken ct)
    {
        if (await datasets.Store.FindAsync(JobFiles.Results, BatchFiles.Summary(run), ct) is not { } file) return null;
        CommitTracker.MarkCommitted();
        // The statistics of one row are its values.
        var footer = await datasets.Footers.ReadAsync(file, ct);
        var values = footer.Columns.Zip(footer.RowGroups[0].Chunks, (column, chunk) => (column.Name, chunk.Statistics.Max)).ToDictionary();
        var columns = plan.Target.SummaryColumns.Select(column => new ResultColumn(column.Name, column.Type));
        return new BatchOutcome(report with { Rows = 1, Bytes = file.Length }, [.. columns], [file.Path])
        {
            Effect = StatementEffect.Describe(plan, column => long.Parse(values[column]!, CultureInfo.InvariantCulture)),
        };
    }

    /// <summary>Stores SQL constants as the result of a job.</summary>
    public static async Task WriteAsync(
        IObjectStore store, JobRun run, IReadOnlyList<ColumnSchema> columns, string[] values, CancellationToken ct)
    {
        CommitTracker.MarkCommitted();
        using var folder = TaskFolder.Create();
        var path = folder.File("result.parquet");
        using (var session = DuckDbSession.Rent())
            await session.WriteAsync($"SELECT {string.Join(", ", values)}", columns, path, "snappy", [], ct);
        await using var content = PortableFile.OpenRead(path);
        await store.CommitAsync(JobFiles.Results, BatchFiles.Summary(run), content, ct);
    }
}
