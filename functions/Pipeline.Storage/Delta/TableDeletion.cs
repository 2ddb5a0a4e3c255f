using System.Text;

namespace Pipeline.Storage;

/// <summary>
/// Removes a dataset with all that lies in its folder. A commit that says so hides it from the first step on, and holds others off; whoever made that commit
/// removes the rest, and says again and again that it is still there. Once it has been silent for a while, the next one takes over.
/// </summary>
internal sealed class TableDeletion(IObjectStore store, DatasetListing listing, TimeProvider time)
{
    private const int ParallelDeletes = 16;
    private const int DeletesAtOnce = 160;

    // A cached version counts as the latest while its commit exists and the next one does not, so the log must have no gap. Its newest
    // files are therefore deleted one by one, oldest first. Doing that for all of a long log would take minutes.
    private const int OrderedDeletes = 500;

    private static readonly TimeSpan SignOfLife = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestSilence = TimeSpan.FromMinutes(1);

    /// <inheritdoc cref="TableCommitter.SettlesFor"/>
    public static TimeSpan DefaultSettlesFor { get; } = TimeSpan.FromSeconds(1);

    /// <summary>The actions of a commit that hides a dataset, with any further table properties.</summary>
    public static IReadOnlyList<DeltaAction> Actions(DeletionScope scope, params ReadOnlySpan<(string Name, string Value)> properties)
    {
        var settings = SettingsOf(scope);
        foreach (var (name, value) in properties) settings[name] = value;
        var metadata = new DeltaMetadata { Id = Guid.NewGuid().ToString(), SchemaString = DeltaSchema.Write([]), Configuration = settings };
        return [new() { Protocol = new DeltaProtocol() }, new() { MetaData = metadata }];
    }

    /// <summary>The table properties of such a commit.</summary>
    public static Dictionary<string, string?> SettingsOf(DeletionScope scope) =>
        new() { [TableRules.Deleted] = scope == DeletionScope.Folder ? "true" : scope.ToString() };

    /// <summary>Makes sure that whoever deletes a dataset, or has reserved its name, is dead.</summary>
    /// <exception cref="StorageException">It may still be at it.</exception>
    public async Task EnsureIsOverAsync(DeltaSnapshot marked, CancellationToken ct)
    {
        if (NameReservations.HolderOf(marked) is not null)
            await listing.Log.Reservations.RevokeAsync(marked, isRecent: !IsSilent(marked), ct);
        else if (!IsSilent(marked))
            throw new StorageException($"Dataset '{marked.Dataset}' is being deleted. Retry when that finishes; "
                + "an interrupted deletion times out in a minute.")
            { MayHeal = true };
    }

    /// <summary>Takes over a deletion or a reservation whose writer is dead, and completes the removal, unless another does.</summary>
    /// <inheritdoc cref="EnsureIsOverAsync" path="/exception"/>
    public async Task FinishAsync(DeltaSnapshot marked, TimeSpan settlesFor, CancellationToken ct)
    {
        TransactionScope.Leave();
        await EnsureIsOverAsync(marked, ct);
        // The holder of a reservation may have published it and ended.
        if ((await listing.Log.FindHeadAsync(marked.Dataset, ct))?.Metadata.Id != marked.Metadata.Id) return;
        if (await MarkAsync(marked.Dataset, marked, ScopeOf(marked), ct) is { } mine) await RemoveAsync(mine, settlesFor, ct);
    }

    /// <summary>Says that a dataset is being deleted: from now on nobody sees it.</summary>
    /// <returns>The commit that says so; null where another writer was quicker.</returns>
    public async Task<DeltaSnapshot?> MarkAsync(string dataset, DeltaSnapshot? before, DeletionScope scope, CancellationToken ct)
    {
        var marked = await listing.Log.TryCommitAsync(dataset, before, "DELETE", Actions(scope), ct);
        if (marked is null || before is not { IsDeleted: true } || await IsInLogAsync(before, ct)) return marked;

        // Another writer has finished that deletion, which freed the version. This commit would delete the next dataset of the name.
        await store.DeleteAsync(DatasetFolders.Container, DeltaPath.Commit(dataset, marked.Version), ct);
        listing.Log.Forget(dataset);
        return null;
    }

    /// <summary>Removes what a dataset has. What others have just written for the dataset that comes next stays.</summary>
    /// <param name="marked">The commit that says so, made by the caller.</param>
    /// <param name="settlesFor">How long a writer may take from its look at the log to its commit.</param>
    /// <param name="ct">Gives up; the next one does the rest.</param>
    public async Task RemoveAsync(DeltaSnapshot marked, TimeSpan settlesFor, CancellationToken ct)
    {
        var scope = ScopeOf(marked);
        if (scope == DeletionScope.Folder) await new ViewIndex(store).RemoveAsync(marked.Dataset, ct);
        await listing.Upkeep.RemoveOrphansAsync(marked, ct);
        var known = marked.Files.Keys.Concat(marked.Removed.Keys).Select(k => DeltaPath.ToObject(marked.Dataset, k.Path)).ToHashSet(StringComparer.Ordinal);
        var all = await store.ListAsync(DatasetFolders.Container, $"{marked.Dataset}/", ct).Select(f => f.Path).ToListAsync(ct);
        var fresh = all.Where(p => DatasetFolders.IsTableFile(p) && !known.Contains(p)).ToList();
        var gone = all.Except(fresh).Except(fresh.Select(p => FileOrigin.ListOf(marked.Dataset, p))).Where(p => DeltaPath.Parse(p) is null);
        if (scope == DeletionScope.Table) gone = gone.Except([ViewFiles.PathOf(marked.Dataset)]);
        if (scope == DeletionScope.Log) gone = gone.Intersect(known.Concat(known.Select(path => FileOrigin.ListOf(marked.Dataset, path))));
        if (await RemoveAsync(marked, gone, ct) is not { } last) return;

        // Who has read the version before must find the next one taken: the log goes when nobody can be about to write it, and the commit that hides all goes last.
        await Task.Delay(settlesFor, ct);
        var hides = DeltaPath.Commit(last.Dataset, last.Version);
        var log = await store.ListAsync(DatasetFolders.Container, $"{last.Dataset}/{DeltaPath.Log}/", ct).Select(f => f.Path).Where(p => p != hides).ToListAsync(ct);
        log.Sort(StringComparer.Ordinal);
        if (await RemoveAsync(last, log.SkipLast(OrderedDeletes), ct) is not { } shortened) return;
        if (await RemoveAsync(shortened, log.TakeLast(OrderedDeletes), ct, parallelism: 1) is not { } end) return;
        if (await HoldAsync(end, ct) is not { } held) return;
        await store.DeleteAsync(DatasetFolders.Container, DeltaPath.Commit(held.Dataset, held.Version), ct);
        listing.Log.Purge(held.Dataset);
    }

    private static DeletionScope ScopeOf(DeltaSnapshot marked) =>
        Enum.TryParse<DeletionScope>(marked.Metadata.Configuration[TableRules.Deleted], out var scope) ? scope : DeletionScope.Folder;

    // Says again that the deletion goes on, where that is due. Null where another one has taken over: it may even be done, and the dataset made again.
    private async Task<DeltaSnapshot?> HoldAsync(DeltaSnapshot marked, CancellationToken ct)
    {
        if (time.GetUtcNow() - marked.CommittedAt < SignOfLife) return marked;
        if ((await listing.Log.FindLastAsync(marked.Dataset, ct))?.Metadata.Id != marked.Metadata.Id) return null;
        if (await MarkAsync(marked.Dataset, marked, ScopeOf(marked), ct) is not { } again) return null;
        await store.DeleteAsync(DatasetFolders.Container, DeltaPath.Commit(marked.Dataset, marked.Version), ct);
        return again;
    }

    // The latest commit that says so; null where another one has taken over.
    private async Task<DeltaSnapshot?> RemoveAsync(
        DeltaSnapshot marked, IEnumerable<string> paths, CancellationToken ct, int parallelism = ParallelDeletes)
    {
        foreach (var some in paths.Chunk(DeletesAtOnce))
        {
            if (await HoldAsync(marked, ct) is not { } held) return null;
            marked = held;
            var options = new ParallelOptions { MaxDegreeOfParallelism = parallelism, CancellationToken = ct };
            await Parallel.ForEachAsync(some, options, async (path, token) =>
            {
                if (IsSilent(held)) throw new StorageException($"Timed out deleting dataset '{marked.Dataset}'. Delete it again to remove the rest.") { MayHeal = true };
                await store.DeleteAsync(DatasetFolders.Container, path, token);
            });
        }

        return marked;
    }

    // Each commit of a deletion has a table id of its own.
    private async Task<bool> IsInLogAsync(DeltaSnapshot marked, CancellationToken ct) =>
        await store.TryReadAllAsync(DatasetFolders.Container, DeltaPath.Commit(marked.Dataset, marked.Version), ct) is { } commit
        && commit.AsSpan().IndexOf(Encoding.UTF8.GetBytes(marked.Metadata.Id)) >= 0;

    private bool IsSilent(DeltaSnapshot marked) => time.GetUtcNow() - marked.CommittedAt >= LongestSilence;
}
