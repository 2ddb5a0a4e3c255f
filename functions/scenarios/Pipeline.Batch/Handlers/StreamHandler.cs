using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Handles CREATE SOURCE and CREATE SINK.</summary>
internal sealed class StreamHandler(CatalogStatement create) : DefinitionHandler(create)
{
    public static new IReadOnlyList<StatementForm> Forms =>
    [
        new("CREATE SOURCE clicks (page VARCHAR) WITH (hub = 'events')", "Names the events of a hub or a topic.", Pages.Source),
        new("CREATE SINK copy FROM v WITH (hub = 'copies')", "Sends the rows of a stream elsewhere.", Pages.Sink),
    ];

    public override string WhyOperator(BatchSpec spec) => StreamLowering.NeedsOperator;

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct) =>
        WithoutQuery(job, await new StreamLowering(lowering.Datasets, lowering.Streams).PlanAsync(job.Spec, Statement, ct));
}

/// <summary>Stores a source, a sink or a view over a source, and applies the streams that depend on it.</summary>
internal sealed class StreamTarget(PlannedStatement statement, PlannedStreams streams) : CatalogTarget(statement)
{
    public override bool IsQuick => false;

    protected override async Task<StatementResult> RunAsync(BatchPublisher publisher, JobRun run, CancellationToken ct)
    {
        await publisher.Streams!.Value.CreateAsync(streams.Part, ct);
        if (streams.AwaitsRows) ReadWarnings.Add(await publisher.Streams.Value.FlushAsync(streams.Part.Name, ct));
        return StatementResult.Nothing;
    }
}
