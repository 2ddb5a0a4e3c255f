using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Handles INSERT and COPY INTO. The <see cref="InsertTarget"/> commits them.</summary>
internal sealed class InsertHandler(InsertStatement insert) : RowChangeHandler(insert)
{
    private readonly InsertStatement _insert = insert;

    public static IReadOnlyList<StatementForm> Forms =>
    [
        new("INSERT INTO t VALUES (1, 'a')", "Adds the rows of a list or a query.", Pages.Insert),
        new("COPY INTO t FROM 'lake:inbox'", "Loads the files of a folder that it has not loaded before.", Pages.CopyInto),
    ];

    protected override string Alias => _insert.Alias;

    public override bool ReadsRowsOf(string table) =>
        !SqlNames.Same(_insert.Target, table) || SqlTokens.Mentions(_insert.Query.Text, SchemaNames.WithoutPrefix(table));

    public override TransactionMode TransactionMode => TransactionMode.Stages;

    public override string CommandOf(BatchSpec spec) => _insert.Load is null ? "INSERT" : LoadClause.Keywords;

    public override Task<OpenTable>? OpenAsync(
        QueryLowering lowering, BatchSpec spec, string table, DatasetVersion dataset, CancellationToken ct)
    {
        if (_insert.Load is not { } load || !SqlNames.Same(load.Source, table)) return null;
        var loader = new FileLoader(lowering.Datasets, lowering.Tables, spec.Output!.Dataset, load) { IsForJob = lowering.IsForJob };
        return loader.OpenAsync(table, dataset, ct);
    }

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct)
    {
        job = await base.PlanAsync(lowering, job, ct);
        return job.Tables.FirstOrDefault(table => table.Load is not null) is { Load: { } load } files
            ? job with { Statement = job.Statement! with { LoadedFiles = files.Dataset.Files.Count, Notices = load.Notices } }
            : job;
    }

    protected override BatchOutputSpec OutputOf(string dataset) =>
        new(dataset, [], BatchOutputSpec.DefaultCompression, BatchOutputSpec.Append);

    protected override Task<(RowChangeHandler Handler, List<ColumnSchema> Columns)> EvolveAsync(
        QueryLowering lowering, LoweredQuery job, StatementTarget target, CancellationToken ct)
    {
        var added = job.Tables.Where(files => files.Load is { AddsColumns: true })
            .SelectMany(files => files.Schema.Columns)
            .Where(column => !target.Schema.Columns.Any(own => SqlNames.Same(own.Name, column.Name)));
        return Task.FromResult<(RowChangeHandler, List<ColumnSchema>)>((this, [.. added]));
    }

    protected override async Task<LoweredQuery> LowerAsync(
        QueryLowering lowering, LoweredQuery job, DatasetSnapshot dataset, StatementTarget target, CancellationToken ct)
    {
        var query = job.With(await new InsertLowering(lowering, job, dataset, target).LowerAsync(_insert, ct));
        return query with
        {
            Spec = query.Spec with { Output = query.Spec.Output! with { PartitionBy = dataset.PartitionColumns } },
            Statement = new PlannedStatement(_insert.Operation),
        };
    }
}
