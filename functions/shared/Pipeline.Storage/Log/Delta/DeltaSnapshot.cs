using System.Diagnostics;

namespace Pipeline.Storage;

/// <summary>A Delta table at one version.</summary>
internal sealed class DeltaSnapshot
{
    private static readonly string[] s_readable =
    [
        "columnMapping", "deletionVectors", "timestampNtz", "typeWidening", "typeWidening-preview", "v2Checkpoint", "vacuumProtocolCheck",
        "variantType", "variantType-preview", "variantShredding", "variantShredding-preview", DeletionMark.Feature,
    ];

    private readonly Lazy<IReadOnlyList<DeltaColumn>> _columns;

    /// <summary>Puts a snapshot together, and makes sure that all of it can be read.</summary>
    /// <exception cref="DeltaException">The table uses what is not supported, or its log lacks something.</exception>
    public DeltaSnapshot(string dataset, long version, DateTimeOffset committedAt, DeltaState state)
    {
        (Dataset, Version, CommittedAt) = (dataset, version, committedAt);
        Protocol = state.Protocol
            ?? throw new DeltaException(dataset, "its log has no protocol action", "Upload the whole folder '_delta_log'.");
        HasSchema = state.Metadata is not null;
        Metadata = state.Metadata ?? new DeltaMetadata { Id = "", SchemaString = DeltaSchema.Write([]) };
        (Files, Removed, Transactions) = (state.Files, state.Removed, state.Transactions);
        if (Protocol.MinReaderVersion > 3)
            throw new DeltaException(dataset, $"it requires reader protocol version {Protocol.MinReaderVersion}, "
                + "but the highest supported is 3", "Write it with an earlier protocol version.");
        if (Protocol.ReaderFeatures?.Except(s_readable, StringComparer.Ordinal).ToList() is { Count: > 0 } unknown)
            throw new DeltaException(dataset, $"it uses the table feature '{string.Join("', '", unknown)}', which is not supported", "Drop the feature (ALTER TABLE … DROP FEATURE), or write the table without it.");
        if (Metadata.Format.Provider != "parquet")
            throw new DeltaException(dataset, $"its files are {Metadata.Format.Provider}, not Parquet", "Write it as Parquet.");
        _columns = new(() => DeltaSchema.Parse(dataset, Metadata.SchemaString));
    }

    public string Dataset { get; }

    public long Version { get; }

    public LogLayout Layout { get => field ??= LogLayout.Of(Metadata); init; }

    /// <summary>The number of its entry in the log.</summary>
    public long Entry => Version + Layout.Offset;

    /// <summary>A <see cref="Stopwatch"/> timestamp at which the version existed already.</summary>
    public long KnownSince { get; } = Stopwatch.GetTimestamp();

    /// <summary>When the version was made.</summary>
    public DateTimeOffset CommittedAt { get; }

    /// <summary>The entry of the last checkpoint; null where there is none.</summary>
    public long? Checkpoint { get; init; }

    /// <summary>How many bytes of commits came after it.</summary>
    public long LogBytes { get; init; }

    /// <summary>The only transaction that sees this version; null for a committed one.</summary>
    public string? StagedBy { get; init; }

    public bool IsStaged => StagedBy is not null;

    public DeltaProtocol Protocol { get; }

    public DeltaMetadata Metadata { get; }

    /// <summary>Whether the log says what columns there are. Some programs leave that out; then the files tell.</summary>
    public bool HasSchema { get; }

    /// <summary>Whether it has only options so far, and takes its columns from its first file.</summary>
    public bool AwaitsColumns => Files.Count == 0 && Columns.Count == 0;

    /// <summary>The state of its name while this version is the last.</summary>
    public NameState State => field ??= NameState.Of(this);

    /// <summary>The columns, partition columns among them.</summary>
    public IReadOnlyList<DeltaColumn> Columns => _columns.Value;

    /// <summary>The data files that count.</summary>
    public IReadOnlyDictionary<(string Path, string? Deletes), DeltaAdd> Files { get; }

    /// <summary>Files that no longer count, as far as the log still knows them.</summary>
    public IReadOnlyDictionary<(string Path, string? Deletes), DeltaRemove> Removed { get; }

    /// <summary>How far each application has written.</summary>
    public IReadOnlyDictionary<string, DeltaTransaction> Transactions { get; }

    /// <summary>Whether Pipeline has created the table, and so looks after its old files, its log and its uploads.</summary>
    public bool IsOfPipeline => Metadata.Configuration.ContainsKey(DeltaMetadata.OfPipeline);

    /// <summary>The tombstones of the paths that have left the table, and have not only got another deletion vector.</summary>
    public IEnumerable<DeltaRemove> Departed()
    {
        var live = Files.Keys.Select(key => key.Path).ToHashSet();
        return Removed.Values.Where(file => !live.Contains(file.Path));
    }

    /// <summary>The objects of <see cref="Files"/>.</summary>
    public HashSet<string> CurrentObjects() => [.. Files.Keys.Select(key => DeltaPath.ToObject(Dataset, key.Path))];

    /// <summary>Those, and the objects of <see cref="Removed"/>.</summary>
    public HashSet<string> LoggedObjects() => [.. Files.Keys.Concat(Removed.Keys).Select(key => DeltaPath.ToObject(Dataset, key.Path))];
}

/// <summary>What the actions of a log add up to.</summary>
internal sealed class DeltaState
{
    public DeltaState()
    {
    }

    /// <summary>Begins where a snapshot ends.</summary>
    public DeltaState(DeltaSnapshot from)
    {
        (Protocol, Metadata) = (from.Protocol, from.HasSchema ? from.Metadata : null);
        (Files, Removed, Transactions) = (new(from.Files), new(from.Removed), new(from.Transactions, StringComparer.Ordinal));
    }

    public DeltaProtocol? Protocol { get; private set; }

    public DeltaMetadata? Metadata { get; private set; }

    public Dictionary<(string Path, string? Deletes), DeltaAdd> Files { get; } = [];

    public Dictionary<(string Path, string? Deletes), DeltaRemove> Removed { get; } = [];

    public Dictionary<string, DeltaTransaction> Transactions { get; } = new(StringComparer.Ordinal);

    /// <summary>The state after some actions, which follow a version or begin a table.</summary>
    public static DeltaState After(DeltaSnapshot? before, IEnumerable<DeltaAction> actions)
    {
        var state = before is null ? new DeltaState() : new DeltaState(before);
        foreach (var action in actions) state.Apply(action);
        return state;
    }

    /// <summary>The table's version, if this is the state after an entry of its log.</summary>
    public long VersionAt(long entry) => entry - LogLayout.Of(Metadata).Offset;

    public void Apply(DeltaAction action)
    {
        if (DeletionMark.Of(action.MetaData) is { IsLast: true })
        {
            Files.Clear();
            Removed.Clear();
            Transactions.Clear();
        }

        Protocol = action.Protocol ?? Protocol;
        Metadata = action.MetaData ?? Metadata;
        if (action.Txn is { } ended && ended.EndsRecord()) Transactions.Remove(ended.AppId);
        else if (action.Txn is { } transaction) Transactions[transaction.AppId] = transaction;
        if (action.Add is { } add)
        {
            Files[add.Key] = add;
            Removed.Remove(add.Key);
        }

        if (action.Remove is { } remove)
        {
            Files.Remove(remove.Key);
            Removed[remove.Key] = remove;
        }
    }
}
