using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Handles GRANT, REVOKE and ALTER … OWNER TO. <see cref="DataAccess"/> has their rules.</summary>
internal sealed class GrantHandler(AccessStatement statement) : WriteHandler(statement)
{
    private readonly AccessStatement _statement = statement;

    public static IReadOnlyList<StatementForm> Forms =>
    [
        new("GRANT SELECT ON t TO analysts", "Grants a privilege, and closes the object to all others.", Pages.Grants),
        new("REVOKE SELECT ON t FROM analysts", "Revokes a privilege.", Pages.Grants),
        new("ALTER TABLE t OWNER TO loader", "Changes the owner.", Pages.Grants),
    ];

    public override TransactionMode TransactionMode => TransactionMode.Stages;

    public override string CommandOf(BatchSpec spec) => _statement.ToSql();

    public override string TitleOf(BatchSpec spec) => _statement.Operation;

    public override DataUse UseOf(BatchSpec spec, DataUse use) => use with { IsPrivate = true };

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct)
    {
        var planned = new PlannedStatement(_statement.Operation) { Access = _statement };
        try
        {
            var notices = await lowering.Datasets.Access.CheckAsync(_statement, ct);
            // The COMMIT has the notices of a staged statement.
            return WithoutQuery(job, planned with { Notices = lowering.Datasets.Log.Committer is StagingCommitter ? null : notices });
        }
        catch (DatasetNotFoundException) when (!lowering.IsForJob)
        {
            return WithoutQuery(job, planned); // An earlier step of a workflow may create it.
        }
    }
}

/// <summary>Commits those statements.</summary>
internal sealed class GrantTarget(PlannedStatement statement, AccessStatement access) : CatalogTarget(statement)
{
    protected override async Task<StatementResult> RunAsync(BatchPublisher publisher, JobRun run, CancellationToken ct)
    {
        if (publisher.Datasets.Log.Committer is StagingCommitter staging) await staging.AddGrantAsync(access, ct);
        else ReadWarnings.Add(await publisher.Datasets.Access.RunAsync(access, $"{run.JobId}~{run.Run}", ct));
        return StatementResult.Nothing;
    }
}
