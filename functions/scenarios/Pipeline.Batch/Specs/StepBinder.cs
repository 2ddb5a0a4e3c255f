using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Binds the SQL of a workflow's step to the columns that earlier steps will have written, and tells those of its output.
/// </summary>
internal sealed class StepBinder(DatasetCatalog datasets, QueryPlanner queries, BatchPublisher publisher) : IStepBinder
{
    public async Task<IReadOnlyList<ColumnSchema>?> BindAsync(
        JobSpec job, IReadOnlyDictionary<string, IReadOnlyList<ColumnSchema>?> written, List<SpecFault> faults, CancellationToken ct)
    {
        if (job.Kind != "batch") return null;
        var spec = job.Once(BatchSpec.Read);
        if (spec.Statement is ViewStatement { Query: null } or MergeStatement { EvolvesSchema: true } or InsertStatement { Load: not null }
            or CatalogStatement { IsDefinition: false } or UntargetedStatement or { Stream: not null }
            or InsertStatement { Conflict: not null })
            return null;
        try
        {
            var tables = new List<OpenTable>();
            foreach (var (name, dataset) in spec.Tables.Where(table => !IsOnlyWritten(spec, table.Key)))
                tables.Add(await OpenAsync(name, dataset, written, ct));
            var columns = await BindAsync(spec, tables, written, ct);
            if (columns is not null && spec.Checks is { } checks)
                await publisher.Checks.BindAsync(checks, columns, name => OpenTable.ColumnsOf(tables, name), faults, ct);
            return columns;
        }
        catch (SqlException e)
        {
            if (e.Kind == SqlErrorKind.Binding) faults.Add(new SpecFault("/query", e.Message));
            return null;
        }
        catch (StorageException e) when (!e.IsTransient)
        {
            return null; // The step is validated in full when it starts.
        }
    }

    private async Task<IReadOnlyList<ColumnSchema>?> BindAsync(
        BatchSpec spec, List<OpenTable> tables, IReadOnlyDictionary<string, IReadOnlyList<ColumnSchema>?> written, CancellationToken ct)
    {
        var lowering = new QueryLowering(datasets, publisher.Tables, queries, reader: null, forJob: false);
        var job = new LoweredQuery(spec, tables, null, e => e.Message);
        if (spec.Handler is RowChangeHandler rows)
        {
            var target = await OpenAsync("t", new DatasetVersion(spec.Output!.Dataset), written, ct);
            await rows.BindAsync(lowering, job, target.Dataset, ct);
            return target.Schema.Columns;
        }

        var result = await lowering.DescribeAsync(job, spec.Handler.OutlineOf(spec) ?? spec.Query, ct);
        if (spec.Output is not { } output || spec is not { Score: null, Apply: null }) return null;
        var keeps = spec.Statement is CreateStatement { IfNotExists: true } or CatalogStatement { IsConditional: true }
            or ViewStatement { Action: ViewAction.CreateIfNotExists };
        IReadOnlyList<ColumnSchema> before = [];
        if (keeps || output.Mode is BatchOutputSpec.Append or BatchOutputSpec.ReplacePartitions)
        {
            if (written.ContainsKey(output.Dataset)
                || (await datasets.Relations.ProbeAsync(output.Dataset, ct)).HasObjects)
                before = (await OpenAsync("t", new DatasetVersion(output.Dataset), written, ct)).Schema.Columns;
            if (keeps && spec.Statement is not null && before.Count > 0) return before;
        }

        var merged = TableRules.Merge(
            output.Dataset, [.. before.Select(column => DeltaColumn.Of(column.Name, column.Type))], ParquetCarrier.WithStoredNames(result));
        return DatasetPseudonyms.AsText(
            [.. merged.Select(column => new ColumnSchema(column.Name, column.SqlType))],
            (await publisher.Tables.Pseudonyms.FindAsync(output.Dataset, ct)).Columns);
    }

    private async Task<OpenTable> OpenAsync(
        string name, DatasetVersion dataset, IReadOnlyDictionary<string, IReadOnlyList<ColumnSchema>?> written, CancellationToken ct)
    {
        if (!written.TryGetValue(dataset.Name, out var columns)) return await OpenTable.OpenAsync(datasets, dataset, name, ct);
        return columns is null || dataset.IsPast ? throw new StorageException($"The columns of '{dataset.Name}' are not known yet.")
            : new OpenTable(
                datasets, new(dataset.Name, null, [.. columns.Select(c => new DatasetColumn(c.Name, c.Type, true))], [], []), name);
    }

    // 'tables' may map the name of a table that the statement creates.
    private static bool IsOnlyWritten(BatchSpec spec, string table) =>
        spec.Statement is ViewStatement or CatalogStatement or CreateStatement && SqlNames.Same(spec.Statement.Target, table)
        && !SqlTokens.Mentions(ChangeQuery.Outline(spec.Statement), table);
}
