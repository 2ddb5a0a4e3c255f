using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Decides how a statement runs in a transaction, by its handler and by what its names stand for there.</summary>
internal sealed class StagingRules(BatchPublisher publisher, TransactionRecord record)
{
    private readonly DatasetCatalog _datasets = publisher.Datasets.ForStatement();

    /// <summary>
    /// How a statement runs. If it needs a COMMIT first, <paramref name="check"/> may find an error that this would not cure.
    /// </summary>
    /// <exception cref="StorageException">It cannot run in the transaction.</exception>
    public async Task<TransactionMode> AdmitAsync(BatchSpec spec, DataUse use, Func<Task> check, CancellationToken ct)
    {
        var command = spec.Handler.CommandOf(spec);
        if (record.IsReadOnly && spec.Handler.RoleOf(spec) != Role.Analyst)
            throw Rejected($"{command} cannot run in a read-only transaction.");
        var mode = await ModeOfAsync(spec, use, ct);
        if (mode != TransactionMode.Outside || FindObstacle(spec, use) is not { } table) return mode;
        await check();
        throw Rejected($"{command} cannot be rolled back, so it cannot use '{table}', which this transaction has changed.");

        static StorageException Rejected(string reason) =>
            new($"{reason} Run it after the COMMIT.") { Code = ErrorCodes.ActiveTransaction };
    }

    /// <summary>Records the versions of the tables that a statement reads, and returns the latest record.</summary>
    public async Task<TransactionRecord> LockReadsAsync(RelationCatalog relations, BatchSpec spec, CancellationToken ct)
    {
        var names = spec.Tables.Where(table => !table.Value.IsPast && spec.Handler.ReadsRowsOf(table.Key)).Select(table => table.Value.Name)
            .Where(name => ObjectName.IsSegment(name) && !ConnectedName.Is(name)).Distinct().ToList();
        // A plain folder has no versions, so it gets its log.
        var tables = await Concurrent.SelectAsync(names, name => publisher.Tables.FindAsync(relations, name, ct), ct);
        return await publisher.Tables.Transactions.AddReadsAsync(record, tables.OfType<DeltaSnapshot>(), ct);
    }

    private async Task<TransactionMode> ModeOfAsync(BatchSpec spec, DataUse use, CancellationToken ct)
    {
        if (spec.Handler.IsQuery && spec is not { Output: null, Sink: null }) return TransactionMode.Outside;
        var mode = spec.Handler.TransactionMode;
        if (mode == TransactionMode.Stages && spec.Statement is ViewStatement)
            return await CanRefreshAsync(spec.Output!.Dataset, use, ct) ? mode : TransactionMode.Outside;
        if (mode != TransactionMode.Stages || spec is not { Statement: CreateStatement or CatalogStatement, Output.Dataset: var name })
            return mode;
        if (await ConcernsStreamAsync(spec.Statement, name, use, ct)) return TransactionMode.Outside;

        // Nobody else sees a temporary table, and staging its creation would make the COMMIT lock the other tables.
        var creates = spec.Statement is CreateStatement { OrReplace: false } or CatalogStatement { Action: CatalogAction.CreateView };
        if (creates && SchemaNames.IsTemporary(name) && record.Find(name) is null) return TransactionMode.Reads;
        var canStage = spec.Statement switch
        {
            CreateStatement => await CanTakeOverAsync(name, ct),
            CatalogStatement { Renames: true } rename => await CanRenameAsync(name, spec.DatasetOf(rename.NewName!), ct),
            _ => true,
        };
        return canStage ? TransactionMode.Stages : TransactionMode.Outside;
    }

    /// <summary>Records the version of a target that a statement locks, and returns the latest record.</summary>
    public async Task<TransactionRecord> LockAsync(BatchSpec spec, CancellationToken ct) =>
        spec.Handler.LocksTarget && await _datasets.Log.FindAsync(spec.Output!.Dataset, ct) is { } target
            ? await publisher.Tables.Transactions.AddReadsAsync(record, [target], ct) : record;

    /// <summary>A name that the transaction has changed, and that a statement which is not staged needs; null for none.</summary>
    private string? FindObstacle(BatchSpec spec, DataUse use) =>
        ChangedNames(spec).FirstOrDefault(name => spec.Statement switch
        {
            AccessStatement access => NameScope.Same(access.On.Name, name),
            SchemaStatement { Operation: SchemaStatement.Drop } drop => NameScope.Same(SchemaNames.PrefixOf(name) ?? "", drop.Schema),
            _ => use.InputDatasets.Concat(use.OutputDatasets).Contains(name),
        });

    // A table that is renamed at once would take along the grants that the transaction revokes.
    private IEnumerable<string> ChangedNames(BatchSpec spec)
    {
        var granted = StagedGrants.Of(record).Select(grant => grant.Statement.On)
            .Where(on => on.Type == SecurableType.Table && spec.Statement is CatalogStatement { Renames: true });
        return record.Tables.Select(table => table.Name).Concat(granted.Select(on => on.Name));
    }

    // A stream starts and stops at once.
    private async Task<bool> ConcernsStreamAsync(WriteStatement statement, string name, DataUse use, CancellationToken ct)
    {
        if (statement is not CatalogStatement definition) return false;
        var inputs = await _datasets.Relations.ListAsync([.. use.InputDatasets.Where(input => !ConnectedName.Is(input))], ct);
        List<Relation> concerned = [await _datasets.Relations.FindOrUnreadableAsync(name, ct), .. inputs.OfType<StoredDefinition>()];
        if (definition.Behavior == DropBehavior.Cascade)
            concerned.AddRange(await ViewDependencies.FindAsync(_datasets.Relations, name, [name], ct));
        return concerned.Exists(relation => relation.View?.Stream is not null);
    }

    // A refresh after an erasure deletes the view's earlier versions, which no rollback could bring back.
    private async Task<bool> CanRefreshAsync(string name, DataUse use, CancellationToken ct)
    {
        var inputs = await _datasets.Relations.ListAsync([.. use.InputDatasets.Append(name).Where(input => !ConnectedName.Is(input))], ct);
        if (inputs.Exists(relation => relation.View?.Stream is not null)) return false;
        foreach (var source in (await _datasets.Relations.FindOrUnreadableAsync(name, ct) as RefreshedView)?.State.Sources ?? [])
        {
            if (await SourceChanges.WasErasedAsync(_datasets, source, ct)) return false;
        }

        return await CanTakeOverAsync(name, ct);
    }

    private async Task<bool> CanRenameAsync(string name, string newName, CancellationToken ct) =>
        await _datasets.Relations.FindOrUnreadableAsync(name, ct) switch
        {
            { Table: { } table } => await IsMovableAsync(table, ct) && await CanTakeOverAsync(newName, ct),
            var other => other is StoredDefinition or MissingRelation,
        };

    // A table continues the log of one that has lost its name in the same transaction.
    private async Task<bool> CanTakeOverAsync(string name, CancellationToken ct) =>
        record.Find(name) is not { IsReserved: false } old || record.DefinitionOf(name) is null
        || await IsMovableAsync(await _datasets.Log.ReadBaseAsync(old, ct), ct);

    private async Task<bool> IsMovableAsync(DeltaSnapshot table, CancellationToken ct) =>
        await StagedRelations.IsMovableAsync(publisher.Store, table, ct)
        && await new TableSchedules(_datasets).FindAsync(table, ct) is null
        && await new FreshnessTargets(_datasets.Store).FindAsync(table, ct) is null;
}
