using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What a DROP has put into the <see cref="RecycleBin"/>.</summary>
/// <param name="Dataset">Its name there.</param>
/// <param name="Version">The version of a table; null for a view.</param>
internal sealed record RetainedCopy(string Dataset, long? Version);

/// <summary>A table or a view in the <see cref="RecycleBin"/>.</summary>
/// <param name="Dataset">Its name there.</param>
/// <param name="At">When it was dropped.</param>
/// <param name="IsView">Whether it is a plain view.</param>
/// <param name="Owner">Its owner then; null for none.</param>
/// <param name="DroppedBy">The user who dropped it; null for the app.</param>
internal sealed record DroppedEntry(string Dataset, DateTimeOffset At, bool IsView, string? Owner, string? DroppedBy)
{
    /// <summary>Who had grants on it; null if it was open, or dropped before version 1.5.</summary>
    public IReadOnlyList<string>? Grantees { get; init; }
}

/// <summary>
/// Retains dropped tables and views for UNDROP. Each is a dataset that no list shows, such as <c>pg_dropped_0123456789ab.orders</c>. So
/// erasures, policies, new pseudonym keys and backups reach it as they reach any other. Each method may run twice.
/// </summary>
internal sealed class RecycleBin(DatasetCatalog datasets, TimeProvider time)
{
    private const string NameIsTooLong = "UNDROP cannot bring back what has a name of more than 231 bytes.";
    private const string Container = DatasetFolders.Container;

    private readonly IObjectStore _store = datasets.Store;

    // No user has rights on the bin.
    private readonly DatasetCatalog _asApp = datasets.OfApp();

    public TimeSpan Retention => datasets.Listing.Upkeep.Retention;

    private TableDeletion Deletion => new(_asApp.Store, _asApp.Listing, time);

    /// <summary>What UNDROP would not bring back of a table, as a sentence; null for nothing.</summary>
    public async Task<string?> FindLossAsync(DeltaSnapshot table, CancellationToken ct)
    {
        if (!HasRoomFor(table.Dataset)) return NameIsTooLong;
        if (!TableCopy.IsPossible(table)) return $"UNDROP cannot bring back '{table.Dataset}', because another program has written it.";
        return await TableCopy.FindForeignFileAsync(_store, table, ct) is not null
            ? $"UNDROP cannot bring back those files in the folder of '{table.Dataset}' that are not part of the table." : null;
    }

    /// <summary>Retains what is about to be dropped. Temporary tables and the parts of streams are left out.</summary>
    /// <param name="relation">The table or the view, as it was just read.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <param name="isReplaced">Whether another table takes over its log, which keeps the versions of those before it.</param>
    /// <param name="statement">The DROP, which gets a copy of its own, so that it can discard that; null for a COMMIT.</param>
    /// <returns>The copy, if it has made one, and what the user must be told.</returns>
    public async Task<(RetainedCopy? Copy, IReadOnlyList<string> Warnings)> RetainAsync(
        Relation relation, CancellationToken ct, bool isReplaced = false, string? statement = null)
    {
        var name = relation.Name;
        if (SchemaNames.IsTemporary(name) || Retention <= TimeSpan.Zero) return (null, []);
        if (relation is MissingRelation or { View.Stream: not null }) return (null, []);
        if (!HasRoomFor(name)) return (null, [NameIsTooLong]);
        if (relation is StoredDefinition { View: var view })
        {
            var ofView = await AddEntryAsync(name, JsonSerializer.Serialize(view) + statement, view.Creator?.Name, true, ct);
            await CopyAsync(relation, ofView, "DROP", ct);
            return (new RetainedCopy(ofView, Version: null), []);
        }

        if (relation.Table is not { } table) return (null, [$"UNDROP cannot bring back '{name}', because it has no readable log."]);
        string[] warnings = await FindLossAsync(table, ct) is { } loss ? [loss] : [];
        if (!TableCopy.IsPossible(table)) return (null, warnings);
        var version = $"{table.Metadata.Id}/{table.Version}{statement}";
        var copy = await AddEntryAsync(name, version, TableRules.CreatorOf(table), false, ct);
        try
        {
            var (own, first) = isReplaced ? await TableReplacement.OwnVersionsAsync(datasets.Log, table, ct) : (table, 0);
            await CopyAsync(Relation.Of(own), copy, "DROP", ct, first, defers: !isReplaced);
            return (new RetainedCopy(copy, table.Version), warnings);
        }
        catch (ObjectNotFoundException)
        {
            // Another attempt may have made the copy, and dropped the table.
            var isCopied = await datasets.Log.FindAsync(copy, ct) is not null;
            return (null, isCopied ? warnings : [$"UNDROP cannot bring back '{name}', because some of its files are missing."]);
        }
    }

    /// <summary>Deletes the copy of what was not dropped after all.</summary>
    public Task DiscardAsync(RetainedCopy copy, CancellationToken ct) => DeleteAsync(copy.Dataset, ct);

    /// <summary>The table or the view that was last dropped under a name, in any case; null if none is retained.</summary>
    public async Task<DroppedEntry?> FindAsync(string name, bool isView, CancellationToken ct)
    {
        var entries = await Concurrent.SelectAsync(await ListAsync(name, ct), dataset => ReadEntryAsync(dataset, ct), ct);
        foreach (var entry in entries.OfType<DroppedEntry>().Where(one => one.IsView == isView).OrderByDescending(one => one.At))
        {
            if (!IsExpired(entry) && await datasets.Relations.FindAsync(entry.Dataset, ct) is { Table: not null } or StoredDefinition)
                return entry;
        }

        return null;
    }

    /// <summary>Gives a dropped table or view a name again.</summary>
    /// <exception cref="StorageException">The name is taken, or the entry is gone.</exception>
    public async Task RestoreAsync(string dropped, string name, IdempotencyKey? key, CancellationToken ct)
    {
        var relation = await datasets.Relations.FindAsync(dropped, ct);
        if (await ReadEntryAsync(dropped, ct) is { Grantees: { } grantees } && await datasets.Log.FindAsync(name, ct) is null)
            ReadWarnings.Add(await datasets.Access.BeforeUndropAsync(name, grantees, ct));
        if (relation is { Table: not null } or StoredDefinition) await CopyAsync(relation, name, "UNDROP", ct, key: key);
        else if (await datasets.Relations.FindAsync(name, ct) is var now and not StoredDefinition && !TableCopy.IsOf(now.Table, dropped))
            throw new DatasetNotFoundException($"'{name}' has just been purged.");
        CommitTracker.MarkCommitted();
        await DeleteAsync(dropped, ct);
    }

    /// <summary>Deletes all that was dropped under a name. Returns false if there is nothing.</summary>
    public async Task<bool> PurgeAsync(string name, CancellationToken ct)
    {
        var dropped = await ListAsync(name, ct);
        await Concurrent.ForEachAsync(dropped, dataset => DeleteAsync(dataset, ct), ct);
        return dropped.Count > 0;
    }

    /// <summary>Deletes what is past the retention, as far as its policy lets this app do that.</summary>
    public async Task ExpireAsync(CancellationToken ct, NameCursor? cursor = null) =>
        await (cursor ?? new()).ForEachAsync(await ListAsync(null, ct), async dataset =>
        {
            try
            {
                var entry = await ReadEntryAsync(dataset, ct);
                if (entry is null ? await _store.HasObjectsAsync(Container, $"{dataset}/", ct) : IsExpired(entry))
                    await DeleteAsync(dataset, ct);
            }
            catch (DataPolicyException)
            {
                // An app in one of its regions does it.
            }
        }, ct);

    private static bool HasRoomFor(string name) => ObjectName.IsSegment(DroppedNames.Of(name, ""));

    private static string EntryOf(string dataset) => $"{dataset}/_dropped.json";

    // What is written to the bin, or from there, inherits the policy of its source.
    private static DataFlow FlowOf(string source, string target) =>
        DataFlow.Of(new DataUse(DataFlow.Current?.By ?? "query", [DataUse.Dataset(source)], [DataUse.Dataset(target)]));

    private bool IsExpired(DroppedEntry entry) => time.GetUtcNow() - entry.At > Retention;

    private async Task<List<string>> ListAsync(string? name, CancellationToken ct) =>
        (await _store.ListFoldersAsync(Container, DroppedNames.Prefix, ct))
        .FindAll(dataset => DroppedNames.Contains(dataset) && (name is null || SqlNames.Same(SchemaNames.WithoutPrefix(dataset), name)));

    private async Task<DroppedEntry?> ReadEntryAsync(string dataset, CancellationToken ct) =>
        await _store.FindJsonAsync<DroppedEntry>(Container, EntryOf(dataset), JsonSerializerOptions.Web, ct) is var (entry, _)
            ? entry with { Dataset = dataset } : null;

    // The entry comes first, so that a copy which is interrupted expires too.
    private async Task<string> AddEntryAsync(string name, string version, string? creator, bool isView, CancellationToken ct)
    {
        var dataset = DroppedNames.Of(name, version);
        var owner = await datasets.Access.OwnerOfAsync(DataUse.Dataset(name), creator, ct);
        var entry = new DroppedEntry(dataset, time.GetUtcNow(), isView, owner, (await AccessContext.FindUserAsync(ct))?.Name)
        {
            Grantees = await datasets.Access.GranteesOfAsync(name, ct),
        };
        await new AppStore(_store, FlowOf(name, dataset)).WriteJsonAsync(Container, EntryOf(dataset), entry, JsonSerializerOptions.Web, ct);
        return dataset;
    }

    private async Task CopyAsync(
        Relation source, string target, string operation, CancellationToken ct, long firstVersion = 0, IdempotencyKey? key = null,
        bool defers = false)
    {
        // The marks of earlier copies stay in a log, so each has its own.
        var run = DroppedNames.Contains(target) ? $"to/{target}" : source.Name;
        var copying = datasets.OfApp(FlowOf(source.Name, target));
        var state = await copying.Log.FindStateAsync(target, ct);
        if (state.Table is { } existing)
        {
            if (TableCopy.IsOf(existing, run)) return;
            throw TableRename.Taken(target);
        }

        if (state is NameState.Marked marked) await Deletion.FinishAsync(marked, ct);
        if (source.Table is { } table)
        {
            await new TableCopy(copying, table, target, run)
            {
                Operation = operation,
                FirstVersion = firstVersion,
                Deferred = defers ? table : null,
                Key = key,
            }.CopyAsync(ct);
        }
        else if (!await ViewFiles.TryWriteAsync(copying.Store, target, source.View!, replaces: false, ct))
        {
            throw TableRename.Taken(target);
        }
    }

    private async Task DeleteAsync(string dataset, CancellationToken ct)
    {
        CommitResult result;
        do result = await Deletion.TryDeleteAsync(dataset, (await _asApp.Log.FindStateAsync(dataset, ct)).Last, DeletionScope.Folder, ct);
        while (result is CommitResult.Conflicted);
        // No log has the files of a copy that was interrupted.
        var rest = await _store.ListAsync(Container, $"{dataset}/", ct).Where(one => DatasetFolders.IsTableFile(one.Path)).ToListAsync(ct);
        await Concurrent.ForEachAsync(rest, file => DeltaFiles.DeleteAsync(_store, dataset, file.Path, ct), ct);
    }
}
