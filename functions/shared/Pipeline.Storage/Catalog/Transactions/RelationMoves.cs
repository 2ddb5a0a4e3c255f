namespace Pipeline.Storage;

/// <summary>Before a COMMIT decides, lets histories and grants follow what it renames, and retains what it drops.</summary>
internal sealed class RelationMoves(
    DatasetCatalog catalog, RecycleBin bin, TransactionRecord record, List<SquashedCommit> commits, List<string> warnings)
{
    private readonly DeltaLog _log = catalog.Log;
    private readonly DateTimeOffset _now = catalog.Time.GetUtcNow();

    /// <summary>Returns the record with the commits that this has added.</summary>
    public async Task<TransactionRecord> PrepareAsync(CancellationToken ct)
    {
        foreach (var old in commits.FindAll(LosesRelation)) await MoveAsync(old, ct);
        foreach (var table in record.Tables)
        {
            if (record.DefinitionOf(table.Name)?.Origin is not { } origin || origin.Name == table.Name) continue;
            var wasTaken = !table.IsReserved || table.View is not null;
            var keepsGrants = wasTaken && await catalog.Access.IsClosedAsync(DataUse.Dataset(table.Name), ct);
            if (!keepsGrants) warnings.AddRange(await catalog.Access.BeforeRenameAsync(origin.Name, table.Name, ct));
            else if (origin.IsCommitted) warnings.Add($"'{table.Name}' keeps its grants, which now apply to what was '{origin.Name}'.");
        }

        return record;
    }

    private bool LosesRelation(SquashedCommit commit) => commit.Table.IsReserved
        ? commit.Table.View is not null && record.CommitsOf(commit.Table.Name).Exists(own => own.Effect == StagedEffect.Drops)
        : commit.Drops || commit.Replaces;

    private async Task MoveAsync(SquashedCommit old, CancellationToken ct)
    {
        var origin = new RenameOrigin(old.Table.Name, IsCommitted: true);
        var moved = commits.Find(commit => record.DefinitionOf(commit.Table.Name)?.Origin == origin);
        if (moved == old || (moved is not null && old.Table.IsReserved)) return;

        // A table that takes over another's log cannot bring its history, so that stays with its old name or in the recycle bin.
        if (moved is { Table.IsReserved: true }) await MoveHistoryAsync(old, moved, ct);
        else if (moved is null || old.Drops) await RetainAsync(old, ct);
        if (moved is not null && old.Replaces)
            await AppendAsync(
                old, _log.InfoOf(null, old.Operation), [new() { MetaData = TableReplacement.WithPredecessor(old, moved, _now) }], ct);
    }

    private async Task RetainAsync(SquashedCommit old, CancellationToken ct)
    {
        var relation = await catalog.Relations.FindOrUnreadableAsync(old.Table.Name, ct);
        warnings.AddRange((await bin.RetainAsync(relation, ct, old.Replaces)).Warnings);
    }

    private async Task MoveHistoryAsync(SquashedCommit old, SquashedCommit moved, CancellationToken ct)
    {
        var committed = await _log.ReadBaseAsync(old.Table, ct);
        var (table, first) = old.Replaces ? await TableReplacement.OwnVersionsAsync(_log, committed, ct) : (committed, 0);
        var copy =
            new TableCopy(catalog, table, moved.Table.Name, record.Id) { FirstVersion = first, Deferred = old.Replaces ? table : null };
        var info = _log.InfoOf(table, moved.Operation, record.Id) with { UserName = record.Owner };
        // It is staged before the files are copied, so that a rollback finds them.
        await AppendAsync(moved, info, copy.Log.Attach(info, moved.Actions), ct);
        await copy.CopyFilesAsync(ct);
        await copy.Log.WriteHistoryAsync(info, moved.Actions, ct);
        if (old.Replaces) return;
        foreach (var link in await CopyPins.Of(catalog.Store).LinksOfAsync(moved.Table.Name, ct))
        {
            // If the listing was late, the name and its pins may be another transaction's.
            if ((await _log.FindHeadAsync(moved.Table.Name, ct))?.Metadata.Id == moved.Table.Id) await _log.Copies.ReleaseAsync(link, ct);
        }
    }

    private async Task AppendAsync(SquashedCommit to, DeltaCommitInfo info, List<DeltaAction> actions, CancellationToken ct)
    {
        var commit = new StagedCommit(to.Table.Name, record.Id, TransactionId.New());
        record = await _log.Transactions.TryAppendAsync(record, commit, [new() { CommitInfo = info }, .. actions], ct)
            ?? throw TransactionStore.Ended();
    }
}
