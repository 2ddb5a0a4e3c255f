using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Stages views, drops and renames. A statement may run twice.</summary>
internal sealed class StagedRelations(DatasetCatalog catalog, StagingCommitter committer, TableDeletion deletion)
{
    private readonly DeltaLog _log = catalog.Log;

    /// <summary>Whether a table is only its log and its data files, so that it can give up or take over a name in a transaction.</summary>
    public static async Task<bool> IsMovableAsync(IObjectStore store, DeltaSnapshot table, CancellationToken ct) =>
        Relation.Of(table) is DeltaTable or RefreshedView && TableCopy.IsPossible(table) && table.Protocol.MinReaderVersion == 1
        && !table.Transactions.Keys.Any(IsOfStream) && (await TableCopy.SettingsOfAsync(store, table.Dataset, ct)).Count == 0;

    /// <summary>Whether an application transaction in a log is a stream's position, of Pipeline or of another engine.</summary>
    public static bool IsOfStream(string app) => app != PseudonymRewriter.AppId && !NameState.IsLock(app) && !FileRecords.IsRecord(app)
        && !app.StartsWith(TableRules.CreatedByJob, StringComparison.Ordinal) && !ReadRecord.IsRecord(app) && !ClosedList.IsRecord(app)
        && !app.StartsWith(TableCopy.AppId, StringComparison.Ordinal) && !app.StartsWith(ReadPosition.Prefix, StringComparison.Ordinal);

    /// <inheritdoc cref="StagingCommitter.RunningAsync"/>
    public Task<TransactionRecord> RunningAsync(CancellationToken ct) => committer.RunningAsync(ct);

    /// <summary>Creates or replaces a view.</summary>
    public async Task DefineViewAsync(string name, ViewDefinition view, CancellationToken ct)
    {
        // A view that is replaced after its rename still needs the grants of its old name.
        var origin = (await RunningAsync(ct)).DefinitionOf(name)?.Origin;
        await StageViewAsync(name, view, origin, ct);
    }

    /// <summary>Drops a table or a view.</summary>
    public async Task DropAsync(string name, CancellationToken ct, DeletionScope scope = DeletionScope.Folder)
    {
        // Only now does the table have the sources that the transaction has given it.
        await catalog.Access.BeforeDeleteAsync(DataUse.Dataset(name), ct);
        while (await _log.FindAsync(name, ct) is { } table)
        {
            var actions = DeletionMark.After(table, scope).ToActions();
            if (await committer.TryCommitAsync(name, table, "DELETE", actions, ct) is CommitResult.Committed) return;
        }

        await StageAsync(name, "DELETE", new DeletionMark(DeletionScope.Folder).ToActions(), null, ct);
    }

    /// <summary>Renames a table or a view. The COMMIT copies a table's history, and what is deferred here.</summary>
    public async Task RenameAsync(string name, string newName, CancellationToken ct, params DeltaAction[] marks)
    {
        if (await HasStagedAsync(name, ct)) return;
        var record = await RunningAsync(ct);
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
            table = await committer.TryCommitAsync(name, table, "WRITE", [], ct) is CommitResult.Committed(var pinned)
                ? pinned : await _log.FindAsync(name, ct) ?? throw TransactionStore.Conflict(name);
        }

        // A committed table that moves to a free name may be about to be swapped out and dropped. One with marks commits next.
        record = await RunningAsync(ct);
        var mayDefer = marks is [] && DeferredCopyStore.Defers(catalog.Store)
            && record.DefinitionOf(name) is null && record.Find(newName) is null or { IsReserved: true };
        var copy = new TableCopy(catalog, table, newName, record.Id)
        {
            Deferred = mayDefer ? await _log.ReadBaseAsync(record.Find(name)!, ct) : null,
        };
        if (!mayDefer) await copy.CopyLatestFilesAsync(ct);
        await StageAsync(newName, "CLONE", [.. await copy.PrepareLatestAsync(ct), .. marks], record.OriginOf(name), ct);
        // Only the reservation keeps an earlier deletion of the name from releasing the pins.
        if (mayDefer) await copy.CopyLatestFilesAsync(ct);
        await DropAsync(name, ct, DeletionScope.Renamed);
    }

    private async Task StageViewAsync(string name, ViewDefinition view, RenameOrigin? origin, CancellationToken ct)
    {
        await new ViewIndex(catalog.Store).AddViewAsync(name, ct);
        await StageAsync(name, "CREATE VIEW", StagedViews.MarkOf(view).ToActions(), origin, ct);
    }

    private async Task StageAsync(
        string name, string operation, IReadOnlyList<DeltaAction> actions, RenameOrigin? origin, CancellationToken ct)
    {
        List<DeltaAction> commit = [new() { CommitInfo = _log.InfoOf(null, operation) }, .. actions];
        while (!await HasStagedAsync(name, ct))
        {
            var state = await _log.FindStateAsync(name, ct);
            if (state is NameState.Vacant) await _log.Copies.ClearAsync(name, ct);
            if (committer.MayCreate(state))
                await catalog.Names.CreateAsync(name, () => committer.TryCreateAsync(name, commit, origin, ct), ct);
            else await deletion.FinishAsync(state as NameState.Marked ?? throw TransactionStore.Conflict(name), ct);
        }
    }

    private async Task<bool> HasStagedAsync(string name, CancellationToken ct) =>
        await RunningAsync(ct) is var record && record.DefinitionOf(name)?.Job == record.RunningJob;
}
