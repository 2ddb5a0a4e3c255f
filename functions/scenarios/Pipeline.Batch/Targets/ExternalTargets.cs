using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A database table that the rows are upserted into, before they go to the job's other target.</summary>
internal sealed class SinkTarget(DatabaseSink sink, JobTarget next) : JobTarget
{
    public override IReadOnlyList<string> Description => [$"upserts into {sink}", .. next.Description];

    public override async Task CheckAsync(BatchPublisher publisher, TargetCheck check, CancellationToken ct)
    {
        await next.CheckAsync(publisher, check, ct);
        if (check.Columns is not { } columns) return;
        try
        {
            var databases = publisher.Datasets.Databases ?? throw new StorageException("This app has no PostgreSQL connector.");
            await databases.CheckAsync(sink, columns, ct);
        }
        // A running job retries transient errors.
        catch (StorageException e) when (check.JobId is null ? !e.IsOutage : !e.IsTransient)
        {
            check.Errors.Add(new SpecFault("/sink", e.Message));
        }
    }

    public override async Task<string[]> CommitAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        await RecordExportAsync(publisher.Store, plan, $"{sink}", replacesRows: false, ct);
        // A retry repeats the upsert harmlessly, while a dataset's commit ends the job.
        await publisher.Inputs.UpsertResultAsync(plan, sink, plan.ResultFiles(run), ct);
        return await next.CommitAsync(publisher, plan, run, ct);
    }

    public override Task AbandonAsync(BatchPublisher publisher, string jobId, bool mayStillRun, CancellationToken ct) =>
        next.AbandonAsync(publisher, jobId, mayStillRun, ct);
}

/// <summary>The file of a COPY TO.</summary>
internal sealed class ExportTarget(BatchExport export) : JobTarget
{
    public override IReadOnlyList<ColumnSchema> SummaryColumns => [new("rows", "BIGINT"), new("bytes", "BIGINT")];

    public override IReadOnlyList<string> Description => [$"writes {export}"];

    public override async Task CheckAsync(BatchPublisher publisher, TargetCheck check, CancellationToken ct)
    {
        var names = check.Columns?.Select(column => column.Name).ToList();
        if (names is not null && export.Options?.Columns().Except(names, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown)
            check.Errors.Add(new SpecFault("/query", $"The result has no column '{unknown}'.{NearestName.Hint(unknown, names)}"));
        try
        {
            await new ConnectionExports(publisher.Datasets).CheckAsync(export.File, ct);
        }
        catch (StorageException e) when (!e.IsTransient)
        {
            check.Errors.Add(new SpecFault("/query", e.Message));
        }
    }

    public override async Task<string[]> CommitAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        await RecordExportAsync(publisher.Store, plan, $"{export}", replacesRows: true, ct);
        var exports = new ConnectionExports(publisher.Datasets);
        var tables = DataUse.Datasets((plan.Sources ?? []).Where(source => source.Via is null).Select(source => source.Name)).ToList();
        // A file outlives its job, so nothing cached is good enough for it.
        var issues = await new TableHealth(publisher.Datasets, usesCache: false).FindAllAsync(tables, ct);
        var layout = await LayoutAsync(publisher.Datasets, plan, issues, ct);
        try
        {
            var (rows, file) = await publisher.Inputs.ExportResultAsync(plan, export, layout, plan.ResultFiles(run), exports, ct);
            var health = export.Format == ResultFormat.Xlsx ? ExportState.DigestOf(issues) : null;
            var state = new ExportState(tables, plan.Reads ?? [], health) { File = new WrittenExport(export.File, run.Run, [file.ETag]) };
            await state.WriteAsync(publisher.Store, run.JobId, ct);
            await new LastExport(run.JobId).WriteAsync(publisher.Store, $"{export}", ct);
            return StatementSummary.Numbers(rows, file.Length);
        }
        catch (ConflictException e)
        {
            // The format cannot hold the rows, which no retry changes.
            throw new StorageException(e.Message, e);
        }
    }

    private async Task<ExportLayout> LayoutAsync(DatasetCatalog datasets, BatchPlan plan, List<HealthIssue> issues, CancellationToken ct)
    {
        var (named, options) = (OutputReads.NamedTables(plan), export.Options ?? ExportOptions.None);
        ReadWarnings.Add(issues.ConvertAll(issue => issue.ToWarning(named.Contains(issue.Table))));
        if (export.Format != ResultFormat.Xlsx) return new ExportLayout(options, []);
        var (warnings, sources) = await new SourceReporter(datasets, named).DescribeAsync(plan.Reads ?? [], issues, ct);
        return new ExportLayout(options, warnings) { Sources = sources };
    }
}
