using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>A table that gets new files.</summary>
internal abstract class TableTarget(BatchOutputSpec output, bool keepsCommit) : JobTarget
{
    public BatchOutputSpec Output => output;

    /// <summary>Whether its commit stands once it is made, whatever becomes of the job.</summary>
    public bool KeepsCommit => keepsCommit;

    public sealed override async Task CheckAsync(BatchPublisher publisher, TargetCheck check, CancellationToken ct)
    {
        if (check.Columns is not null) CheckPartitionBy(check.Columns, check.Errors);
        await CheckTableAsync(publisher, check, ct);
        // In other modes, the dataset may have more columns than the result.
        if (check is { Checks: { } checks, Columns: { } columns } && output.Mode is BatchOutputSpec.Replace or BatchOutputSpec.Fail)
            await publisher.Checks.BindAsync(checks, columns, name => OpenTable.ColumnsOf(check.Tables, name), check.Errors, ct);
    }

    public sealed override Task AbandonAsync(BatchPublisher publisher, string jobId, bool mayStillRun, CancellationToken ct) =>
        publisher.RemoveAsync(output, jobId, keepsCommit, ct, mayStillRun);

    /// <summary>Checks the rows against the existing table. For a statement, lowering has done that.</summary>
    protected virtual Task CheckTableAsync(BatchPublisher publisher, TargetCheck check, CancellationToken ct) => Task.CompletedTask;

    private void CheckPartitionBy(IReadOnlyList<ColumnSchema> columns, List<SpecFault> errors)
    {
        var names = columns.Select(column => column.Name).ToList();
        var unknown = output.PartitionBy.Index().Where(column => !names.Contains(column.Item, StringComparer.OrdinalIgnoreCase)).ToList();
        foreach (var (index, name) in unknown)
            errors.Add(new SpecFault($"/output/partitionBy/{index}", $"The result has no column '{name}'.{NearestName.Hint(name, names)}"));
        if (unknown.Count == 0 && output.PartitionBy.Count > 0 && output.PartitionBy.Count >= names.Count)
        {
            errors.Add(new SpecFault(
                "/output/partitionBy", "Cannot partition by all result columns: none would be left for the data files. Remove one."));
        }
    }
}
