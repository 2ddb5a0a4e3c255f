using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Handles FLUSH.</summary>
internal sealed class FlushHandler(FlushStatement flush) : WriteHandler(flush)
{
    private readonly FlushStatement _flush = flush;

    public static IReadOnlyList<StatementForm> Forms =>
        [new("FLUSH", "Waits until live views and sinks have the events that were sent so far.", Pages.Flush)];

    public override TransactionMode TransactionMode => TransactionMode.Reads;

    public override string CommandOf(BatchSpec spec) => _flush.Operation;

    public override string WhyOperator(BatchSpec spec) =>
        "FLUSH needs the operator role. To wait for one view, write REFRESH MATERIALIZED VIEW.";

    public override DataUse UseOf(BatchSpec spec, DataUse use) => use with { IsPrivate = true };

    public override Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct) =>
        Task.FromResult(WithoutQuery(job, new PlannedStatement(_flush.Operation) { Flush = new PlannedFlush(View: null) }));
}

/// <summary>What a statement waits for.</summary>
/// <param name="View">The live view of a REFRESH; null for all views and sinks.</param>
internal sealed record PlannedFlush(string? View);

/// <summary>Waits for streams. If one is paused or failing, FLUSH fails and REFRESH warns.</summary>
internal sealed class FlushTarget(PlannedStatement statement, PlannedFlush flush) : CatalogTarget(statement)
{
    public override bool IsQuick => false;

    protected override async Task<StatementResult> RunAsync(BatchPublisher publisher, JobRun run, CancellationToken ct)
    {
        var behind = publisher.Streams is { } streams ? await streams.Value.FlushAsync(flush.View, ct) : [];
        if (flush.View is null && behind.Count > 0) throw new StorageException(string.Join(' ', behind));
        ReadWarnings.Add(behind);
        return StatementResult.Nothing;
    }
}
