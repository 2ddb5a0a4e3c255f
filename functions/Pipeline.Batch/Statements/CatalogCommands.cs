using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A <see cref="CatalogStatement"/> as a plan records it, with datasets in place of its table names.</summary>
/// <param name="Statement">The statement.</param>
/// <param name="TableId">The id of the table that it was planned for; null for a view.</param>
/// <param name="Version">That table's version.</param>
internal sealed record CatalogCommand(CatalogStatement Statement, string? TableId = null, long Version = 0)
{
    /// <summary>The column's new type.</summary>
    public string? Type { get; init; }

    /// <summary>For OPTIMIZE, whether the table is clustered.</summary>
    public bool Sorts { get; init; }

    /// <summary>The view that is created.</summary>
    public ViewDefinition? View { get; init; }
}

/// <summary>Checks and runs the statements that need no query. A command that runs twice has its effect once.</summary>
internal sealed class CatalogCommands(DatasetCatalog datasets, TableCommitter tables)
{
    private ColumnChanges Columns => new(datasets.Store, tables.Pseudonyms);

    private TableRename Rename => new(datasets.Store, datasets, tables);

    /// <summary>Checks a command against its dataset, and pins the table. Returns null if there is nothing to do.</summary>
    /// <param name="command">The command.</param>
    /// <param name="forJob">Whether it is about to run, so that a plain folder may become a table.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">It does not fit the dataset.</exception>
    public async Task<CatalogCommand?> PlanAsync(CatalogCommand command, bool forJob, CancellationToken ct)
    {
        var (statement, name) = (command.Statement, command.Statement.Target);
        var isView = await ViewFiles.FindAsync(datasets.Store, name, ct) is not null;
        var table = forJob ? await tables.FindAsync(name, ct) : await datasets.Log.FindAsync(name, ct);
        var kind = ViewState.Of(table) is not null ? "materialized view"
            : table is not null || await datasets.ExistsAsync(name, ct) ? "table" : isView ? "view" : null;
        var expected = statement.Action switch
        {
            CatalogAction.DropView or CatalogAction.CreateView or CatalogAction.ReplaceView => "view",
            CatalogAction.DropMaterializedView => "materialized view",
            CatalogAction.Optimize when kind == "materialized view" => kind,
            _ => "table",
        };
        if (kind is not null && kind != expected)
            throw new StorageException($"'{name}' is a {kind}, not a {expected}. To remove it, write DROP {kind.ToUpperInvariant()}.");
        if (command.View is not null)
        {
            return !isView || statement.Action == CatalogAction.ReplaceView ? command
                : statement.IsConditional ? null : throw ViewExists(name);
        }

        if (kind is null && statement is { IsConditional: true, Column: null }) return null;
        if (kind is null) await datasets.FindAsync(name, ct); // Explains that there is none.
        if (table is null) return command;
        if (statement.Action == CatalogAction.RenameTable) await Rename.CheckAsync(table, statement.NewName!, ct);
        else if (statement is { Column: not null } or { ClusterBy: not null }) await ChangeAsync(command, table, ct);
        if (statement.Action is CatalogAction.ClusterBy or CatalogAction.Optimize && !TableRules.IsMaintained(table))
        {
            throw new StorageException($"Another program maintains the files of dataset '{name}'. "
                + "Optimize it with that program, or copy its rows with CREATE TABLE … AS.");
        }

        return command with { TableId = table.Metadata.Id, Version = table.Version, Sorts = Clustering.Of(table).Count > 0 };
    }

    /// <summary>Runs a command.</summary>
    /// <exception cref="StorageException">The dataset has changed, so that it no longer fits.</exception>
    public async Task<StatementResult> RunAsync(CatalogCommand command, JobRun run, CancellationToken ct)
    {
        var (statement, name, id) = (command.Statement, command.Statement.Target, $"{run.JobId}~{run.Run}");
        var nothing = new StatementResult(0, 0, 0, null);
        switch (statement.Action)
        {
            case CatalogAction.CreateView or CatalogAction.ReplaceView:
                var replaces = statement.Action == CatalogAction.ReplaceView;
                return await ViewFiles.TryWriteAsync(datasets.Store, name, command.View!, replaces, ct) || statement.IsConditional
                    ? nothing : throw ViewExists(name);
            case CatalogAction.DropView or CatalogAction.DropTable or CatalogAction.DropMaterializedView:
                // A late attempt must not delete what has been created under that name since.
                await tables.DeleteAsync(name, table => table?.IsDeleted == true || table?.Metadata.Id == command.TableId, ct);
                return nothing;
            case CatalogAction.RenameTable:
                return nothing with { Version = (await Rename.RenameAsync(name, command.TableId!, statement.NewName!, id, ct)).Version };
            default:
                return await CommitAsync(command, id, ct);
        }
    }

    private async Task<StatementResult> CommitAsync(CatalogCommand command, string id, CancellationToken ct)
    {
        var (name, removed) = (command.Statement.Target, (IEnumerable<DeltaAdd>)[]);
        var after = await tables.CommitAsync(name, async table =>
        {
            if (table is null || table.Metadata.Id != command.TableId
                || await datasets.Log.ActionsSinceAsync(table, command.Version, ct) is not { } actions)
                throw new WriteConflictException(name);
            if (actions.Any(action => action.CommitInfo?.TxnId == id)) return null;
            var change = await ChangeAsync(command, table, ct);
            removed = change?.Removed ?? [];
            return change is null ? null : change with { Id = id };
        }, ct);
        var rows = removed.Sum(file => (DeltaStatistics.Rows(file.Stats) ?? 0) - (file.DeletionVector?.Cardinality ?? 0));
        return new StatementResult(0, 0, rows, after?.Version);
    }

    private async Task<TableChange?> ChangeAsync(CatalogCommand command, DeltaSnapshot table, CancellationToken ct) =>
        command.Statement.ClusterBy is { } names ? ClusterBy(table, names, command.Statement.Operation)
        : command.Statement.Action != CatalogAction.Truncate ? await Columns.PlanAsync(table, command.Statement, command.Type, ct)
        : table.Files.Count > 0 ? new TableChange(command.Statement.Operation) { Removed = [.. table.Files.Values] } : null;

    private static TableChange? ClusterBy(DeltaSnapshot table, IReadOnlyList<string> names, string operation)
    {
        Clustering.Check(table.Dataset, names, table.Columns, table.Metadata.PartitionColumns);
        return names.SequenceEqual(Clustering.Of(table), StringComparer.OrdinalIgnoreCase) ? null
            : new TableChange(operation) { Columns = [], ClusterBy = names, KeepsAutoCommit = true };
    }

    private static StorageException ViewExists(string name) =>
        new($"The view '{name}' already exists. Write CREATE OR REPLACE VIEW.") { Code = ErrorCodes.DuplicateTable };
}
