using System.Text.Json.Serialization;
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

    /// <summary>The size of the table's files, while it is planned.</summary>
    [JsonIgnore]
    public long Bytes { get; init; }

    /// <summary>For OPTIMIZE, whether the table is clustered.</summary>
    public bool Sorts { get; init; }

    /// <summary>The plain view that is created, or that the target is.</summary>
    public ViewDefinition? View { get; init; }
}

/// <summary>Checks and runs the statements that need no query. A command that runs twice has its effect once.</summary>
internal sealed class CatalogCommands(
    DatasetCatalog datasets, TableCommitter tables, Lazy<IStreamStatements>? streams = null, TimingCommands? timings = null)
{
    private ColumnChanges Columns => new(datasets.Store, tables.Pseudonyms);

    private ViewCommands Views => new(datasets, tables);

    private TableRename Rename => new(datasets.Store, datasets, tables);

    /// <summary>Checks a command against its dataset, and pins the table. Returns null if there is nothing to do.</summary>
    /// <param name="command">The command.</param>
    /// <param name="forJob">Whether it is about to run, so that a plain folder may become a table.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">It does not fit the dataset.</exception>
    public async Task<CatalogCommand?> PlanAsync(CatalogCommand command, bool forJob, CancellationToken ct)
    {
        var (statement, name) = (command.Statement, command.Statement.Target);
        if (forJob) await tables.FindAsync(datasets.Relations, name, ct);
        var relation = await datasets.Relations.FindAsync(name, ct);
        var table = relation.Table;
        var part = relation.View?.Stream;
        var kind = relation is PlainFolder && !await datasets.ExistsAsync(name, ct) ? null : relation.Kind;
        if (kind is { } actual && ExpectedKind(statement, actual) is var expected && actual != expected)
        {
            throw new StorageException(
                $"'{name}' is a {actual.Noun()}, not a {expected.Noun()}. To remove it, write DROP {actual.Keywords()}.")
            {
                Code = ErrorCodes.WrongObjectType,
            };
        }

        if (part is not null && statement.Renames)
            throw new StorageException($"'{name}' is part of a stream, and cannot be renamed. Drop it, and create it under the new name.");
        if (part is not null && statement.Action == CatalogAction.ReplaceView)
            throw StreamLowering.WrongType($"The view '{name}' reads a source, and the new query reads none. Drop it first.");
        if (part is not null && statement.Drops) await Operators.EnsureAsync(StreamLowering.NeedsOperator, ct);
        if (relation is StoredDefinition stored) return await Views.PlanAsync(command, stored.View, ct);
        if (statement.IsDefinition) return command;
        var setsLoadOptions = statement.SetsOnlyOptions() && !statement.Edits!.Cast<SetOption>().Any(option => option.IsProperty());
        if (kind is null && relation is PlainFolder && setsLoadOptions) return await PlanFirstOptionsAsync(command, forJob, ct);
        if (kind is null && statement is { IsConditional: true, Purges: true }) return command;
        if (kind is null && statement is { IsConditional: true, Column: null } or { IfTargetExists: true }) return null;
        if (kind is null) await datasets.FindAsync(name, ct); // Explains that there is none.
        if (statement.Drops || statement.Renames) await new Ownership(datasets, tables).EnsureMayRemoveAsync(relation, ct);
        if (table is null) return command;
        if (statement.Drops || statement.Action == CatalogAction.Truncate) ClosedTable.EnsureIsOpen(table);
        if (statement.Renames) await CheckRenameAsync(table, statement.NewName!, ct);
        else if (statement is { Column: not null } or { ClusterBy: not null } or { Edits: not null }) await ChangeAsync(command, table, ct);
        if (statement.Action is CatalogAction.ClusterBy or CatalogAction.Optimize && !TableRules.IsMaintained(table))
        {
            throw new StorageException($"Another program maintains the files of dataset '{name}'. "
                + "Optimize it with that program, or copy its rows with CREATE TABLE … AS.");
        }

        command = command with { Bytes = table.Files.Values.Sum(file => file.Size) };
        return command with { TableId = table.Metadata.Id, Version = table.Version, Sorts = Clustering.Of(table).Count > 0 };
    }

    /// <summary>Stops the streams of all that a statement drops, and deletes the views that its CASCADE has found.</summary>
    public async Task DropDependentsAsync(PlannedStatement planned, CancellationToken ct)
    {
        await StopStreamsAsync(planned, ct);
        foreach (var dependent in planned.Cascaded ?? [])
            await new RelationDrop(datasets, tables, dependent) { Purges = planned.Command?.Statement.Purges == true }.TryRunAsync(ct);
    }

    /// <summary>Runs a command.</summary>
    /// <exception cref="StorageException">The dataset has changed, so that it no longer fits.</exception>
    public async Task<StatementResult> RunAsync(CatalogCommand command, JobRun run, CancellationToken ct)
    {
        var id = TargetLog.CommitIdOf(run);
        var nothing = StatementResult.Nothing;
        var statement = command.Statement;
        switch (command)
        {
            case { Statement.Drops: true, View: { } planned } when await IsReplacedAsync(statement.Target, planned, ct):
                return nothing;
            case { Statement.Drops: true }:
                await DropAsync(command, id, ct);
                return nothing;
            case { Statement.Renames: true } when tables.Staging is { } staging:
                await staging.RenameAsync(statement.Target, statement.NewName!, ct);
                return nothing;
            case { Statement.Action: CatalogAction.SetTiming }:
                return nothing with { Version = command.Version };
            case { View: { } view }:
                await Views.RunAsync(statement, view, ct);
                return nothing;
            case { Statement.Renames: true }:
                var version = await Rename.RenameAsync(
                    statement.Target, command.TableId!, statement.NewName!, id,
                    copy => timings!.CopyAsync(statement.Target, command.TableId!, copy, ct), ct);
                return nothing with { Version = version };
            default:
                return await CommitAsync(command, id, ct);
        }
    }

    // If all files of a first delivery need an option, the folder has no table yet. It gets one that awaits its columns.
    private async Task<CatalogCommand> PlanFirstOptionsAsync(CatalogCommand command, bool forJob, CancellationToken ct)
    {
        foreach (var option in command.Statement.Edits!.OfType<SetOption>()) await LoadOptions.CheckAsync(option.Name, option.Value, ct);
        if (!forJob) return command;
        var first = new TableChange("CONVERT") { Columns = [], IsWhole = true, KeepsAutoCommit = true };
        var table = await tables.CommitAsync(command.Statement.Target, latest => latest is null ? first : null, ct);
        return command with { TableId = table!.Metadata.Id, Version = table.Version };
    }

    // A view has no id, so its query tells it from the next of its name, which a late attempt must leave alone.
    private async Task<bool> IsReplacedAsync(string name, ViewDefinition planned, CancellationToken ct) => tables.Staging is null
        && await datasets.Relations.FindOrUnreadableAsync(name, ct) is StoredDefinition stored && stored.View.Query != planned.Query;

    private async Task DropAsync(CatalogCommand command, string id, CancellationToken ct)
    {
        var (statement, name) = (command.Statement, command.Statement.Target);
        var drop = new RelationDrop(datasets, tables, new DroppedRelation(name, command.TableId))
        {
            Statement = id,
            Purges = statement.Purges,
        };
        if (await drop.TryRunAsync(ct) || (statement.IsConditional && await datasets.Log.FindAsync(name, ct) is null)) return;
        throw new StorageException($"Write conflict: another statement has just renamed, replaced or dropped '{name}'. "
            + "Check what has that name now, and try again.")
        {
            Code = ErrorCodes.WriteConflict,
        };
    }

    private async Task CheckRenameAsync(DeltaSnapshot table, string name, CancellationToken ct)
    {
        await Rename.CheckAsync(table, name, ct);
        await new ReferentialActions(datasets, table).CheckRenameAsync(ct);
        await new Ownership(datasets, tables).EnsureMayRenameToAsync(name, ct);
        var schedules = new TableSchedules(datasets);
        if (await schedules.FindAsync(table, ct) is not null)
            await schedules.EnsureNameIsFreeAsync(name, isView: Relation.Of(table) is RefreshedView, ct);
    }

    // Some statements that are written with TABLE apply to other kinds too.
    private static RelationKind ExpectedKind(CatalogStatement statement, RelationKind actual) => statement.Action switch
    {
        _ when statement.NamedKind() is { } named => named,
        CatalogAction.RenameTable or CatalogAction.Comment or CatalogAction.SetTiming => actual,
        CatalogAction.Optimize when actual == RelationKind.MaterializedView => actual,
        _ => RelationKind.Table,
    };

    // A stream would create its dropped table again.
    private async Task StopStreamsAsync(PlannedStatement planned, CancellationToken ct)
    {
        if (streams is null) return;
        List<DroppedRelation> dropped = [.. planned.Cascaded ?? [], .. planned.Schema?.Members ?? []];
        if (planned.Command is { Statement.Drops: true } drop) dropped.Add(new DroppedRelation(drop.Statement.Target, drop.TableId));
        var parts = new List<NamedStreamPart>();
        foreach (var one in dropped)
        {
            if (await datasets.Relations.FindOrUnreadableAsync(one.Name, ct) is { View.Stream: not null } found
                && DroppedRelation.Of(found) == one)
                parts.Add(new NamedStreamPart(one.Name, found.View!));
        }

        if (parts.Count > 0) await streams.Value.BeforeDropAsync(parts, ct);
    }

    private async Task<StatementResult> CommitAsync(CatalogCommand command, string id, CancellationToken ct)
    {
        var (name, removed) = (command.Statement.Target, (IEnumerable<DeltaAdd>)[]);
        var after = await tables.CommitAsync(name, async table =>
        {
            if (table is null || table.Metadata.Id != command.TableId
                || await datasets.Log.CommitsSinceAsync(table, command.Version, ct) is not { } commits)
                throw new WriteConflictException(name);
            if (commits.Exists(commit => commit.Id == id)) return null;
            var change = await TableClosing.CompleteAsync(datasets, table, await ChangeAsync(command, table, ct), ct);
            removed = change?.Removed ?? [];
            ReadWarnings.Add(change?.Notices);
            return change is null ? null : change with { Id = id };
        }, ct);
        // That starts the subscribers, and retries the rejected files.
        if (command.Statement.Action == CatalogAction.Truncate || command.Statement.SetsOnlyOptions())
            await tables.NotifyAsync(name, ct);
        var rows = removed.Sum(file => (DeltaStatistics.Rows(file.Stats) ?? 0) - (file.DeletionVector?.Cardinality ?? 0));
        return new StatementResult(0, 0, rows, after?.Version);
    }

    private async Task<TableChange?> ChangeAsync(
        CatalogCommand command, DeltaSnapshot table, CancellationToken ct) => command.Statement switch
        {
            { ClusterBy: { } names } => ClusterBy(table, names, command.Statement.Operation),
            { Action: CatalogAction.Truncate } => await TruncateAsync(table, command.Statement, ct),
            _ => await Columns.PlanAsync(table, command.Statement, command.Type, ct),
        };

    private async Task<TableChange?> TruncateAsync(DeltaSnapshot table, CatalogStatement statement, CancellationToken ct)
    {
        var change = new TableChange(statement.Operation) { Removed = [.. table.Files.Values] };
        var actions = new ReferentialActions(datasets, table);
        await (statement.TruncatesReferrers ? actions.CheckTruncateAsync(ct) : actions.CheckChangeAsync(change, deletes: true, [], ct));
        change = change with { Transactions = FileRecords.ReplaceAll(table, []) };
        if (!statement.RestartsIdentity || !IdentityCounters.AreIn(table))
            return change is { Removed: [], Transactions: [] } ? null : change;

        // PostgreSQL restarts only a sequence that its column owns, and names those after the column.
        foreach (var column in table.Columns)
        {
            var value = ColumnDefinition.DefaultOf(column);
            if (!IdentityColumn.Is(value) || value.EndsWith($"_{column.Name}_seq')", StringComparison.Ordinal)) continue;
            var message = $"The sequence in {value} may not belong to the column '{column.Name}'. Leave out RESTART IDENTITY.";
            throw new SqlException(SqlErrorKind.Binding, message) { Code = ErrorCodes.NotSupported };
        }

        return IdentityCounters.Restarting(change);
    }

    private static TableChange? ClusterBy(DeltaSnapshot table, IReadOnlyList<string> names, string operation)
    {
        Clustering.Check(table.Dataset, names, table.Columns, table.Metadata.PartitionColumns);
        return names.SequenceEqual(Clustering.Of(table), StringComparer.OrdinalIgnoreCase) ? null
            : new TableChange(operation) { Columns = [], ClusterBy = names, KeepsAutoCommit = true };
    }
}
