using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Handles CREATE VIEW, ALTER, COMMENT ON, DROP, TRUNCATE and OPTIMIZE. <see cref="CatalogCommands"/> has their rules.</summary>
internal class DefinitionHandler(CatalogStatement statement) : RelationHandler(statement)
{
    public static IReadOnlyList<StatementForm> Forms =>
    [
        new("CREATE VIEW v AS FROM t", "Stores a query under a name.", Pages.CreateView),
        new("ALTER VIEW v RENAME TO w", "Renames a view.", Pages.Rename),
        new("DROP VIEW v", "Drops a view.", Pages.Drop),
        new("ALTER TABLE t ADD COLUMN n INT", "Adds, drops, renames or widens a column, or changes a constraint.", Pages.AlterColumns),
        new("ALTER TABLE t RENAME TO u", "Renames a table, or moves it to another schema.", Pages.Rename),
        new("ALTER MATERIALIZED VIEW v SET SCHEDULE '0 6 * * *'", "Sets a schedule or a freshness target.", Pages.Schedules),
        new("COMMENT ON TABLE t IS 'Orders'", "Describes a table, a view or a column.", Pages.Comment),
        new("TRUNCATE t", "Deletes all rows.", Pages.Delete),
        new("OPTIMIZE t", "Merges small files, and sorts a clustered table.", Pages.Optimize),
        new("DROP TABLE t", "Drops a table, which UNDROP can bring back.", Pages.Drop),
        new("DROP TABLE t PURGE", "Deletes a table with its history at once.", Pages.Purge),
        new("DROP MATERIALIZED VIEW v", "Drops a materialized view.", Pages.Drop),
        new("DROP SOURCE clicks", "Drops a source. DROP SINK drops a sink.", Pages.Source) { NeedsOperator = true },
    ];

    protected CatalogStatement Statement { get; } = statement;

    protected override bool TakesOnlyLatestVersions => true;

    public override bool LocksTarget => Statement.Action == CatalogAction.Truncate;

    public override TransactionMode TransactionMode =>
        Statement is { Action: CatalogAction.Optimize or CatalogAction.SetTiming } or { Purges: true } or { Stream: not null }
            ? TransactionMode.Outside : TransactionMode.Stages;

    public override string CommandOf(BatchSpec spec)
    {
        var command = Statement.Action switch
        {
            CatalogAction.Truncate => "TRUNCATE",
            CatalogAction.Optimize => "OPTIMIZE",
            CatalogAction.Comment => "COMMENT",
            CatalogAction.CreateView => $"CREATE {Keywords}",
            CatalogAction.ReplaceView => $"CREATE OR REPLACE {Keywords}",
            _ => Statement.Drops ? $"DROP {Keywords}" : $"ALTER {Keywords}",
        };
        if (Statement.Purges) command += " PURGE";
        return Statement.Behavior == DropBehavior.Cascade ? $"{command} CASCADE" : command;
    }

    public override string? WhyOperator(BatchSpec spec) =>
        Statement.Purges ? "PURGE cannot be undone, so it needs the operator role." : null;

    public override DataUse UseOf(BatchSpec spec, DataUse use)
    {
        if (Statement.IsDefinition) return use;
        use = ReadingTarget(spec, use);
        return Statement.Renames ? use with { Outputs = [.. use.Outputs, DataUse.Dataset(spec.DatasetOf(Statement.NewName!))] } : use;
    }

    public override bool MayLack(string table) => SqlNames.Same(Statement.Target, table) || SqlNames.Same(Statement.NewName ?? "", table);

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct)
    {
        if (Statement is { IsDefinition: true, Query: { } query } && StreamLowering.ReadsEvents(job, query))
            return WithoutQuery(job, await new StreamLowering(lowering.Datasets, lowering.Streams).PlanAsync(job.Spec, Statement, ct));
        var checkedCommand = await new CatalogCommands(lowering.Datasets, lowering.Tables)
            .PlanAsync(await BindAsync(lowering, job, ct), lowering.IsForJob, ct);
        var command = await WithStoredColumnAsync(lowering, checkedCommand, ct);
        var planned = new PlannedStatement(Statement.Operation) { Command = command };
        if (lowering.IsForJob && command is not null) planned = await DependentViews.PlanAsync(planned, lowering, ct);
        return WithoutQuery(job, planned);
    }

    protected override BatchSpec BindTarget(BatchSpec spec, List<SpecFault> faults)
    {
        if (Statement.Renames) BatchSpec.CheckDataset(spec.DatasetOf(Statement.NewName!), "/query", faults);
        return base.BindTarget(spec, faults);
    }

    protected override BatchOutputSpec OutputOf(string dataset) =>
        new(dataset, [], BatchOutputSpec.DefaultCompression, BatchOutputSpec.Replace);

    protected override string? TemporaryFault(BatchSpec spec, bool isTemporary)
    {
        if (Statement.Renames && SchemaNames.IsTemporary(spec.DatasetOf(Statement.NewName!)) != isTemporary)
            return "A table cannot move into or out of the temporary schema. Copy it with CREATE TABLE … AS.";
        return Statement.IsDefinition ? OutlivesTemporaryTable(spec, isTemporary) : null;
    }

    private string Keywords => (Statement.NamedKind() ?? RelationKind.Table).Keywords();

    // The command with datasets in place of its table names, and with the result of its query.
    private async Task<CatalogCommand> BindAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct)
    {
        var newName = Statement.Renames ? job.Spec.DatasetOf(Statement.NewName!) : Statement.NewName;
        var command = new CatalogCommand(Statement with { Target = job.Spec.Output!.Dataset, NewName = newName, Query = null });
        if (Statement.Query is not { } sql) return command;
        var columns = await lowering.DescribeAsync(job, sql, ct);
        if (!Statement.IsDefinition) return command with { Type = DeltaColumn.Of("", columns[0].Type).SqlType };
        var types = Statement.Edits?.OfType<SetPostgresType>().DistinctBy(edit => edit.Column);
        var view = await PlainViews.DefineAsync(job.Spec, sql, lowering.Datasets, ct);
        return command with { View = view with { PostgresTypes = types?.ToDictionary(edit => edit.Column, edit => edit.Type!) } };
    }

    // A comment on the column of a view is stored under the name that the view's query gives it.
    private async Task<CatalogCommand?> WithStoredColumnAsync(QueryLowering lowering, CatalogCommand? command, CancellationToken ct)
    {
        if (command is not { View: not null, Statement.Edits: [SetComment { Column: { } column } comment] } || lowering.Catalog is null)
            return command;
        var view = new TableSchema(Statement.Target, await lowering.Catalog.Value.ColumnsAsync(command.Statement.Target, ct) ?? []);
        comment = comment with { Column = new StatementTarget(view, new Dictionary<string, string>(), []).Column(column).Name };
        return command with { Statement = command.Statement with { Edits = [comment] } };
    }
}

/// <summary>Commits those statements, except for OPTIMIZE.</summary>
internal sealed class DefinitionTarget(PlannedStatement statement, CatalogCommand command) : CatalogTarget(statement)
{
    private readonly PlannedStatement _statement = statement;

    // The others may copy, check or delete all files of a table.
    public override bool IsQuick => command.Statement is { IsDefinition: true } or { Action: CatalogAction.Comment };

    protected override IReadOnlyList<string> Redefined => command.Statement switch
    {
        { Renames: true } rename => [rename.Target, rename.NewName!],
        { IsDefinition: true } or { Drops: true } => [command.Statement.Target, .. (_statement.Cascaded ?? []).Select(view => view.Name)],
        _ => [],
    };

    protected override async Task<StatementResult> RunAsync(BatchPublisher publisher, JobRun run, CancellationToken ct)
    {
        await publisher.Commands.DropDependentsAsync(_statement, ct);
        return await publisher.Commands.RunAsync(command, run, ct);
    }
}
