using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Handles MERGE, UPDATE and DELETE, whose queries compute a change set. The <see cref="ChangeTarget"/> commits that.</summary>
internal sealed class MergeHandler(MergeStatement merge) : RowChangeHandler(merge)
{
    private readonly MergeStatement _merge = merge;

    public static IReadOnlyList<StatementForm> Forms =>
    [
        new("UPDATE t SET n = n + 1 WHERE id = 1", "Changes rows.", Pages.Update),
        new("DELETE FROM t WHERE id = 1", "Deletes rows.", Pages.Delete),
        new("MERGE INTO t USING s USING (id) WHEN MATCHED THEN UPDATE", "Inserts, updates and deletes rows by a source.", Pages.Merge),
    ];

    protected override string Alias => _merge.Alias;

    public override bool LocksTarget => _merge.Operation == "MERGE";

    public override TransactionMode TransactionMode => TransactionMode.Stages;

    public override string CommandOf(BatchSpec spec) => _merge.Operation;

    public override DataUse UseOf(BatchSpec spec, DataUse use) => ReadingTarget(spec, use);

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct)
    {
        // The general form comes first, because it checks the statement.
        var changes = await base.PlanAsync(lowering, job, ct);
        if (_merge.Returning is not null) return changes;
        return await PartitionDelete.TryLowerAsync(lowering, job, _merge, ct) ?? changes;
    }

    protected override BatchOutputSpec OutputOf(string dataset) =>
        new(dataset, [], BatchOutputSpec.DefaultCompression, BatchOutputSpec.Change);

    protected override async Task<(RowChangeHandler Handler, List<ColumnSchema> Columns)> EvolveAsync(
        QueryLowering lowering, LoweredQuery job, StatementTarget target, CancellationToken ct)
    {
        if (!_merge.EvolvesSchema) return (this, []);
        var described = await lowering.DescribeAsync(job, $"{ChangeQuery.Ctes(_merge)} FROM {ChangeQuery.Source}", ct);
        var source = ParquetCarrier.WithStoredNames(described);
        var spelledOut = SchemaEvolution.WithoutStars(_merge, source);
        return (new MergeHandler(spelledOut), SchemaEvolution.Changes(spelledOut, source, target));
    }

    protected override Task<LoweredQuery> LowerAsync(
        QueryLowering lowering, LoweredQuery job, DatasetSnapshot dataset, StatementTarget target, CancellationToken ct) =>
        ToChangeSetAsync(lowering, job, dataset, target, ct);

    /// <summary>The job with the query of the statement's change set.</summary>
    public async Task<LoweredQuery> ToChangeSetAsync(
        QueryLowering lowering, LoweredQuery job, DatasetSnapshot dataset, StatementTarget target, CancellationToken ct)
    {
        new PseudonymConditions(_merge, target.Pseudonymised, job.Spec.Parameters).Check();
        var others = job.Tables.Where(other => !SqlNames.Same(other.Schema.Name, _merge.Target));
        var withRowIds = new OpenTable(lowering.Datasets, dataset, target.Schema.Name, MetadataColumns.RowId) { VariantOf = _merge.Target };
        var query = job with { Tables = [.. others, new OpenTable(lowering.Datasets, dataset, _merge.Target), withRowIds] };
        var types = await ValueTypes.BindAsync(_merge, target, sql => lowering.DescribeAsync(query, sql, ct));
        var changes = ChangeQuery.Of(_merge, target, types);
        return query.With(changes.Sql) with { Statement = new(_merge.Operation, target.Schema.Name, changes.Updated) };
    }
}
