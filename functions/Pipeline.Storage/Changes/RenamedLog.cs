using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Storage;

/// <summary>Writes the log of a table under its new name: the retained versions with the paths of their copies, and one more.</summary>
/// <remarks>
/// A log appears at once although it has many objects. Its first and its last commit start as those of a deletion, which take the name
/// and hide all between them. Replacing the last one publishes the table. What a failed rename leaves is removed like any deletion.
/// </remarks>
/// <param name="store">The store.</param>
/// <param name="log">Reads logs.</param>
/// <param name="table">The table under its old name.</param>
/// <param name="name">Its new name.</param>
/// <param name="mark">Identifies the rename in the new log.</param>
internal sealed class RenamedLog(IObjectStore store, DeltaLog log, DeltaSnapshot table, string name, DeltaTransaction mark)
{
    private const string Container = DatasetFolders.Container;

    // After so many commits, the last one is written again, or the rename would be taken for dead.
    private const int CommitsPerRenewal = 256;

    /// <summary>The name of the last commit in the table's history.</summary>
    public string Operation { get; init; } = "CLONE";

    /// <summary>The metadata of the transaction's reservation that holds the name; null if the rename claims it.</summary>
    public DeltaMetadata? Reservation { get; init; }

    private long Last => table.Version + 1;

    /// <summary>The path that the new log has for a file. Such a name counts only once a log has it.</summary>
    public string PathOf(string path)
    {
        var source = DeltaPath.ToObject(table.Dataset, path);
        var hash = Convert.ToHexStringLower(Hash(source))[..12];
        return DeltaPath.FromObject(name, DatasetUploads.RewrittenName(name + source[table.Dataset.Length..], hash));
    }

    /// <summary>Takes the name; false if another table has it.</summary>
    public async Task<bool> TryClaimAsync(CancellationToken ct)
    {
        await TryWriteAsync(0, Hiding(), WriteCondition.IfAbsent, ct);
        log.Forget(name);
        return (await log.FindLastAsync(name, ct))?.Transactions.ContainsKey(mark.AppId) == true;
    }

    /// <summary>Writes the log under the name that it has claimed, and returns the new table.</summary>
    /// <exception cref="StorageException">Another attempt or another writer has interfered.</exception>
    public async Task<DeltaSnapshot> WriteAsync(CancellationToken ct)
    {
        if (await WriteHiddenAsync(ct) is { } hiding) await ReplaceAsync(hiding, await PublishingAsync(ct), ct);
        log.Forget(name);
        return await log.FindAsync(name, ct) is { } copy && copy.Transactions.ContainsKey(mark.AppId) ? copy : throw Interrupted();
    }

    /// <summary>Writes the history, and returns the last commit, which still hides it; null if that has been replaced.</summary>
    public async Task<ObjectInfo?> WriteHiddenAsync(CancellationToken ct)
    {
        await TryWriteAsync(Last, Hiding(), WriteCondition.IfAbsent, ct);
        return await FindHidingAsync(Last, ct) is { } hiding ? await WriteHistoryAsync(hiding, ct) : null;
    }

    /// <summary>The table's metadata under its new name.</summary>
    public DeltaMetadata NewMetadata()
    {
        var metadata = Moved(table.Metadata);
        var settings = new Dictionary<string, string?>(metadata.Configuration);
        settings.Remove(TableRules.AutoCommit);
        // A view's state refers to its files by their old paths, so its next refresh is full.
        if (ViewState.Of(table) is { } view) settings[ViewState.Setting] = (view with { Version = -1 }).ToJson();
        return metadata with { Configuration = settings };
    }

    // Oldest last: an instance that has cached the claim as the latest version looks for version 1, and must find the claim replaced.
    private async Task<ObjectInfo> WriteHistoryAsync(ObjectInfo hiding, CancellationToken ct)
    {
        // The files of deletion vectors are not copied.
        var first = table.Removed.Values.Any(file => file.DeletionVector is not null) ? table.Version
            : await log.FirstVersionAsync(table.Dataset, ct);
        if (await FindHidingAsync(0, ct) is { } claim)
            await ReplaceAsync(claim, first == 0 ? await CommitAsync(0, ct) : ErasedCommits.ActionsOf(new DeltaCommitInfo()), ct);
        if (first > 0) await WriteCheckpointAsync(await log.ReadAsync(table, new DatasetVersion(table.Dataset, first), ct), ct);
        if (table.Version > first && await DeltaLogListing.HintAsync(store, table.Dataset, ct) is not null)
            await WriteCheckpointAsync(table, ct);
        for (var newest = table.Version; newest >= Math.Max(1, first); newest -= CommitsPerRenewal)
        {
            var count = (int)Math.Min(CommitsPerRenewal, newest - Math.Max(1, first) + 1);
            var versions = Enumerable.Range(0, count).Select(back => newest - back).ToList();
            await Concurrent.ForEachAsync(versions, async version =>
            {
                // The first version that a cleaned log has may be a checkpoint alone.
                if (version == first && await log.ReadCommitAsync(table.Dataset, version, ct) is null) return;
                await TryWriteAsync(version, await CommitAsync(version, ct), WriteCondition.IfAbsent, ct);
            }, ct);
            if (count == CommitsPerRenewal) hiding = await ReplaceAsync(hiding, Hiding(), ct);
        }

        return hiding;
    }

    private async Task WriteCheckpointAsync(DeltaSnapshot version, CancellationToken ct)
    {
        var state = new DeltaState();
        IEnumerable<DeltaAction> actions =
        [
            new() { Protocol = version.Protocol, MetaData = version.Metadata },
            .. version.Transactions.Values.Select(txn => new DeltaAction { Txn = txn }),
            .. version.Removed.Values.Select(file => new DeltaAction { Remove = file }),
            .. version.Files.Values.Select(file => new DeltaAction { Add = file }),
        ];
        foreach (var action in actions) state.Apply(Moved(action));
        var moved = new DeltaSnapshot(name, version.Version, version.CommittedAt, state);
        await DeltaCheckpoint.StoreAsync(store, moved, [.. moved.Removed.Values], ct);
        if (version.Version == table.Version) await DeltaCheckpoint.WriteHintAsync(store, moved, moved.Removed.Count, ct);
    }

    private async Task<IReadOnlyList<DeltaAction>> CommitAsync(long version, CancellationToken ct) =>
        (await log.ReadCommitAsync(table.Dataset, version, ct) ?? throw Interrupted()).ConvertAll(Moved)
            .FindAll(action => action != new DeltaAction());

    private DeltaAction Moved(DeltaAction action) => action with
    {
        MetaData = action.MetaData is { } metadata ? Moved(metadata) : null,
        Add = action.Add is { } add ? add with { Path = PathOf(add.Path) } : null,
        Remove = action.Remove is { } remove ? remove with { Path = PathOf(remove.Path) } : null,
    };

    // Whoever has recorded a version of the old name must not take this table for it, so it has another id.
    private DeltaMetadata Moved(DeltaMetadata metadata) => metadata with
    {
        Id = new Guid(Hash($"{name}/{TableLineage.IdOf(table.Metadata)}").AsSpan(0, 16)).ToString(),
        Configuration = new Dictionary<string, string?>(metadata.Configuration)
        {
            [TableLineage.Setting] = TableLineage.AfterRename(table, metadata).ToJson(),
        },
    };

    private async Task<IReadOnlyList<DeltaAction>> PublishingAsync(CancellationToken ct)
    {
        var info = log.InfoOf(table, Operation) with { UserName = (await AccessContext.FindUserAsync(ct))?.Name };
        return [new() { CommitInfo = info }, new() { MetaData = NewMetadata() }, new() { Txn = mark }];
    }

    private IReadOnlyList<DeltaAction> Hiding() => Reservation is null
        ? [new() { CommitInfo = log.InfoOf(null, "DELETE") }, .. TableDeletion.Actions(DeletionScope.Folder), new() { Txn = mark }]
        : [new() { CommitInfo = log.InfoOf(table, "PREPARE") }, new() { Protocol = table.Protocol }, new() { MetaData = Reservation }];

    private async Task<ObjectInfo?> FindHidingAsync(long version, CancellationToken ct) =>
        await store.FindAsync(Container, DeltaPath.Commit(name, version), ct) is { } found
        && await log.ReadCommitAsync(name, version, ct) is { } actions
        && actions.Exists(action => Reservation is null ? action.Txn?.AppId == mark.AppId : action.MetaData?.Id == Reservation.Id)
        && actions.Exists(action => action.MetaData?.Configuration.ContainsKey(TableRules.Deleted) == true)
            ? found : null;

    private async Task<ObjectInfo> ReplaceAsync(ObjectInfo commit, IReadOnlyList<DeltaAction> actions, CancellationToken ct) =>
        await TryWriteAsync(DeltaPath.Parse(commit.Path)!.Version, actions, WriteCondition.IfMatch(commit.ETag), ct) ?? throw Interrupted();

    private async Task<ObjectInfo?> TryWriteAsync(
        long version, IReadOnlyList<DeltaAction> actions, WriteCondition condition, CancellationToken ct)
    {
        try
        {
            using var lines = new MemoryStream(DeltaAction.Write(actions));
            return await store.WriteAsync(Container, DeltaPath.Commit(name, version), lines, condition, ct);
        }
        catch (ConditionFailedException)
        {
            return null;
        }
    }

    private byte[] Hash(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(mark.AppId + text));

    private StorageException Interrupted() =>
        new($"Another writer has interrupted the rename of dataset '{table.Dataset}' to '{name}'. Try again.") { MayHeal = true };
}
