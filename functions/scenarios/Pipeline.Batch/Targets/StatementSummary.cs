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
        return OutcomeOf(plan, file, await datasets.Footers.ReadAsync(file, ct), report);
    }

    /// <summary>Stores SQL constants as the result of a job, unless another attempt has stored one, and returns the outcome.</summary>
    public static async Task<BatchOutcome> WriteAsync(
        DatasetCatalog datasets, BatchPlan plan, JobRun run, string[] values, TaskReport report, CancellationToken ct)
    {
        CommitTracker.MarkCommitted();
        using var folder = TaskFolder.Create();
        var path = folder.File("result.parquet");
        using (var session = DuckDbSession.Rent())
            await session.WriteAsync($"SELECT {string.Join(", ", values)}", plan.Target.SummaryColumns, path, "snappy", [], ct);
        await using var content = PortableFile.OpenRead(path);
        try
        {
            var file = await datasets.Store.WriteAsync(JobFiles.Results, BatchFiles.Summary(run), content, WriteCondition.IfAbsent, ct);
            return OutcomeOf(plan, file, await FooterReader.ReadAsync(path, file.Path, ct), report);
        }
        catch (ConditionFailedException)
        {
            return await FindAsync(datasets, plan, run, report, ct)
                ?? throw new ObjectNotFoundException(JobFiles.Results, BatchFiles.Summary(run));
        }
    }

    // The statistics of one row are its values.
    private static BatchOutcome OutcomeOf(BatchPlan plan, ObjectInfo file, ParquetFooter footer, TaskReport report)
    {
        var values = footer.Columns.Zip(footer.RowGroups[0].Chunks, (column, chunk) => (column.Name, chunk.Statistics.Max)).ToDictionary();
        var columns = plan.Target.SummaryColumns.Select(column => new ResultColumn(column.Name, column.Type));
        return new BatchOutcome(report with { Rows = 1, Bytes = file.Length }, [.. columns], [file.Path])
        {
            Effect = StatementEffect.Describe(plan, column => long.Parse(values[column]!, CultureInfo.InvariantCulture)),
        };
    }
}
