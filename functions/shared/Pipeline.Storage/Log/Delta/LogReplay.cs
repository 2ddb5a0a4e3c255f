namespace Pipeline.Storage;

/// <summary>Adds up the commits of a log.</summary>
internal sealed class LogReplay(IObjectStore store, string dataset)
{
    private const int ParallelCommits = 16;

    private DeltaState _state = new();
    private DateTimeOffset _committedAt;
    private long? _checkpoint;
    private long _bytes;

    /// <summary>Goes on from a snapshot.</summary>
    public LogReplay(IObjectStore store, DeltaSnapshot from) : this(store, from.Dataset)
    {
        _state = new DeltaState(from);
        _committedAt = from.CommittedAt;
        _checkpoint = from.Checkpoint;
        _bytes = from.LogBytes;
        Last = from.Entry;
    }

    /// <summary>The number of the last file that it has applied.</summary>
    public long Last { get; private set; }

    /// <summary>The table after some entries of its log.</summary>
    public DeltaSnapshot ToSnapshot() =>
        new(dataset, _state.VersionAt(Last), _committedAt, _state) { Checkpoint = _checkpoint, LogBytes = _bytes };

    /// <summary>The table after some of <see cref="LogLayout.VersionsIn"/>.</summary>
    public DeltaSnapshot ToSnapshot(LogLayout layout) => new(dataset, Last, _committedAt, _state) { Layout = layout };

    /// <summary>Applies the next commit.</summary>
    /// <exception cref="ObjectNotFoundException">It is erased. A new listing has what was written in its place.</exception>
    public void Apply(ObjectInfo commit, byte[] lines)
    {
        var actions = DeltaLines.Parse(dataset, commit.Path, lines);
        if (actions.Exists(action => action.IsErased)) throw new ObjectNotFoundException(DatasetFolders.Container, commit.Path);
        actions.ForEach(_state.Apply);
        _committedAt = DeltaLog.TimeOf(actions) ?? commit.LastModified;
        _bytes += lines.Length;
        Last++;
    }

    /// <summary>Applies the last checkpoint among some files, and the commits after it. Without one, they begin at a number.</summary>
    public async Task ApplyAsync(List<(DeltaLogFile File, ObjectInfo Info)> log, long first, CancellationToken ct)
    {
        // Of several checkpoints of one version, one is enough; one in parts counts if all of them are there.
        var checkpoint = log.Select(entry => entry.File).Where(file => file.IsCheckpoint)
            .GroupBy(file => (file.Version, file.Parts, Whole: file.Parts > 1 ? "" : file.Path))
            .Where(parts => parts.Count() == parts.Key.Parts).MaxBy(parts => parts.Key.Version)?.ToList();
        if (checkpoint is not null) await DeltaCheckpoint.ReadAsync(store, dataset, checkpoint, _state, ct);
        // A deletion's checkpoint is for other engines. If it was written late, it may lie in a later log of the name.
        if (checkpoint is not null && DeletionMark.Of(_state.Metadata) is { IsLast: true } && log.Count > checkpoint.Count)
        {
            Nesting.EnsureStack();
            _state = new DeltaState();
            await ApplyAsync(log.FindAll(entry => !checkpoint.Contains(entry.File)), first, ct);
            return;
        }

        _checkpoint = checkpoint?[0].Version;
        Last = _checkpoint ?? first - 1;
        _committedAt = log.FindLast(entry => entry.File.Version == Last).Info?.LastModified ?? default;
        foreach (var batch in log.FindAll(entry => !entry.File.IsCheckpoint && entry.File.Version > Last).Chunk(ParallelCommits))
        {
            var contents = await Task.WhenAll(batch.Select(commit => store.ReadAllAsync(DatasetFolders.Container, commit.File.Path, ct)));
            foreach (var ((file, info), lines) in batch.Zip(contents))
            {
                if (file.Version != Last + 1)
                {
                    throw new DeltaException(dataset, $"its log has version {file.Version}, but not version {Last + 1}",
                        "Upload the whole folder '_delta_log'.");
                }

                Apply(info, lines);
            }
        }
    }

    /// <summary>Starts again with only the last entry of a log. Returns false unless that is a deletion's, which needs no others.</summary>
    public async Task<bool> TryApplyDeletionAsync(DeltaLogFile file, ObjectInfo info, CancellationToken ct)
    {
        if (file.IsCheckpoint) return false;
        _state = new DeltaState();
        Last = file.Version - 1;
        Apply(info, await store.ReadAllAsync(DatasetFolders.Container, file.Path, ct));
        return DeletionMark.Of(_state.Metadata) is not null;
    }
}
