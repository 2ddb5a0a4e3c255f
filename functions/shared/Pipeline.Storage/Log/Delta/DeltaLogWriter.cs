using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Makes every change below <c>_delta_log</c>. An entry is created only if it is absent, and replaced only to erase its content. An erased
/// entry stays, so that a write which arrives late still finds its number taken.
/// </summary>
internal sealed class DeltaLogWriter(IObjectStore store)
{
    private const string Container = DatasetFolders.Container;

    private static readonly string s_noDigest = new('0', IdempotencyKey.DigestLength);

    /// <summary>Creates an entry; null if another writer has done that.</summary>
    public async Task<ObjectInfo?> TryAppendAsync(string dataset, long entry, byte[] lines, CancellationToken ct)
    {
        var path = DeltaPath.Commit(dataset, entry);
        if (await store.TryWriteAsync(Container, path, lines, WriteCondition.IfAbsent, ct) is { } written) return written;

        // A request that was repeated after its response was lost meets what it has written itself.
        var found = await store.FindAsync(Container, path, ct);
        return found?.Length == lines.Length && (await store.TryReadAllAsync(Container, path, ct)).AsSpan().SequenceEqual(lines)
            ? found : null;
    }

    /// <summary>Stores a file of a log that a user uploads.</summary>
    /// <exception cref="ConditionFailedException">It exists, and is not the hint.</exception>
    public Task<ObjectInfo> UploadAsync(string dataset, string path, Stream content, CancellationToken ct) => store.WriteAsync(
        Container, path, content, path == DeltaPath.LastCheckpoint(dataset) ? WriteCondition.None : WriteCondition.IfAbsent, ct);

    /// <summary>Stores a commit of a <see cref="CopiedHistory"/>, unless an earlier attempt has.</summary>
    public Task AddToHistoryAsync(string dataset, string history, long version, IEnumerable<DeltaAction> actions, CancellationToken ct) =>
        store.TryWriteAsync(
            Container, DeltaPath.InHistory(DeltaPath.Commit(dataset, version), history), DeltaAction.Write(actions),
            WriteCondition.IfAbsent, ct);

    /// <summary>Stores a checkpoint of a snapshot, with some of its tombstones.</summary>
    public async Task WriteCheckpointAsync(string path, DeltaSnapshot table, IEnumerable<DeltaRemove> removed, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var local = folder.File("checkpoint.parquet");
        await DeltaCheckpoint.WriteAsync(table, removed, local, folder, ct);
        await using var content = PortableFile.OpenRead(local);
        // A deletion's checkpoint that arrives late must not replace a newer file.
        if (table.State is NameState.Marked) await store.TryWriteAsync(Container, path, content, WriteCondition.IfAbsent, ct);
        else await store.WriteAsync(Container, path, content, WriteCondition.None, ct);
    }

    /// <summary>Takes some tombstones out of a checkpoint. Returns false if the checkpoint has changed since it was listed.</summary>
    public async Task<bool> TryFilterCheckpointAsync(ObjectInfo checkpoint, Predicate<DeltaRemove> isUnwanted, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        try
        {
            if (await DeltaCheckpoint.CopyWithoutAsync(store, checkpoint.Path, isUnwanted, folder, ct) is not { } local) return true;
            await using var content = PortableFile.OpenRead(local);
            return await store.TryWriteAsync(Container, checkpoint.Path, content, WriteCondition.IfMatch(checkpoint.ETag), ct) is not null;
        }
        catch (ObjectNotFoundException)
        {
            return false;
        }
        catch (Exception e)
            when (e is CorruptParquetException or JsonException or SqlException or SqlExecutionException { IsTransient: false })
        {
            return true; // A checkpoint that is corrupt, or in JSON, must not stop the deletion of another table.
        }
    }

    /// <summary>Takes some tombstones out of a commit, if that is a deletion's last mark. Returns false if the mark has changed.</summary>
    public async Task<bool> TryFilterLastMarkAsync(
        string dataset, ObjectInfo commit, Predicate<DeltaRemove> isUnwanted, CancellationToken ct)
    {
        List<DeltaAction> actions;
        try
        {
            actions = await store.ReadActionsAsync(dataset, commit.Path, ct) ?? [];
        }
        catch (DeltaException)
        {
            return true; // Pipeline has not written a corrupt commit.
        }

        return !actions.Exists(action => DeletionMark.Of(action.MetaData) is { IsLast: true })
            || actions.RemoveAll(action => action.Remove is { } tombstone && isUnwanted(tombstone)) == 0
            || await store.TryWriteAsync(Container, commit.Path, DeltaAction.Write(actions), WriteCondition.IfMatch(commit.ETag), ct)
                is not null;
    }

    /// <summary>Names the checkpoint of a snapshot, which has so many tombstones, as the last one.</summary>
    public Task WriteHintAsync(DeltaSnapshot table, int removed, CancellationToken ct)
    {
        var size = 2 + table.Transactions.Count + table.Files.Count + removed;
        var hint = JsonSerializer.SerializeToUtf8Bytes(new { version = table.Entry, size });
        return store.TryWriteAsync(Container, DeltaPath.LastCheckpoint(table.Dataset), hint, WriteCondition.None, ct);
    }

    /// <summary>Sets the <see cref="LogFolder.Start"/> of a log.</summary>
    public Task MarkStartAsync(string dataset, long entry, CancellationToken ct) =>
        store.TryWriteAsync(Container, DeltaPath.StartMarker(dataset, entry), [], WriteCondition.IfAbsent, ct);

    /// <summary>Takes all out of a commit but when it was made and by what: a checkpoint must have the rest.</summary>
    public async Task EraseAsync(string dataset, ObjectInfo commit, CancellationToken ct)
    {
        if (await store.ReadActionsAsync(dataset, commit.Path, ct) is not { } actions || actions.Exists(action => action.IsErased)) return;
        var known = actions.Find(action => action.CommitInfo is not null)?.CommitInfo;
        var info = new DeltaCommitInfo
        {
            Timestamp = DeltaLog.TimeOf(actions)?.ToUnixTimeMilliseconds(),
            Operation = known?.Operation,
            EngineInfo = known?.EngineInfo,
            TxnId = known?.TxnId,
        };
        // If the condition fails, somebody else has just erased it.
        await store.TryWriteAsync(Container, commit.Path, Erased(info), WriteCondition.IfMatch(commit.ETag), ct);
    }

    /// <summary>Leaves only its digest in an entry of a deleted table. Returns false if it has changed since it was listed.</summary>
    public async Task<bool> TryEmptyAsync(ObjectInfo entry, CancellationToken ct)
    {
        var placeholder = Placeholder(await DigestOfAsync(entry.Path, ct) ?? s_noDigest);
        return await store.TryWriteAsync(Container, entry.Path, placeholder, WriteCondition.IfMatch(entry.ETag), ct) is not null;
    }

    /// <summary>The <see cref="IdempotencyKey.DigestOf">digest</see> of an entry; null if it is gone, corrupt or has no id.</summary>
    public async Task<string?> DigestOfAsync(string path, CancellationToken ct)
    {
        if (await store.TryReadAllAsync(Container, path, ct) is not { } lines) return null;
        try
        {
            // Pipeline's entries begin with their commitInfo.
            var first = lines.AsSpan(0, Array.IndexOf(lines, (byte)'\n') is >= 0 and var end ? end : lines.Length);
            return DeltaAction.Parse(first).CommitInfo?.TxnId is { } id ? IdempotencyKey.DigestOf(id) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Deletes a file of a log. The caller has made sure that no writer depends on its being there.</summary>
    public Task DeleteAsync(string path, CancellationToken ct) => store.DeleteAsync(Container, path, ct);

    private static byte[] Placeholder(string digest) => Erased(new DeltaCommitInfo { EngineInfo = "Pipeline", TxnId = digest });

    private static byte[] Erased(DeltaCommitInfo info) =>
        DeltaAction.Write([new() { CommitInfo = info }, new() { Protocol = DeltaProtocol.Requiring(DeltaProtocol.Erased) }]);
}
