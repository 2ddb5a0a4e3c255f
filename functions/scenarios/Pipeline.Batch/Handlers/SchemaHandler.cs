using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Handles the statements about schemas. <see cref="SchemaCommands"/> has their rules.</summary>
internal sealed class SchemaHandler(SchemaStatement statement) : WriteHandler(statement)
{
    private readonly SchemaStatement _statement = statement;

    public static IReadOnlyList<StatementForm> Forms =>
    [
        new("CREATE SCHEMA sales", "Creates a schema.", Pages.Schema),
        new("COMMENT ON SCHEMA sales IS 'Orders'", "Describes a schema.", Pages.Comment),
        new("DROP SCHEMA sales", "Drops an empty schema.", Pages.Schema),
        new("DROP SCHEMA sales CASCADE", "Drops a schema with its tables and views.", Pages.Schema),
        new("DISCARD TEMP", "Drops the temporary tables of a session.", Pages.TemporaryTables),
    ];

    public override TransactionMode TransactionMode => TransactionMode.Stages;

    public override string CommandOf(BatchSpec spec) => $"{_statement.Operation} {_statement.Schema}";

    public override string? WhyOperator(BatchSpec spec) =>
        _statement.Cascades && !SchemaNames.IsTemporary(_statement.Schema)
            ? "Dropping a schema with its tables needs the operator role." : null;

    public override DataUse UseOf(BatchSpec spec, DataUse use) => use with { IsPrivate = true };

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct) =>
        WithoutQuery(job, await new SchemaCommands(lowering.Datasets, lowering.Tables).PlanAsync(_statement, lowering.IsForJob, ct));
}

/// <summary>Commits those statements.</summary>
internal sealed class SchemaTarget(PlannedStatement statement, SchemaCommand command) : CatalogTarget(statement)
{
    private readonly PlannedStatement _statement = statement;

    public override bool IsQuick => command.Members.Count == 0;

    protected override IReadOnlyList<string> Redefined => [.. command.Members.Concat(_statement.Cascaded ?? []).Select(one => one.Name)];

    protected override async Task<StatementResult> RunAsync(BatchPublisher publisher, JobRun run, CancellationToken ct)
    {
        await publisher.Commands.DropDependentsAsync(_statement, ct);
        await new SchemaCommands(publisher.Datasets, publisher.Tables).RunAsync(command, ct);
        return StatementResult.Nothing;
    }
}
