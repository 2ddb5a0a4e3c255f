using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Handles CREATE TABLE. The <see cref="InsertTarget"/> commits it.</summary>
internal sealed class CreateTableHandler(CreateStatement create) : RelationHandler(create)
{
    private readonly CreateStatement _create = create;

    public static IReadOnlyList<StatementForm> Forms =>
    [
        new("CREATE TABLE t (id INT PRIMARY KEY, n INT)", "Creates an empty table, with constraints and defaults.", Pages.CreateTable),
        new("CREATE OR REPLACE TABLE t AS FROM s", "Creates or replaces a table with the rows of a query.", Pages.CreateTable),
    ];

    public override bool LocksTarget => _create.OrReplace;

    public override TransactionMode TransactionMode => _create.Timing is null ? TransactionMode.Stages : TransactionMode.Outside;

    public override string CommandOf(BatchSpec spec) => _create.OrReplace ? "CREATE OR REPLACE TABLE" : "CREATE TABLE";

    public override bool MayLack(string table) => SqlNames.Same(_create.Target, table);

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct)
    {
        var dataset = job.Spec.Output!.Dataset;
        await ViewFiles.EnsureIsNoViewAsync(lowering.Datasets.Relations, dataset, ct);
        var planned = await DefineAsync(lowering, job, dataset, ct);
        var query = job.With(_create.Query) with { Statement = planned with { IfNotExists = _create.IfNotExists } };
        if (_create.OrReplace || !await lowering.Datasets.ExistsAsync(dataset, ct)) return await lowering.ResolveAsync(query, ct);
        if (_create.IfNotExists) return WithoutQuery(query, planned with { Notices = null });
        throw new StorageException(
            $"The dataset '{dataset}' already exists. Write CREATE OR REPLACE TABLE, CREATE TABLE IF NOT EXISTS or INSERT INTO.")
        {
            Code = ErrorCodes.DuplicateTable,
        };
    }

    protected override BatchOutputSpec OutputOf(string dataset) => new(
        dataset, _create.PartitionBy, BatchOutputSpec.DefaultCompression,
        _create.OrReplace ? BatchOutputSpec.Replace : BatchOutputSpec.Fail);

    private async Task<PlannedStatement> DefineAsync(QueryLowering lowering, LoweredQuery job, string dataset, CancellationToken ct)
    {
        var planned = new PlannedStatement(_create.Operation) { ClusterBy = _create.ClusterBy, DeclaresTypes = _create.DeclaresTypes };
        var columns = _create.ClusterBy.Count + _create.Edits.Count == 0 ? []
            : TableRules.Merge(dataset, [], ParquetCarrier.WithStoredNames(await lowering.DescribeAsync(job, _create.Query, ct)));
        if (_create.ClusterBy.Count > 0) Clustering.Check(dataset, _create.ClusterBy, columns, _create.PartitionBy);

        // The table of another program keeps what that has defined, unless the statement has rules of its own.
        var replaced = _create.OrReplace ? (await lowering.Datasets.Relations.FindAsync(dataset, ct)).Table : null;
        if (_create.Edits.Count == 0 && (replaced is null || !TableRules.IsMaintained(replaced))) return planned;
        var editor = new DefinitionEditor(dataset, new TableDefinition([.. columns.Select(ColumnDefinition.Of)], TableConstraints.None));
        await editor.ApplyAsync(_create.Edits, replaced, ct);
        if (replaced is not null && !_create.DeclaresTypes && TableDefinition.Of(replaced).HasRules())
            editor.Notices.Add($"The new table '{dataset}' has none of the constraints and defaults of the old one.");
        return planned with { Definition = editor.Result, Notices = editor.Notices };
    }
}
