namespace Pipeline.Storage;

/// <summary>
/// A table's log under another name, with the paths of the copied files. The earlier versions become a <see cref="CopiedHistory"/>, which
/// counts only once an entry names it. So one conditional write publishes the table with its history.
/// </summary>
/// <param name="log">Reads and writes logs.</param>
/// <param name="table">The table under its old name.</param>
/// <param name="name">Its new name.</param>
/// <param name="run">Identifies the copy.</param>
internal sealed class LogCopy(DeltaLog log, DeltaSnapshot table, string name, string run)
{
    /// <summary>Its last version is the one that the copy adds.</summary>
    public CopiedHistory History => new(ShortHash($"{table.Metadata.Id}/{table.Version}"), table.Version + 1);

    /// <summary>The earliest version that it gets.</summary>
    public long FirstVersion { get; init; }

    /// <summary>The path that the new log has for a file. Such a name counts only once a log has it.</summary>
    public string PathOf(string path)
    {
        var source = DeltaPath.ToObject(table.Dataset, path);
        return DeltaPath.FromObject(name, DatasetUploads.RewrittenName(name + source[table.Dataset.Length..], ShortHash(source)));
    }

    /// <summary>The actions that create a table with the latest rows, and with the positions of their writers.</summary>
    public List<DeltaAction> Latest() =>
    [
        new() { Protocol = table.Protocol },
        new() { MetaData = NewMetadata() },
        .. table.Transactions.Values.Where(txn => !NameState.IsLock(txn.AppId)).Select(txn => new DeltaAction { Txn = txn }),
        .. table.Files.Values.Select(file => Moved(new DeltaAction { Add = file with { DataChange = true } })),
    ];

    /// <summary>The actions that give the history to a table which some actions create: its metadata, and tombstones.</summary>
    public List<DeltaAction> Attach(DeltaCommitInfo info, IReadOnlyList<DeltaAction> created) =>
    [
        new() { MetaData = new LogLayout(History: History).RecordIn(WithHistory(created)) },
        .. table.Removed.Values.Select(file => Moved(new DeltaAction { Remove = file with { DataChange = false } })),
        .. RemovedIn(created).Select(file => DeltaFiles.Removal(file, dataChange: false, info.Timestamp!.Value)),
    ];

    /// <summary>Writes the retained versions, and the one that leads from them to the table which some actions create.</summary>
    /// <exception cref="StorageException">The old table has lost versions meanwhile.</exception>
    public async Task WriteHistoryAsync(DeltaCommitInfo info, IReadOnlyList<DeltaAction> created, CancellationToken ct)
    {
        // The files of deletion vectors are not copied.
        var first = table.Removed.Values.Any(file => file.DeletionVector is not null) ? table.Version
            : Math.Max(FirstVersion, await log.FirstVersionAsync(table, ct));
        if (first > table.Version) throw Interrupted();
        await Concurrent.ForEachAsync(Enumerable.Range(0, (int)(table.Version - first + 1)), async index =>
        {
            var commit = await log.ReadCommitAsync(table, first + index, ct);
            var isWhole = commit?.Exists(action => action.IsErased) == false;
            // Of the first version, a log may have only a checkpoint.
            if (index == 0 && (first > 0 || !isWhole)) await WriteCheckpointAsync(first, ct);
            else if (!isWhole) throw Interrupted();
            if (commit is not null) await AddAsync(first + index, Moved(commit), ct);
        }, ct);

        var known = table.Files.Keys.Select(key => PathOf(key.Path)).ToHashSet();
        List<DeltaAction> changes =
        [
            .. RemovedIn(created).Select(file => DeltaFiles.Removal(file, dataChange: true, info.Timestamp!.Value)),
            .. created.Where(action => action.Add is { } file && !known.Contains(file.Path)),
        ];
        var described = new DeltaAction { CommitInfo = changes.Count > 0 ? info with { Operation = "MERGE" } : info };
        await AddAsync(History.Version, [described, .. created.Where(action => action is { Add: null, Remove: null }), .. changes], ct);
    }

    private Task AddAsync(long version, IEnumerable<DeltaAction> actions, CancellationToken ct) =>
        log.Writer.AddToHistoryAsync(name, History.Id, version, actions, ct);

    // Incremental readers go on from the versions that they have read under the old id.
    private DeltaMetadata WithHistory(IReadOnlyList<DeltaAction> created)
    {
        var metadata = created.Last(action => action.MetaData is not null).MetaData!;
        List<FormerLog> logs = [.. TableLineage.Of(table.Metadata).FormerLogs ?? [], new(table.Metadata.Id, table.Version)];
        return (TableLineage.Of(metadata) with { FormerLogs = logs }).RecordIn(metadata);
    }

    private IEnumerable<DeltaAction> Moved(List<DeltaAction> commit) =>
        RewriteMarks.WithMovedSources(commit, PathOf).Select(Moved).Where(action => action != new DeltaAction());

    private IEnumerable<DeltaAdd> RemovedIn(IReadOnlyList<DeltaAction> created) => table.Files.Values
        .Select(file => file with { Path = PathOf(file.Path) }).ExceptBy(created.Select(action => action.Add?.Path), file => file.Path);

    private DeltaMetadata NewMetadata()
    {
        var metadata = Moved(table.Metadata);
        var settings = new Dictionary<string, string?>(metadata.Configuration);
        settings.Remove(TableRules.AutoCommit);
        // A view's state refers to its files by their old paths, so its next refresh is full.
        if (ViewState.Of(table) is { } view) settings[ViewState.Setting] = (view with { Version = -1 }).ToJson();
        return metadata with { Configuration = settings };
    }

    private async Task WriteCheckpointAsync(long number, CancellationToken ct)
    {
        var version = await log.ReadAsync(table, new DatasetVersion(table.Dataset, number), ct);
        IEnumerable<DeltaAction> actions =
        [
            new() { Protocol = version.Protocol, MetaData = version.Metadata },
            .. version.Transactions.Values.Select(txn => new DeltaAction { Txn = txn }),
            .. version.Removed.Values.Select(file => new DeltaAction { Remove = file }),
            .. version.Files.Values.Select(file => new DeltaAction { Add = file }),
        ];
        var state = DeltaState.After(null, actions.Select(Moved));
        var path = DeltaPath.InHistory(DeltaPath.Checkpoint(name, number), History.Id);
        await log.Writer.WriteCheckpointAsync(path, new DeltaSnapshot(name, number, version.CommittedAt, state), state.Removed.Values, ct);
    }

    private DeltaAction Moved(DeltaAction action) => action with
    {
        MetaData = action.MetaData is { } metadata ? Moved(metadata) : null,
        Add = action.Add is { } add ? add with { Path = PathOf(add.Path) } : null,
        Remove = action.Remove is { } remove ? remove with { Path = PathOf(remove.Path) } : null,
    };

    // Whoever has recorded a version of the old name must not take this table for it, so it has another id.
    private DeltaMetadata Moved(DeltaMetadata metadata)
    {
        var id = new Guid(Convert.FromHexString(HexDigest.Of($"{run}{name}/{TableLineage.IdOf(table.Metadata)}", 32)));
        return new LogLayout().RecordIn(TableLineage.AfterRename(table, metadata).RecordIn(metadata with { Id = id.ToString() }));
    }

    private string ShortHash(string text) => HexDigest.Of(run + text, 12);

    private StorageException Interrupted() => StorageException.WriteConflict(
        $"Write conflict: another writer has dropped, renamed or erased '{table.Dataset}' while it was copied. Try again.",
        isTransient: true);
}
