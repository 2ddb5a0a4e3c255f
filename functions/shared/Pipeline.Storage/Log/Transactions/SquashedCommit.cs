using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>The staged commits of one table as a single commit.</summary>
/// <param name="Table">The table.</param>
/// <param name="Operation">What it does, in Delta's words. Incremental readers tell from that which rows are new.</param>
/// <param name="Actions">Its actions, without the commit's info.</param>
internal sealed record SquashedCommit(StagedTable Table, string Operation, IReadOnlyList<DeltaAction> Actions)
{
    /// <summary>The table's new metadata; null if it stays.</summary>
    public DeltaMetadata? Metadata => Actions.Select(action => action.MetaData).LastOrDefault(metadata => metadata is not null);

    /// <summary>The view that gets the name; null for none.</summary>
    public ViewDefinition? View { get; private init; }

    /// <summary>Whether it is a <see cref="TableReplacement"/>.</summary>
    public bool Replaces { get; private init; }

    /// <summary>Whether the name has no table afterwards.</summary>
    public bool Drops => DeletionMark.Of(Metadata) is not null;

    public List<DeltaAdd> Added => [.. Actions.Select(action => action.Add).OfType<DeltaAdd>()];

    /// <summary>The keys of the files whose rows it removes.</summary>
    public List<(string Path, string? Deletes)> Replaced =>
        [.. Actions.Select(action => action.Remove).OfType<DeltaRemove>().Where(file => file.DataChange).Select(file => file.Key)];

    /// <summary>Combines commits. A file that one adds and another removes becomes a tombstone, so that it is vacuumed.</summary>
    public static SquashedCommit Of(StagedTable table, List<List<DeltaAction>> commits)
    {
        var all = commits.SelectMany(actions => actions).ToList();
        var metadata = all.FindLast(action => action.MetaData is not null);
        var protocol = all.FindLast(action => action.Protocol is not null);
        var files = new NetFiles(convertsFiles: commits.Count > 1 && Converts(all));
        foreach (var action in all)
        {
            if (action.Remove is { } removed) files.Remove(removed);
            if (action.Add is { } added) files.Add(added);
        }

        if (DeletionMark.Of(metadata?.MetaData) is { } staged)
        {
            files.RemoveAdded();
            var view = StagedViews.Of(staged);
            var mark = new DeletionMark(ScopeOf(table, view, staged)) { RemovesLog = staged.RemovesLog };
            var marker = metadata!.MetaData! with { Configuration = mark.ToProperties() };
            return new SquashedCommit(table, "DELETE", [protocol!, new() { MetaData = marker }, .. files.Actions]) { View = view };
        }

        var lastDrop = commits.FindLastIndex(own => own.Exists(one => DeletionMark.Of(one.MetaData) is not null));
        var operations = commits.Skip(lastDrop + 1).Select(actions => actions[0].CommitInfo!.Operation!).Distinct().ToList();
        var positions = commits.Skip(lastDrop + 1).SelectMany(actions => actions).Where(action => action.Txn is not null)
            .Reverse().DistinctBy(action => action.Txn!.AppId);
        var squashed = new SquashedCommit(
            table, operations[0], [.. new[] { protocol, metadata }.OfType<DeltaAction>(), .. positions, .. files.Actions]);
        if (table.IsReserved) return squashed;
        return lastDrop >= 0 ? squashed with { Operation = DeltaOperations.Replace, Replaces = true }
            : squashed with { Operation = OperationOf(operations, commits) };
    }

    /// <summary>The actions with tombstones from which the retention counts. Those that a renamed table brings keep their times.</summary>
    public List<DeltaAction> At(long now) => [.. Actions.Select(action => action.Remove is { } file && !Table.IsReserved
        ? new DeltaAction { Remove = file with { DeletionTimestamp = Math.Max(now, file.DeletionTimestamp ?? 0) } } : action)];

    private static bool Converts(List<DeltaAction> actions) => actions.Exists(action => action.Add?.DataChange == false);

    private static DeletionScope ScopeOf(StagedTable table, ViewDefinition? view, DeletionMark mark) => (table, view) switch
    {
        ({ IsReserved: false }, not null) => DeletionScope.Table,
        ({ IsReserved: false }, _) when mark.Scope == DeletionScope.Renamed => DeletionScope.Renamed,
        ({ IsReserved: false } or { View: not null }, null) => DeletionScope.Folder,
        _ => DeletionScope.Log,
    };

    private static string OperationOf(List<string> operations, List<List<DeltaAction>> commits)
    {
        // Concurrent writers and incremental readers look for that name.
        if (operations.Find(DeltaOperations.RewritesColumn) is { } removal) return removal;
        if (operations is [var only] && (commits.Count == 1 || !commits.Exists(Converts))) return only;
        var changes = commits.Select(actions => new TableCommit(actions)).Where(commit => commit.ChangesRows);
        return DeltaOperations.Combine(changes.Select(commit => commit.Operation));
    }

    // Once a commit has converted files, only their marks tell which of the remaining files have no new rows.
    private sealed class NetFiles(bool convertsFiles)
    {
        private readonly OrderedDictionary<(string Path, string? Deletes), DeltaAdd> _added = [];
        private readonly OrderedDictionary<(string Path, string? Deletes), DeltaRemove> _removed = [];
        private readonly Dictionary<string, DeltaAdd> _everAdded = [];

        public IEnumerable<DeltaAction> Actions => _removed.Values.Select(file => new DeltaAction { Remove = file })
            .Concat(_added.Values.Select(file => new DeltaAction { Add = file }));

        public void Add(DeltaAdd file)
        {
            file = RewriteMarks.SkipIntermediate(file, _everAdded) with { DataChange = file.DataChange || convertsFiles };
            _removed.Remove(file.Key);
            _everAdded[RewriteMarks.IdOf(file.Path)] = _added[file.Key] = file;
        }

        public void Remove(DeltaRemove file) =>
            _removed[file.Key] = file with { DataChange = !_added.Remove(file.Key) && (file.DataChange || convertsFiles) };

        public void RemoveAdded()
        {
            foreach (var file in _added.Values.ToList()) Remove(new DeltaRemove { Path = file.Path, Tags = file.Tags });
        }
    }
}
