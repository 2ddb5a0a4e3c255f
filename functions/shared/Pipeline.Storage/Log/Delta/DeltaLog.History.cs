namespace Pipeline.Storage;

// Reads the earlier versions and the commits of a table.
internal sealed partial class DeltaLog
{
    /// <summary>A table as it was.</summary>
    /// <param name="latest">Its latest version.</param>
    /// <param name="wanted">The version, or the time.</param>
    /// <param name="ct">Stops the reading.</param>
    /// <exception cref="DeltaException">There is no such version, or no longer.</exception>
    public async Task<DeltaSnapshot> ReadAsync(DeltaSnapshot latest, DatasetVersion wanted, CancellationToken ct)
    {
        // Time travel finds only committed versions.
        if (latest.IsStaged) latest = await FindHeadAsync(latest.Dataset, ct) ?? throw TransactionStore.Conflict(latest.Dataset);
        var log = await ListAsync(latest, ct);
        var first = await FirstVersionAsync(latest, log, ct);
        var number = wanted.Number ?? await VersionAtAsync(latest, first, wanted.AsOf!.Value, ct);
        if (number == latest.Version) return latest;
        if (number > latest.Version) throw Unavailable($"version {number} does not exist yet");
        if (number < first && wanted.AsOf is { } at) throw Unavailable($"no version as of {at:u} is retained");
        if (number >= first && !log.Any(f => f.File.Version == number))
            throw new DeltaException(latest.Dataset, $"version {number} is missing from its log", "Restore its commit from a backup.");
        var found = number < first ? null : await LoadAsync(latest.Dataset, () => LoadVersionAsync(latest, number, ct));
        return found?.Version == number ? found : throw Unavailable($"version {number} is no longer retained");

        DeltaException Unavailable(string reason) => new(latest.Dataset, reason, $"Available versions are {first} to {latest.Version}.");
    }

    /// <summary>The committed version that a table's staged commits follow.</summary>
    /// <exception cref="StorageException">That version is gone.</exception>
    public async Task<DeltaSnapshot> ReadBaseAsync(StagedTable table, CancellationToken ct) =>
        await FindHeadAsync(table.Name, ct) is { } head && head.Metadata.Id == table.Id
            ? await ReadBaseAsync(head, table, ct) : throw TransactionStore.Conflict(table.Name);

    /// <inheritdoc cref="ReadBaseAsync(StagedTable, CancellationToken)"/>
    public async Task<DeltaSnapshot> ReadBaseAsync(DeltaSnapshot latest, StagedTable table, CancellationToken ct)
    {
        try
        {
            return latest.Version == table.Version ? latest : await ReadAsync(latest, new DatasetVersion(table.Name, table.Version), ct);
        }
        catch (DeltaException)
        {
            throw TransactionStore.Conflict(table.Name);
        }
    }

    /// <summary>The version that was the latest at a time. If that is not retained, the number before the earliest that is.</summary>
    public async Task<long> VersionAtAsync(DeltaSnapshot latest, DateTimeOffset at, CancellationToken ct) =>
        latest.CommittedAt <= at ? latest.Version : await VersionAtAsync(latest, await FirstVersionAsync(latest, ct), at, ct);

    /// <summary>The earliest version that can be read.</summary>
    public async Task<long> FirstVersionAsync(DeltaSnapshot table, CancellationToken ct) =>
        await FirstVersionAsync(table, await ListAsync(table, ct), ct);

    private async Task<long> FirstVersionAsync(DeltaSnapshot table, List<(DeltaLogFile File, ObjectInfo Info)> log, CancellationToken ct)
    {
        var beginning = log.FirstOrDefault(f => f.File is { IsCheckpoint: false, Version: 0 }).File;
        return beginning is not null && !await IsErasedAsync(beginning, ct) ? 0
            : log.Where(f => f.File.IsCheckpoint).Min(f => (long?)f.File.Version) ?? table.Version;
    }

    /// <summary>The actions of one commit; null if it is no longer retained.</summary>
    public async Task<List<DeltaAction>?> ReadCommitAsync(DeltaSnapshot table, long version, CancellationToken ct)
    {
        if (await FindTransactionAsync(ct) is { } record
            && await new StagedLog(this, record).ReadCommitAsync(table.Dataset, version, ct) is { } staged)
            return staged;
        return await Store.ReadActionsAsync(table.Dataset, table.Layout.CommitOf(table.Dataset, version), ct);
    }

    private async Task<bool> IsErasedAsync(DeltaLogFile commit, CancellationToken ct) =>
        (await Store.ReadActionsAsync("", commit.Path, ct))?.Exists(action => action.IsErased) != false;

    // Versions are in the order of their times.
    private async Task<long> VersionAtAsync(DeltaSnapshot latest, long first, DateTimeOffset at, CancellationToken ct)
    {
        if (latest.CommittedAt <= at) return latest.Version;
        var (low, high) = (first - 1, latest.Version);
        while (high - low > 1)
        {
            var middle = low + ((high - low) / 2);
            if (await TimeOfAsync(latest, middle, ct) <= at) low = middle;
            else high = middle;
        }

        return low;
    }

    private async Task<DateTimeOffset> TimeOfAsync(DeltaSnapshot table, long version, CancellationToken ct)
    {
        var path = table.Layout.CommitOf(table.Dataset, version);
        // The first version that a cleaned log has may be a checkpoint alone.
        if (await Store.ReadActionsAsync(table.Dataset, path, ct) is not { } actions) return DateTimeOffset.MinValue;
        return TimeOf(actions) ?? (await Store.FindAsync(DatasetFolders.Container, path, ct))?.LastModified ?? DateTimeOffset.MinValue;
    }

    /// <summary>The commits that the log has, newest first, as far as they are still there.</summary>
    public async IAsyncEnumerable<(long Version, DateTimeOffset At, IReadOnlyList<DeltaAction> Actions)> HistoryAsync(
        DeltaSnapshot table, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken ct)
    {
        var log = await ListAsync(table, ct);
        foreach (var (file, info) in log.Where(f => !f.File.IsCheckpoint).Reverse())
        {
            if (await Store.ReadActionsAsync(table.Dataset, file.Path, ct) is not { } actions) yield break; // Cleaned up meanwhile.
            // Only the version that a checkpoint has can still be read.
            if (actions.Exists(a => a.IsErased) && !log.Any(f => f.File.IsCheckpoint && f.File.Version == file.Version)) yield break;
            yield return (file.Version, TimeOf(actions) ?? info.LastModified, actions);
        }
    }

    /// <summary>All data files that the log says anything of: those of its commits and of its checkpoints, whether they still count or not.</summary>
    public async Task<IReadOnlyList<DeltaAdd>> AllFilesAsync(DeltaSnapshot latest, CancellationToken ct)
    {
        var files = new List<DeltaAdd>(latest.Files.Values);
        files.AddRange(latest.Removed.Values.Select(r => new DeltaAdd { Path = r.Path, PartitionValues = r.PartitionValues }));
        var log = await ListAsync(latest, ct);
        foreach (var (file, _) in log.Where(f => !f.File.IsCheckpoint))
        {
            foreach (var action in await Store.ReadActionsAsync(latest.Dataset, file.Path, ct) ?? [])
            {
                if (action.Add is { } add) files.Add(add);
                if (action.Remove is { } remove) files.Add(new DeltaAdd { Path = remove.Path, PartitionValues = remove.PartitionValues });
            }
        }

        foreach (var checkpoint in log.Where(f => f.File.IsCheckpoint).GroupBy(f => f.File.Version))
        {
            try
            {
                var state = new DeltaState();
                await DeltaCheckpoint.ReadAsync(Store, latest.Dataset, [.. checkpoint.Select(f => f.File)], state, ct);
                files.AddRange(state.Files.Values);
            }
            catch (DeltaException e) when (e.InnerException is ObjectNotFoundException)
            {
                // It was removed meanwhile, with all that it said.
            }
        }

        return files;
    }

    private async Task<DeltaSnapshot?> LoadVersionAsync(DeltaSnapshot latest, long version, CancellationToken ct)
    {
        var log = (await ListAsync(latest, ct)).FindAll(entry => entry.File.Version <= version);
        if (log.Count == 0) return null;
        var replay = new LogReplay(Store, latest.Dataset);
        await replay.ApplyAsync(log, first: 0, ct);
        return replay.ToSnapshot(latest.Layout);
    }

    private async Task<List<(DeltaLogFile File, ObjectInfo Info)>> ListAsync(DeltaSnapshot table, CancellationToken ct) =>
        table.Layout.VersionsIn(await DeltaLogListing.AllAsync(Store, table.Dataset, ct));
}
