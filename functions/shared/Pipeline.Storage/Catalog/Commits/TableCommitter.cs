using System.Globalization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// The one way in which the rows of a dataset change: data files are written first, under names that count only once the log has them; then one
/// commit lets them join, and others leave. Readers see all of a change or nothing. The first change makes a table of a plain folder.
/// </summary>
public sealed class TableCommitter(
    IObjectStore store, DatasetListing listing, DatasetCatalog catalog, TimeProvider time,
    DatasetPseudonyms pseudonyms, ILogger<TableCommitter>? logger = null)
{
    // Each attempt that fails is one that another writer has won.
    private const int Attempts = 200;

    // A log that cannot be read so many times is damaged.
    private const int Looks = 5;

    private readonly TableDeletion _deletion = new(store, listing, time);
    private readonly CommitPreconditions _preconditions = new(store, listing);
    private readonly ILogger _logger = logger ?? (ILogger)NullLogger.Instance;

    /// <summary>Knows which columns it pseudonymises.</summary>
    internal DatasetPseudonyms Pseudonyms => pseudonyms;

    /// <summary>Merges small batches by key.</summary>
    internal TableUpsert Upserts => field ??= new TableUpsert(store, catalog, this);

    /// <summary>Makes the commits of several statements at once.</summary>
    internal Transactions Transactions => field ??= new Transactions(catalog.In(null), time);

    /// <summary>Stages views, drops and renames in a statement of a transaction; null if commits are published at once.</summary>
    internal StagedRelations? Staging => listing.Log.Committer is StagingCommitter committer ? new(catalog, committer, _deletion) : null;

    /// <summary>The datasets as this committer sees them.</summary>
    internal DatasetCatalog Datasets => catalog;

    /// <inheritdoc cref="ICommitter.NotifyAsync(string, CancellationToken)"/>
    internal Task NotifyAsync(string dataset, CancellationToken ct) => listing.Log.Committer.NotifyAsync(dataset, ct);

    /// <summary>Has the tables and views that were dropped.</summary>
    internal RecycleBin RecycleBin => new(catalog.In(null), time);

    /// <summary>Removes datasets, and frees their names.</summary>
    internal TableDeletion Deletion => _deletion;

    /// <summary>Writes converted copies of data files.</summary>
    internal FileRewriter Rewriter => field ??= new FileRewriter(store, catalog.Footers) { Owner = listing.Log.Committer.FileOwner };

    /// <summary>The committer of a transaction's statement.</summary>
    internal TableCommitter In(OpenTransaction? transaction)
    {
        if (transaction == catalog.Transaction) return this;
        var datasets = catalog.In(transaction);
        return new TableCommitter(store, datasets.Listing, datasets, time, pseudonyms, logger);
    }

    /// <summary>Changes a dataset.</summary>
    /// <param name="dataset">The dataset, which need not exist yet.</param>
    /// <param name="change">Says what to change, of the latest version; it is asked again where another writer was quicker. Null: nothing is to be done.</param>
    /// <param name="ct">Gives up.</param>
    /// <returns>The latest version; null where there is none and nothing was to be done.</returns>
    /// <exception cref="IncompatibleColumnsException">The new files have columns that do not go with the table's.</exception>
    /// <param name="replacesAll">Whether nothing of what is there stays, so that a plain folder whose files are corrupt or incompatible is
    /// no obstacle.</param>
    internal Task<DeltaSnapshot?> CommitAsync(
        string dataset, Func<DeltaSnapshot?, TableChange?> change, CancellationToken ct, bool replacesAll = false) =>
        CommitAsync(dataset, table => Task.FromResult(change(table)), ct, replacesAll);

    /// <summary>The same. The first attempt starts from what a statement has <paramref name="resolved"/> a moment ago, if given.</summary>
    internal async Task<DeltaSnapshot?> CommitAsync(
        string dataset, Func<DeltaSnapshot?, Task<TableChange?>> change, CancellationToken ct, bool replacesAll = false,
        RelationCatalog? resolved = null)
    {
        ObjectName.CheckSegment(dataset);
        for (var attempt = 1; attempt <= Attempts; attempt++)
        {
            var relations = attempt == 1 && resolved is not null ? resolved : catalog.Relations.ForStatement();
            var state = await relations.FindStateAsync(dataset, ct);
            if (state is NameState.Marked marked && !listing.Log.Committer.MayCreate(state))
            {
                await _deletion.FinishAsync(marked, ct);
                continue;
            }

            var before = state.Table;
            if (before is { HasSchema: false, Files.Count: > 0 })
            {
                await AdoptAsync(dataset, before, ct);
                continue;
            }

            if (before is null) await ViewFiles.EnsureIsNoViewAsync(relations, dataset, ct);
            var mayBeFolder = state is NameState.Unused && (await relations.ProbeAsync(dataset, ct)).HasObjects;
            if (mayBeFolder && await listing.ReadFolderAsync(dataset, null, ct) is { Count: > 0 } files)
            {
                try
                {
                    await AdoptAsync(dataset, null, ct);
                }
                catch (StorageException e) when (replacesAll
                    && e is CorruptParquetException or SchemaMismatchException or DamagedFileException)
                {
                    if (await change(null) is not { } whole) return null;
                    var discarded =
                        whole with { Discarded = [.. whole.Discarded, .. files.Select(file => DeltaFiles.Describe(dataset, file))] };
                    if (await TryAsync(relations, dataset, null, discarded, ct) is CommitResult.Committed(var replaced)) return replaced;
                }

                continue;
            }

            if (await change(before) is not { } wanted) return before;
            if (before is not null) TableRules.EnsureWritable(before, wanted);
            if (before is not null && !replacesAll) TableRules.EnsureHasRequiredColumns(before, wanted);
            if (await TryAsync(relations, dataset, before, wanted, ct) is CommitResult.Committed(var after)) return after;
            await Backoff.JitterAsync(Math.Min(attempt, 20), ct);
        }

        throw new StorageException($"Cannot write to dataset '{dataset}': all {Attempts} attempts had write conflicts. "
            + "Use fewer writers, or try again.")
        { IsTransient = true };
    }

    /// <summary>
    /// Logs the files of a writer that may still be running as removed, unless it has committed them. It can then no longer add them.
    /// </summary>
    /// <returns>The paths of those that can be deleted.</returns>
    internal async Task<IReadOnlyList<string>> DiscardAsync(string dataset, IReadOnlyList<ObjectInfo> files, CancellationToken ct)
    {
        if (Staging is not null) return []; // A vacuum deletes them.
        var unknown = files.Select(file => DeltaFiles.Describe(dataset, file)).ToList();
        if (unknown.Count > 0 && await listing.Log.FindAsync(dataset, ct) is not null)
        {
            await CommitAsync(dataset, table =>
            {
                unknown.RemoveAll(file => table?.Files.ContainsKey(file.Key) == true || table?.Removed.ContainsKey(file.Key) == true);
                return table is null || unknown.Count == 0 ? null : new TableChange("VACUUM") { Discarded = unknown, DataChange = false };
            }, ct);
        }

        return unknown.ConvertAll(file => DeltaPath.ToObject(dataset, file.Path));
    }

    /// <summary>The latest version of a table; null for a plain folder.</summary>
    internal Task<DeltaSnapshot?> FindLogAsync(string dataset, CancellationToken ct) => listing.Log.FindAsync(dataset, ct);

    /// <summary>The latest version of a dataset, which becomes a table if it was a plain folder; null where there is none.</summary>
    /// <exception cref="SchemaMismatchException">The folder's files do not make one table.</exception>
    internal async Task<DeltaSnapshot?> FindAsync(string dataset, CancellationToken ct)
    {
        while (true)
        {
            var table = await listing.Log.FindAsync(dataset, ct);
            if (table?.HasSchema == true) return table;
            if ((await listing.ReadAsync(dataset, null, ct)).Count == 0) return table;
            await AdoptAsync(dataset, table, ct);
        }
    }

    /// <summary>The same for a statement, which has resolved the name and must see the table afterwards.</summary>
    internal async Task<DeltaSnapshot?> FindAsync(RelationCatalog relations, string dataset, CancellationToken ct)
    {
        var relation = await relations.FindAsync(dataset, ct);
        if (relation is not (PlainFolder or { Table.HasSchema: false })) return relation.Table;
        relations.Evict(dataset);
        return await FindAsync(dataset, ct);
    }

    /// <summary>
    /// Makes a dataset readable by other engines: a Delta table without column mapping, whose files have the schema's types.
    /// </summary>
    /// <exception cref="StorageException">Another program created the table.</exception>
    internal Task<DeltaSnapshot?> RepairAsync(string dataset, CancellationToken ct) => CommitAsync(dataset, table => table switch
    {
        null => null,
        { IsOfPipeline: true } => new TableChange("REPAIR") { Repairs = true, KeepsAutoCommit = true },
        _ => throw new StorageException($"Dataset '{dataset}' was created by another program. Only Pipeline's own tables can be repaired."),
    }, ct);

    /// <summary>Deletes a dataset with all that lies in its folder. From the first step on nobody sees any of it; what a killed host leaves, the next call or the next writer removes a minute later.</summary>
    /// <returns>False where there is none.</returns>
    internal Task<bool> DeleteAsync(string dataset, CancellationToken ct) => DeleteAsync(dataset, _ => true, ct);

    /// <summary>The same, if the state of its name passes a test.</summary>
    internal async Task<bool> DeleteAsync(
        string dataset, Func<NameState, bool> isMeant, CancellationToken ct, Action? onHidden = null, string? statement = null)
    {
        ObjectName.CheckSegment(dataset);
        for (var attempt = 1; attempt <= Attempts; attempt++)
        {
            NameState state;
            try
            {
                state = await listing.Log.FindStateAsync(dataset, ct);
            }
            catch (DeltaException) when (attempt < Looks)
            {
                continue; // Others may just be changing its log.
            }
            catch (DeltaException) when (Staging is null)
            {
                // Nobody can read it, so that nobody is disturbed.
                await TableDeletion.DeleteUnusedAsync(store, await CopyPins.Of(store).ListOwnAsync(dataset, null, ct), ct);
                return true;
            }

            if (!isMeant(state)) return false;
            ClosedTable.EnsureIsOpen(state.Table);
            if (Staging is { } staging)
            {
                await staging.DropAsync(dataset, ct);
                return true;
            }

            if (state is NameState.Unused && !(await catalog.Relations.ProbeAsync(dataset, ct)).HasObjects) return false;
            // An earlier attempt may have hidden it, so the statement must not fail while it waits.
            if (state is NameState.Deleting) onHidden?.Invoke();
            if (state is NameState.Marked marked) await _deletion.EnsureIsOverAsync(marked, ct);
            if (state.Table is not null) await catalog.Access.BeforeDeleteAsync(DataUse.Dataset(dataset), ct);
            var marking = listing.Log.Transitions.TryMarkAsync(dataset, state.Last, DeletionScope.Folder, ct, statement);
            if (await marking is not CommitResult.Committed(var mine)) continue;
            onHidden?.Invoke();
            await _deletion.RemoveAsync(mine, ct);
            return true;
        }

        throw new StorageException(
            $"Cannot delete dataset '{dataset}': all {Attempts} attempts had write conflicts.")
        { IsTransient = true };
    }

    /// <summary>The latest version. A plain folder becomes a table of only some of its files, and of what streams have written.</summary>
    /// <returns>Null if it stays a folder, as none of the files count there.</returns>
    internal async Task<DeltaSnapshot?> AdoptOnlyAsync(
        string dataset, IReadOnlyList<ObjectInfo> files, IReadOnlyDictionary<string, Delivery> copies, CancellationToken ct)
    {
        if (await listing.Log.FindAsync(dataset, ct) is { } table) return table;
        await ViewFiles.EnsureIsNoViewAsync(catalog.Relations, dataset, ct);
        var wanted = files.Select(file => file.Path).ToHashSet(StringComparer.Ordinal);
        var chosen = (await listing.ReadFolderAsync(dataset, null, ct))
            .Where(file => wanted.Contains(file.Path) || DatasetFolders.IsOfOldStream(file.Path)).ToList();
        if (chosen.Count == 0) return null;
        var folder = await catalog.DescribeFolderAsync(dataset, chosen, ct);
        var loaded = await catalog.LoadAsync(folder.Files, ct);
        foreach (var file in loaded) await VariantGuard.CheckAsync(store, file, ct);
        var rules = new LoadRules(dataset, null, time.GetUtcNow()) { Copies = copies, TakesSchema = true };
        var inOrder = files.Join(loaded, file => file.Path, file => file.Object.Path, (_, file) => file);
        await AdoptAsync(dataset, null, folder, rules.Admit([.. inOrder], replaced: null), ct);
        return await listing.Log.FindAsync(dataset, ct);
    }

    // Makes a table of a plain folder, with the files that it has, or of one whose log says nothing of columns.
    private async Task AdoptAsync(string dataset, DeltaSnapshot? before, CancellationToken ct)
    {
        var folder = await catalog.FindAsync(dataset, ct);
        if (folder.Version is not null) return;
        var files = await catalog.LoadAsync(folder.Files, ct);
        var rules = new LoadRules(dataset, null, time.GetUtcNow()) { Uploads = await UploadFindings.ReadAllAsync(catalog, files, ct) };
        await AdoptAsync(dataset, before, folder, rules.Adopt(files), ct);
    }

    private async Task AdoptAsync(
        string dataset, DeltaSnapshot? before, DatasetSnapshot folder, List<DeltaTransaction> records, CancellationToken ct)
    {
        if (folder.Version is not null) return; // Somebody was quicker.
        var files = await catalog.LoadAsync(folder.Files, ct);
        foreach (var file in before is null ? files : []) EncodingGuard.Check(file);
        var added = files.Select(f => DeltaFiles.Describe(dataset, f.Object, f.Footer, folder.PartitionColumns.Zip(f.Partition))).ToList();
        // Files that an earlier compaction has replaced go when nobody reads the folder any more.
        var (live, replaced) = (folder.Files.Select(f => f.Object.Path).ToHashSet(StringComparer.Ordinal), new List<DeltaAdd>());
        await foreach (var file in store.ListAsync(DatasetFolders.Container, $"{dataset}/", ct))
        {
            if (DatasetFolders.IsOfOldStream(file.Path) && !live.Contains(file.Path)) replaced.Add(DeltaFiles.Describe(dataset, file));
        }

        var table = folder.Table("t");
        var change = new TableChange("CONVERT")
        {
            Added = added,
            Discarded = replaced,
            Transactions = records,
            Columns = await Rewriter.WithoutUnusedNanosecondsAsync(table.Columns, files, ct),
            PartitionBy = table.PartitionColumns,
            IsWhole = true,
            KeepsAutoCommit = true,
        };
        await TryAsync(catalog.Relations.ForStatement(), dataset, before, change, ct);
    }

    private async Task<CommitResult> TryAsync(
        RelationCatalog relations, string dataset, DeltaSnapshot? before, TableChange change, CancellationToken ct)
    {
        // The settings may have been read before the entry that announces them.
        var mayHaveNewPseudonyms = before?.Transactions.ContainsKey(PseudonymRewriter.AppId)
            ?? await CommitPreconditions.IsReusedAsync(relations, dataset, ct);
        change = await pseudonyms.ReplaceAsync(mayHaveNewPseudonyms ? catalog.Relations : relations, dataset, change, ct);
        var columns = TableRules.ColumnsAfter(dataset, before, change);
        try
        {
            change = await ValidateAndConformAsync(dataset, before, change, columns, ct);
        }
        catch (Exception e) when (e is ObjectNotFoundException or ConditionFailedException or SqlExecutionException { IsTransient: true })
        {
            // An erasure or a deletion removes files right after its commit: that is a write conflict like any other.
            if (await _preconditions.IsOutdatedAsync(dataset, before, ct)) return CommitResult.Conflict;
            throw;
        }

        if (before is null) change = change with { Creator = await CreatorOfAsync(change, ct) };
        change = change with { Lineage = await new LineageRecorder(catalog).AfterAsync(dataset, before, change, ct) };
        var mayClose = change.Lineage?.OnlyRefreshes(TableLineage.Of(before?.Metadata)) == false;
        var review = await catalog.Access.BeginReviewAsync(mayClose ? [dataset] : [], ct);
        if (!await _preconditions.HoldAsync(relations, dataset, before, change, ct)) return CommitResult.Conflict;
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        List<DeltaAction> actions = [.. TableRules.Describe(before, change, columns, now), .. change.FileActions(now)];
        if (change.Repairs && actions.Count == 0) return new CommitResult.Committed(before!);
        if (change.Audit is { } audit)
        {
            change = change with { CheckResults = await audit(Preview(dataset, before, actions)) };
            actions = [.. TableRules.Describe(before, change, columns, now), .. change.FileActions(now)];
        }

        var result = await WriteAsync(relations, dataset, before, change, actions, ct);
        if (result is not CommitResult.Committed(var after)) return result;
        ReadWarnings.Add(await review.EndAsync(ct));
        try
        {
            await listing.Upkeep.CheckpointAsync(after, ct);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The commit stands. The next one tries again.
            _logger.LogWarning(e, "Could not checkpoint version {Version} of dataset '{Dataset}'",
                after.Version.ToString(CultureInfo.InvariantCulture), dataset);
        }

        return result;
    }

    // Writes the commit, and keeps the indexes of views and links, and the uniqueness of names.
    private async Task<CommitResult> WriteAsync(
        RelationCatalog relations, string dataset, DeltaSnapshot? before, TableChange change, List<DeltaAction> actions,
        CancellationToken ct)
    {
        var index = new ViewIndex(store);
        var isView = actions.Exists(action => ViewIndex.IsView(action.MetaData));
        if (isView && !ViewIndex.IsView(before?.Metadata)) await index.AddViewAsync(dataset, ct);
        if (change.Definition is { } definition)
            await new LinkIndex(store).AddAsync(dataset, definition, before is null ? null : TableDefinition.Of(before), ct);
        var start = before is null ? (await relations.ProbeAsync(dataset, ct)).Unused?.Start : null;
        if (change.Key is { } key) await key.EnsureIsNewAsync(store, listing.Log, before?.Layout.FirstEntry ?? start ?? long.MaxValue, ct);
        if (before is not null) return await CommitAsync();
        if (start != 0) await listing.Log.Copies.ClearAsync(dataset, ct);
        return await relations.Names.CreateAsync<CommitResult>(dataset, isView ? CommitAsync : CommitAndMarkAsync, ct);

        Task<CommitResult> CommitAsync() =>
            listing.Log.Committer.TryCommitAsync(dataset, before, change.Operation, actions, ct, change.Id, start);

        async Task<CommitResult> CommitAndMarkAsync()
        {
            var committing = CommitAsync();
            await Task.WhenAll(committing, index.AddTableAsync(dataset, ct));
            return await committing;
        }
    }

    // Whoever happens to give a plain folder its log has not created it.
    private static async Task<string?> CreatorOfAsync(TableChange first, CancellationToken ct) =>
        DeltaOperations.IsConversion(first.Operation) ? null : (await AccessContext.FindUserAsync(ct))?.Name;

    private async Task<TableChange> ValidateAndConformAsync(
        string dataset, DeltaSnapshot? before, TableChange change, IReadOnlyList<DeltaColumn> columns, CancellationToken ct)
    {
        var defaults = await ColumnDefaults.OfAsync(change, columns, ct);
        var conformer = new TableConformer(store, catalog, Rewriter, defaults);
        if (before is null) return await conformer.ApplyAsync(dataset, null, change, columns, ct);
        if (change is { IsWhole: true, AppliesPolicy: false }) await RowRetention.EnsureKeepsColumnAsync(store, before, columns, ct);
        var validator = new TableValidator(store, catalog);
        await validator.CheckColumnsAsync(before, change, columns, ct);
        // Rows that are rejected need no conversion, but the rules apply to rows with their defaults.
        if (defaults.IsEmpty) await validator.CheckRowsAsync(before, change, columns, ct);
        change = await conformer.ApplyAsync(dataset, before, change, columns, ct);
        if (!defaults.IsEmpty) await validator.CheckRowsAsync(before, change, columns, ct);
        return change;
    }

    private DatasetSnapshot Preview(string dataset, DeltaSnapshot? before, List<DeltaAction> actions) => DatasetCatalog.SnapshotOf(
        new DeltaSnapshot(dataset, (before?.Version ?? -1) + 1, time.GetUtcNow(), DeltaState.After(before, actions)));
}
