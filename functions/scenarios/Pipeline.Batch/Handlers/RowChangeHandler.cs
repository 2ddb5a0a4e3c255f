using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The handler of statements that change the rows of an existing table.</summary>
internal abstract class RowChangeHandler(WriteStatement statement) : RelationHandler(statement)
{
    private readonly WriteStatement _statement = statement;

    /// <summary>The name by which its expressions refer to the table.</summary>
    protected abstract string Alias { get; }

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct)
    {
        var name = job.Spec.Output!.Dataset;
        // Rows are addressed by the files of a version, so a plain folder gets its log first.
        var table = await lowering.FindTableAsync(name, ct);
        var dataset = table?.HasSchema == true ? DatasetCatalog.SnapshotOf(table) : await lowering.Datasets.FindAsync(name, ct);
        var pseudonyms = await lowering.Datasets.Relations.FindPseudonymsAsync(name, ct);
        var target = ChangeSet.TargetOf(dataset, table, pseudonyms.Columns, _statement);
        var (handler, evolved) = await EvolveAsync(lowering, job, target, ct);
        if (evolved.Count == 0)
        {
            job = await lowering.ResolveAsync(await handler.LowerAsync(lowering, job, dataset, target, ct), ct);
            if (_statement.Returning is not { } list) return job;
            var returned = await ReturnedRows.PlanAsync(lowering.Queries, job.Statement!, target, Alias, list, ct);
            return job with { Statement = job.Statement! with { Returning = returned } };
        }

        evolved = evolved.ConvertAll(column => column with { Type = DeltaColumn.Of("", column.Type).SqlType });
        dataset = dataset.With(evolved);
        job = await handler.LowerAsync(lowering, job, dataset, target with { Schema = dataset.Table(target.Schema.Name) }, ct);
        return await lowering.ResolveAsync(job with { Statement = job.Statement! with { Evolved = evolved } }, ct);
    }

    /// <summary>Binds the statement to a target that need not exist yet, as for a step of a workflow.</summary>
    /// <exception cref="SqlException">It does not fit.</exception>
    public async Task BindAsync(QueryLowering lowering, LoweredQuery job, DatasetSnapshot target, CancellationToken ct)
    {
        var lowered = await LowerAsync(lowering, job, target, ChangeSet.TargetOf(target, null, [], _statement), ct);
        await lowering.DescribeAsync(lowered with { Spec = job.Spec }, lowered.Spec.Query, ct);
    }

    /// <summary>The columns that the target gains or widens, and the handler of the statement that writes them.</summary>
    protected abstract Task<(RowChangeHandler Handler, List<ColumnSchema> Columns)> EvolveAsync(
        QueryLowering lowering, LoweredQuery job, StatementTarget target, CancellationToken ct);

    /// <summary>The job with the query that computes the new rows, or the change set.</summary>
    protected abstract Task<LoweredQuery> LowerAsync(
        QueryLowering lowering, LoweredQuery job, DatasetSnapshot dataset, StatementTarget target, CancellationToken ct);
}
