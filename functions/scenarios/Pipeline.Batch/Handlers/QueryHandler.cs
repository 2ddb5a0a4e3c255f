namespace Pipeline.Batch;

/// <summary>Handles SELECT and DESCRIBE.</summary>
internal class QueryHandler : StatementHandler
{
    public static IReadOnlyList<StatementForm> Forms =>
    [
        new("SELECT * FROM t", "Returns rows, in DuckDB's dialect.", Pages.Select),
        new("DESCRIBE t", "Lists the columns of a table, a view or a query.", Pages.Show),
    ];

    public static QueryHandler Instance { get; } = new();

    public override bool IsQuery => true;

    public override string CommandOf(BatchSpec spec) => spec is { Output: null, Sink: null } ? "SELECT" : "SELECT INTO";

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct) =>
        await DefinitionWriter.DescribeAsync(job, lowering.Datasets, ct) is { } described
            ? WithKnownRows(job, described)
            : await lowering.ResolveAsync(job, ct);

    /// <summary>The job with a query that reads no table.</summary>
    protected static LoweredQuery WithKnownRows(LoweredQuery job, string sql) => job.With(sql) with { Tables = [] };
}
