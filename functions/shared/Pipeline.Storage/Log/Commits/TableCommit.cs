namespace Pipeline.Storage;

/// <summary>What a commit did to the rows of its table.</summary>
internal enum CommitKind
{
    /// <summary>It touched no file: it changed columns, properties or positions, or took a lock.</summary>
    Altered,

    /// <summary>It moved rows into other files.</summary>
    Compacted,

    /// <summary>It added new rows, and removed none.</summary>
    Appended,

    /// <summary>It removed whole files, and the files that it added have new rows.</summary>
    Replaced,

    /// <summary>It updated, deleted or restored rows. The files that it added may hold rows that were there before.</summary>
    Rewritten,

    /// <summary>An erasure has emptied its entry, so what it did is unknown.</summary>
    Erased,
}

/// <summary>The meaning of a commit. Whoever asks what has changed in a table reads this, and not the log's actions.</summary>
internal sealed class TableCommit
{
    private readonly IReadOnlyList<DeltaAction> _actions;
    private readonly DeltaCommitInfo? _info;

    public TableCommit(IReadOnlyList<DeltaAction> actions)
    {
        (_actions, _info) = (actions, actions.FirstOrDefault(action => action.CommitInfo is not null)?.CommitInfo);
        Added = [.. Written.Where(file => file.DataChange)];
        Removed = [.. actions.Select(action => action.Remove).OfType<DeltaRemove>().Where(file => file.DataChange)];
        Kind = Classify();
    }

    public CommitKind Kind { get; }

    /// <summary>The files with rows that join the table.</summary>
    public IReadOnlyList<DeltaAdd> Added { get; }

    /// <summary>The files with rows that leave the table.</summary>
    public IReadOnlyList<DeltaRemove> Removed { get; }

    /// <summary>All files that join the table, also those of a compaction.</summary>
    public IEnumerable<DeltaAdd> Written => _actions.Select(action => action.Add).OfType<DeltaAdd>();

    /// <summary>The files that leave the table although its rows stay, as in a compaction.</summary>
    public IEnumerable<DeltaRemove> Vacated =>
        _actions.Select(action => action.Remove).OfType<DeltaRemove>().Where(file => !file.DataChange);

    /// <summary>For messages and for <see cref="DeltaOperations"/>; empty if the writer has named none.</summary>
    public string Operation => _info?.Operation ?? "";

    /// <summary>By which a retry finds that it is done; null for none.</summary>
    public string? Id => _info?.TxnId;

    /// <summary>Null if it is missing or invalid, as it may be in another program's log.</summary>
    public DateTimeOffset? At => TimeOf(_info?.Timestamp);

    /// <summary>The table's new metadata; null if that stays.</summary>
    public DeltaMetadata? Metadata => _actions.LastOrDefault(action => action.MetaData is not null)?.MetaData;

    public bool ChangesProtocol => _actions.Any(action => action.Protocol is not null);

    /// <summary>The applications whose positions it sets.</summary>
    public IEnumerable<string> Applications => _actions.Select(action => action.Txn?.AppId).OfType<string>();

    /// <summary>Whether the table may have other rows afterwards.</summary>
    public bool ChangesRows => Kind is not (CommitKind.Altered or CommitKind.Compacted);

    /// <summary>The partition of each added and removed file; null where another engine has left it out.</summary>
    public IEnumerable<IReadOnlyDictionary<string, string?>?> ChangedPartitions =>
        Added.Select(file => file.PartitionValues).Concat(Removed.Select(file => file.PartitionValues));

    public static DateTimeOffset? TimeOf(long? milliseconds) =>
        milliseconds >= 0 && milliseconds <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds.Value) : null;

    private CommitKind Classify()
    {
        if (_actions.Any(action => action.IsErased)) return CommitKind.Erased;
        if (Added.Count + Removed.Count == 0)
            return _actions.All(action => action is { Add: null, Remove: null }) ? CommitKind.Altered : CommitKind.Compacted;
        if (Removed.Count == 0 && !DeltaOperations.IsRestore(Operation)) return CommitKind.Appended;
        return DeltaOperations.WritesOnlyNewRows(Operation) ? CommitKind.Replaced : CommitKind.Rewritten;
    }
}
