using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Handles CREATE and REFRESH MATERIALIZED VIEW. The <see cref="RefreshTarget"/> commits them, or the <see cref="StreamTarget"/> if the
/// view reads a source.
/// </summary>
internal sealed class MaterializedViewHandler(ViewStatement view) : RelationHandler(view)
{
    private readonly ViewStatement _view = view;

    public static IReadOnlyList<StatementForm> Forms =>
    [
        new("CREATE MATERIALIZED VIEW v AS FROM t", "Stores a query with its rows.", Pages.MaterializedView),
        new("REFRESH MATERIALIZED VIEW v", "Updates those rows, incrementally where it can.", Pages.Refresh),
        new("CREATE MATERIALIZED VIEW v AS FROM clicks", "Over a source, starts a stream that keeps the rows current.", Pages.LiveView)
        {
            NeedsOperator = true,
        },
    ];

    protected override bool TakesOnlyLatestVersions => true;

    public override TransactionMode TransactionMode =>
        _view is { Timing: null, Stream: null } ? TransactionMode.Stages : TransactionMode.Outside;

    public override bool LocksTarget => true;

    public override string CommandOf(BatchSpec spec) => _view.Action switch
    {
        ViewAction.Refresh or ViewAction.RefreshFull => "REFRESH MATERIALIZED VIEW",
        ViewAction.Replace => "CREATE OR REPLACE MATERIALIZED VIEW",
        _ => "CREATE MATERIALIZED VIEW",
    };

    public override DataUse UseOf(BatchSpec spec, DataUse use) => ReadingTarget(spec, use);

    public override bool MayLack(string table) => SqlNames.Same(_view.Target, table);

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct)
    {
        var notices = new List<string>();
        if (await new LiveViewLowering(lowering.Datasets, lowering.Streams).TryPlanAsync(job, _view, notices, ct) is { } streamed)
            return WithoutQuery(job, streamed);
        var refreshes = new RefreshPlanner(lowering.Datasets, lowering.Queries, select => lowering.SubstituteAsync(select, ct));
        var query = await new ViewLowering(lowering.Datasets, refreshes).LowerAsync(job, _view, ct);
        var planned = query.Statement!;
        return notices.Count == 0 ? query : query with { Statement = planned with { Notices = [.. planned.Notices ?? [], .. notices] } };
    }

    protected override BatchOutputSpec OutputOf(string dataset) =>
        new(dataset, _view.PartitionBy, BatchOutputSpec.DefaultCompression, BatchOutputSpec.Replace);

    protected override string? TemporaryFault(BatchSpec spec, bool isTemporary) => OutlivesTemporaryTable(spec, isTemporary);
}
