using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Decides whether a statement may run in a transaction, by its handler and by what its names stand for there.</summary>
internal sealed class StagingRules(BatchPublisher publisher, TransactionRecord record)
{
    private const string OfStream = "what it does with a stream";

    private readonly DatasetCatalog _datasets = publisher.Datasets.ForStatement();

    /// <summary>
    /// Checks that a rollback could undo a statement. If not, <paramref name="check"/> may find an error that a COMMIT would not cure.
    /// </summary>
    /// <exception cref="StorageException">It cannot run in the transaction.</exception>
    public async Task AdmitAsync(BatchSpec spec, DataUse use, Func<Task> check, CancellationToken ct)
    {
        var command = spec.Handler.CommandOf(spec);
        if (record.IsReadOnly && spec.Handler.RoleOf(spec) != Role.Analyst)
            throw Rejected($"{command} cannot run in a read-only transaction. Run it after the COMMIT.");
        if (await FindLastingEffectAsync(spec, use, ct) is not { } effect) return;
        await check();
        throw Rejected($"{command} cannot run in a transaction, because a rollback could not undo {effect}. "
            + "Run it by itself: before the BEGIN, after the COMMIT, or with autocommit.");

        static StorageException Rejected(string message) => new(message) { Code = ErrorCodes.ActiveTransaction };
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

    /// <summary>
    /// The temporary table that a statement creates under a free name; null for none. Nobody else sees it, and staging it would make the
    /// COMMIT lock the other tables.
    /// </summary>
    public async Task<string?> FindNewTemporaryAsync(BatchSpec spec, CancellationToken ct) =>
        spec is { Statement: CreateStatement, Output.Dataset: var name } && SchemaNames.IsTemporary(name) && record.Find(name) is null
        && await _datasets.Relations.FindOrUnreadableAsync(name, ct) is MissingRelation ? name : null;

    /// <summary>Records the version of a target that a statement locks, and returns the latest record.</summary>
    public async Task<TransactionRecord> LockAsync(BatchSpec spec, CancellationToken ct) =>
        spec.Handler.LocksTarget && await _datasets.Log.FindAsync(spec.Output!.Dataset, ct) is { } target
            ? await publisher.Tables.Transactions.AddReadsAsync(record, [target], ct) : record;

    // What a rollback could not undo, for a message; null for nothing.
    private async Task<string?> FindLastingEffectAsync(BatchSpec spec, DataUse use, CancellationToken ct)
    {
        if (spec.Handler.IsQuery && spec is not { Output: null, Sink: null }) return "the output of its job";
        if (spec.Handler.TransactionMode == TransactionMode.Outside)
            return spec.Statement is CreateStatement or ViewStatement { Stream: null } ? "its schedule or freshness target" : "it";
        if (spec.Statement is SchemaStatement { Cascades: true } drop) return await HasStreamAsync(drop.Schema, ct) ? OfStream : null;
        if (spec.Output?.Dataset is not { } name) return null;
        return spec.Statement switch
        {
            ViewStatement view => await FindEffectOfRefreshAsync(view, name, use, ct),
            CatalogStatement definition when await ConcernsStreamAsync(definition, name, use, ct) => OfStream,
            CreateStatement => await CanTakeOverAsync(name, ct) ? null : MoveOf(name),
            CatalogStatement { Renames: true, NewName: { } newName } => !await CanRenameAsync(name, ct) ? MoveOf(name)
                : await CanTakeOverAsync(spec.DatasetOf(newName), ct) ? null : MoveOf(spec.DatasetOf(newName)),
            _ => null,
        };
    }

    private static string MoveOf(string name) => $"giving up the name '{name}': its table has a retention rule, pseudonyms, a schedule "
        + "or a freshness target, or a stream or another program has written it";

    private async Task<bool> HasStreamAsync(string schema, CancellationToken ct)
    {
        var members = await new SchemaCommands(_datasets, publisher.Tables).ListMembersAsync(schema, ct);
        var dependents = await ViewDependencies.FindAsync(_datasets.Relations, schema, members.Select(member => member.Name), ct);
        return members.Concat(dependents).Any(relation => relation.View?.Stream is not null);
    }

    // A stream starts and stops at once.
    private async Task<bool> ConcernsStreamAsync(CatalogStatement definition, string name, DataUse use, CancellationToken ct)
    {
        var inputs = await _datasets.Relations.ListAsync([.. use.InputDatasets.Where(input => !ConnectedName.Is(input))], ct);
        List<Relation> concerned = [await _datasets.Relations.FindOrUnreadableAsync(name, ct), .. inputs.OfType<StoredDefinition>()];
        if (definition.Behavior == DropBehavior.Cascade)
            concerned.AddRange(await ViewDependencies.FindAsync(_datasets.Relations, name, [name], ct));
        return concerned.Exists(relation => relation.View?.Stream is not null);
    }

    private async Task<string?> FindEffectOfRefreshAsync(ViewStatement view, string name, DataUse use, CancellationToken ct)
    {
        var stored = await _datasets.Relations.FindOrUnreadableAsync(name, ct);
        // The refresh of a live view only waits for its stream.
        if (stored is StreamingView && view.Query is null) return null;
        var inputs = await _datasets.Relations.ListAsync([.. use.InputDatasets.Append(name).Where(input => !ConnectedName.Is(input))], ct);
        if (inputs.Exists(relation => relation.View?.Stream is not null)) return OfStream;
        foreach (var source in (stored as RefreshedView)?.State.Sources ?? [])
        {
            if (await SourceChanges.WasErasedAsync(_datasets, source, ct)) return "the deletion of its earlier versions after an erasure";
        }

        return await CanTakeOverAsync(name, ct) ? null : MoveOf(name);
    }

    private async Task<bool> CanRenameAsync(string name, CancellationToken ct) =>
        await _datasets.Relations.FindOrUnreadableAsync(name, ct) switch
        {
            { Table: { } table } => await IsMovableAsync(table, ct),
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
