using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>An UNDROP as a plan records it.</summary>
/// <param name="Dropped">The dataset in the <see cref="RecycleBin"/>.</param>
/// <param name="Name">The name that it gets again.</param>
internal sealed record PlannedUndrop(string Dropped, string Name);

/// <summary>Handles UNDROP.</summary>
internal sealed class UndropHandler(CatalogStatement statement) : RelationHandler(statement)
{
    private readonly CatalogStatement _statement = statement;

    public static IReadOnlyList<StatementForm> Forms =>
    [
        new("UNDROP TABLE t", "Brings back a table or a materialized view with its history.", Pages.Undrop),
        new("UNDROP VIEW v", "Brings back a view.", Pages.Undrop),
    ];

    private bool IsOfView => _statement.Action == CatalogAction.UndropView;

    public override string CommandOf(BatchSpec spec) => IsOfView ? "UNDROP VIEW" : "UNDROP TABLE";

    public override bool MayLack(string table) => SqlNames.Same(_statement.Target, table);

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct)
    {
        var (datasets, bin, name) = (lowering.Datasets, lowering.Tables.RecycleBin, job.Spec.Output!.Dataset);
        if (await datasets.Relations.FindAsync(name, ct) is StoredDefinition || await datasets.ExistsAsync(name, ct))
            throw new StorageException($"'{name}' exists. Rename it first, and UNDROP again.") { Code = ErrorCodes.DuplicateTable };
        var entry = await bin.FindAsync(name, IsOfView, ct) ?? throw new StorageException(
            $"No {(IsOfView ? "view" : "table")} '{name}' was dropped within the last {Duration.Format(bin.Retention)}, or it was purged.")
        {
            Code = ErrorCodes.UnknownTable,
        };
        await new Ownership(datasets, lowering.Tables).EnsureMayUndropAsync(entry, name, ct);
        if (await datasets.Relations.FindAsync(entry.Dataset, ct) is { View: { } view })
            await PlainViews.EnsureNoCycleAsync(name, view.Tables.Values, datasets, [], ct);
        return WithoutQuery(job, new PlannedStatement(_statement.Operation) { Undrop = new PlannedUndrop(entry.Dataset, name) });
    }

    protected override BatchOutputSpec OutputOf(string dataset) =>
        new(dataset, [], BatchOutputSpec.DefaultCompression, BatchOutputSpec.Replace);
}

/// <summary>Commits it.</summary>
internal sealed class UndropTarget(PlannedStatement statement, PlannedUndrop undrop, TargetLog? log) : CatalogTarget(statement)
{
    public override bool IsQuick => false;

    protected override IReadOnlyList<string> Redefined => [undrop.Name];

    protected override async Task<StatementResult> RunAsync(BatchPublisher publisher, JobRun run, CancellationToken ct)
    {
        await publisher.Tables.RecycleBin.RestoreAsync(undrop.Dropped, undrop.Name, log?.KeyOf(run), ct);
        return StatementResult.Nothing with { Version = (await publisher.Tables.FindLogAsync(undrop.Name, ct))?.Version };
    }
}
