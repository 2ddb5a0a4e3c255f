using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Handles SHOW CREATE.</summary>
internal sealed class ShowCreateHandler(ShowCreate show) : QueryHandler
{
    public static new IReadOnlyList<StatementForm> Forms =>
        [new("SHOW CREATE TABLE t", "Returns the statements that create a table, a view, a source or a sink again.", Pages.Show)];

    public override string? OutlineOf(BatchSpec spec) => null;

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct)
    {
        var table = job.Tables.FirstOrDefault(open => SqlNames.Same(open.Schema.Name, show.Table))
            ?? throw new DatasetNotFoundException($"There is no dataset '{show.Table}'.");
        var definition = await DefinitionWriter.WriteAsync(table, lowering.Datasets, ct);
        return WithKnownRows(job, $"SELECT {SqlText.Literal(definition)} AS {ShowCreate.Column}");
    }
}

/// <summary>Handles SHOW GRANTS.</summary>
internal sealed class ShowGrantsHandler(ShowGrants show) : QueryHandler
{
    public static new IReadOnlyList<StatementForm> Forms => [new("SHOW GRANTS ON t", "Lists owners and grants.", Pages.Grants)];

    public override DataUse UseOf(BatchSpec spec, DataUse use) => use with { IsPrivate = true };

    public override string? OutlineOf(BatchSpec spec) => null;

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct) =>
        WithKnownRows(job, await IdentityLowering.ShowAsync(show, lowering.Datasets.Access, ct));
}
