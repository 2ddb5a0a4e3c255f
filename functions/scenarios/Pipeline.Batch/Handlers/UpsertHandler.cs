using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Handles INSERT … ON CONFLICT, as the MERGE that it stands for.</summary>
internal sealed class UpsertHandler(InsertStatement insert, ConflictClause conflict) : RowChangeHandler(insert)
{
    private readonly InsertStatement _insert = insert;

    public static IReadOnlyList<StatementForm> Forms =>
        [new("INSERT INTO t VALUES (1, 'a') ON CONFLICT DO NOTHING", "Skips or updates the rows whose key exists.", Pages.Insert)];

    public override bool LocksTarget => true;

    public override TransactionMode TransactionMode => TransactionMode.Stages;

    protected override string Alias => _insert.Alias;

    public override string CommandOf(BatchSpec spec) => "INSERT";

    public override DataUse UseOf(BatchSpec spec, DataUse use) => ReadingTarget(spec, use);

    protected override async Task<LoweredQuery> LowerAsync(
        QueryLowering lowering, LoweredQuery job, DatasetSnapshot dataset, StatementTarget target, CancellationToken ct)
    {
        var keys = KeysOf((await lowering.Datasets.Relations.FindAsync(dataset.Name, ct)).Table, dataset.Name);
        var rows = await new InsertLowering(lowering, job, dataset, target).LowerAsync(_insert with { Conflict = null }, ct);
        return await new MergeHandler(conflict.ToMerge(_insert, rows, keys)).ToChangeSetAsync(lowering, job, dataset, target, ct);
    }

    protected override BatchOutputSpec OutputOf(string dataset) =>
        new(dataset, [], BatchOutputSpec.DefaultCompression, BatchOutputSpec.Change);

    protected override Task<(RowChangeHandler Handler, List<ColumnSchema> Columns)> EvolveAsync(
        QueryLowering lowering, LoweredQuery job, StatementTarget target, CancellationToken ct) =>
        Task.FromResult<(RowChangeHandler, List<ColumnSchema>)>((this, []));

    private List<IReadOnlyList<string>> KeysOf(DeltaSnapshot? table, string name)
    {
        var keys = TableConstraints.Of(table).Keys;
        if (conflict is { Columns: [], Constraint: null }) return [.. keys.Where(MayConflict).Select(key => key.Columns)];
        var columns = conflict.Columns.ToHashSet(StringComparer.OrdinalIgnoreCase);
        var named = keys.FirstOrDefault(key => columns.SetEquals(key.Columns) || SqlNames.Same(key.Name, conflict.Constraint ?? ""));
        return named is not null ? [named.Columns] : throw new StorageException(
            $"ON CONFLICT names no PRIMARY KEY or UNIQUE constraint of '{name}'. Add one, or use MERGE INTO.")
        {
            Code = ErrorCodes.InvalidQuery,
        };

        // The numbers that the statement draws are new.
        bool MayConflict(KeyConstraint key) => !table!.Columns.Any(column => key.Reads(column.Name)
            && IdentityColumn.Is(ColumnDefinition.DefaultOf(column))
            && _insert.Columns?.Contains(column.Name, StringComparer.OrdinalIgnoreCase) == false);
    }
}
