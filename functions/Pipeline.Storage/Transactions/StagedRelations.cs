using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Stages views, drops and renames, and does what they need before a COMMIT decides. A statement may run twice.</summary>
internal sealed class StagedRelations(DatasetCatalog catalog, DatasetListing listing, TimeProvider time)
{
    private readonly DeltaLog _log = catalog.Log;
    private readonly TableDeletion _deletion = new(catalog.Store, listing, time);

    /// <summary>Whether a table is only its log and its data files, so that it can give up or take over a name in a transaction.</summary>
    public async Task<bool> IsMovableAsync(DeltaSnapshot table, CancellationToken ct) =>
        Relation.Of(table) is DeltaTable or RefreshedView && TableCopy.IsPossible(table) && table.Protocol.MinReaderVersion == 1
        && table.Transactions.Keys.All(app => app is TableLocks.AppId or PseudonymRewriter.AppId
            || app.StartsWith(TableCopy.AppId, StringComparison.Ordinal) || app.StartsWith(ReadPosition.Prefix, StringComparison.Ordinal))
        && (await TableCopy.SettingsOfAsync(catalog.Store, table.Dataset, ct)).Count == 0;

    /// <summary>Creates or replaces a view.</summary>
    public async Task DefineViewAsync(string name, ViewDefinition view, CancellationToken ct)
    {
        // A view that is replaced after its rename still needs the grants of its old name.
        var origin = (await _log.Staged.RunningAsync(ct)).DefinitionOf(name)?.Origin;
        await StageViewAsync(name, view, origin, ct);
    }

    /// <summary>Drops a table or a view.</summary>
    public async Task DropAsync(string name, CancellationToken ct)
    {
        // Only now does the table have the sources that the transaction has given it.
        await catalog.Access.BeforeDeleteAsync(DataUse.Dataset(name), ct);
        while (await _log.FindAsync(name, ct) is { } table)
        {
            var actions = TableDeletion.ActionsAfter(table, DeletionScope.Folder);
            if (await _log.TryCommitAsync(name, table, "DELETE", actions, ct) is not null) return;
        }

        await StageAsync(name, "DELETE", TableDeletion.Actions(DeletionScope.Folder), null, ct);
    }

    /// <summary>Renames a table or a view. A table's current files are copied now, and its history by the COMMIT.</summary>
    public async Task RenameAsync(string name, string newName, CancellationToken ct, params DeltaAction[] marks)
    {
        if (await HasStagedAsync(name, ct)) return;
        var record = await _log.Staged.RunningAsync(ct);
        var relation = await catalog.Relations.FindAsync(name, ct);
        if (relation.Table is not { } table)
        {
            await StageViewAsync(newName, relation.View ?? throw TransactionStore.Conflict(name), record.OriginOf(name), ct);
            await DropAsync(name, ct);
            return;
        }

        // An empty commit pins the version that is copied, so that the COMMIT notices any later writer.
        while (!table.IsStaged)
        {
            table = await _log.TryCommitAsync(name, table, "WRITE", [], ct) ?? await _log.FindAsync(name, ct)
                ?? throw TransactionStore.Conflict(name);
        }

        var actions = await new TableCopy(catalog, table, newName, record.Id).CopyLatestAsync(ct);
        await StageAsync(newName, "CLONE", [.. actions, .. marks], record.OriginOf(name), ct);
        await DropAsync(name, ct);
    }

    /// <summary>Lets histories and grants follow what is renamed, and retains what is dropped. Returns the latest record.</summary>
    public async Task<TransactionRecord> PrepareAsync(
        TransactionRecord record, List<SquashedCommit> commits, List<string> warnings, CancellationToken ct)
    {
        var renames = record.Tables.Select(table => (Table: table, record.DefinitionOf(table.Name)?.Origin))
            .Where(rename => rename.Origin is not null && rename.Origin.Name != rename.Table.Name).ToList();
        foreach (var old in commits.Where(commit => LosesRelation(record, commit)).Select(commit => commit.Table).ToList())
        {
            var successor = renames.Find(rename => rename.Origin == new RenameOrigin(old.Name, IsCommitted: true)).Table;
            if (successor is null || !(old.IsReserved || successor.IsReserved))
                warnings.AddRange((await new RecycleBin(catalog, listing, time).RetainAsync(old.Name, ct)).Warnings);
            else if (!old.IsReserved)
                record = await MoveHistoryAsync(record, old, commits.Find(commit => commit.Table == successor)!, ct);
        }

        foreach (var (table, origin) in renames)
        {
            var wasTaken = !table.IsReserved || table.View is not null;
            var keepsGrants = wasTaken && await catalog.Access.IsClosedAsync(DataUse.Dataset(table.Name), ct);
            if (!keepsGrants) warnings.AddRange(await catalog.Access.BeforeRenameAsync(origin!.Name, table.Name, ct));
            else if (origin!.IsCommitted) warnings.Add($"'{table.Name}' keeps its grants, which now apply to what was '{origin.Name}'.");
        }

        return record;
    }

    /// <summary>Frees the names that were reserved for commits which will never be published.</summary>
    public Task ReleaseAsync(IEnumerable<StagedTable> tables, CancellationToken ct) =>
        Concurrent.ForEachAsync(tables.Where(table => table.IsReserved), async table =>
        {
            var scope = table.HasCopiedSettings ? DeletionScope.Copy : DeletionScope.Log;
            if (await _log.FindHeadAsync(table.Name, ct) is { } head && head.Metadata.Id == table.Id
                && await _deletion.MarkAsync(table.Name, head, scope, ct) is { } marked)
                await _deletion.RemoveAsync(marked, ct);
        }, ct);

    // A table that another replaces stays in the history of its name.
    private static bool LosesRelation(TransactionRecord record, SquashedCommit commit) => commit.Table.IsReserved
        ? commit.Table.View is not null && record.CommitsOf(commit.Table.Name).Exists(own => own.Effect == StagedEffect.Drops)
        : commit.Drops;

    private async Task<TransactionRecord> MoveHistoryAsync(
        TransactionRecord record, StagedTable old, SquashedCommit successor, CancellationToken ct)
    {
        var table = await _log.Staged.ReadBaseAsync(old, ct);
        var copy = new TableCopy(catalog, table, successor.Table.Name, record.Id);
        var info = _log.InfoOf(table, successor.Operation, record.Id) with { UserName = record.Owner };
        // It is staged before the files are copied, so that a rollback finds them.
        var commit = new StagedCommit(successor.Table.Name, record.Id, TransactionScope.NewId());
        List<DeltaAction> actions = [new() { CommitInfo = info }, .. copy.Log.Attach(info, successor.Actions)];
        record = await _log.Transactions.TryAppendAsync(record, commit, actions, ct) ?? throw TransactionStore.Ended();
        await copy.CopyFilesAsync(ct);
        await copy.Log.WriteHistoryAsync(info, successor.Actions, ct);
        return record;
    }

    private async Task StageViewAsync(string name, ViewDefinition view, RenameOrigin? origin, CancellationToken ct)
    {
        await new ViewIndex(catalog.Store).AddViewAsync(name, ct);
        await StageAsync(name, "CREATE VIEW", StagedViews.ActionsOf(view), origin, ct);
    }

    private async Task StageAsync(
        string name, string operation, IReadOnlyList<DeltaAction> actions, RenameOrigin? origin, CancellationToken ct)
    {
        List<DeltaAction> commit = [new() { CommitInfo = _log.InfoOf(null, operation) }, .. actions];
        while (!await HasStagedAsync(name, ct))
        {
            var last = await _log.FindLastAsync(name, ct);
            if (last is { IsDeleted: false }) throw TransactionStore.Conflict(name);
            if (last is not null && !StagedLog.IsVacant(last)) await _deletion.FinishAsync(last, ct);
            else await catalog.Names.CreateAsync(name, () => _log.Staged.TryStageOnVacantAsync(name, commit, origin, ct), ct);
        }
    }

    private async Task<bool> HasStagedAsync(string name, CancellationToken ct) =>
        await _log.Staged.RunningAsync(ct) is var record && record.DefinitionOf(name)?.Job == record.RunningJob;
}
