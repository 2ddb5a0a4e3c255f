namespace Pipeline.Storage;

/// <summary>
/// A table that takes the name of one that the same transaction has dropped or renamed. As with CREATE OR REPLACE, it becomes the next
/// version of that table, so no reader finds the name missing.
/// </summary>
internal static class TableReplacement
{
    // Other engines rely on these for as long as the log goes on.
    private static readonly string[] s_ofLog =
        ["delta.enableChangeDataFeed", "delta.logRetentionDuration", "delta.deletedFileRetentionDuration", "delta.enableExpiredLogCleanup"];

    private static readonly string[] s_ofRights = [TableRules.Creator, TableRules.WritesNeedGrant];

    /// <summary>The actions that create a table, changed so that they continue the log of a committed one.</summary>
    public static List<DeltaAction> Continue(DeltaSnapshot old, IReadOnlyList<DeltaAction> actions, RenameOrigin? origin)
    {
        var created = new DeltaSnapshot(old.Dataset, old.Version, old.CommittedAt, DeltaState.After(null, actions));
        var own = TableLineage.Of(created.Metadata);
        var lineage = TableLineage.Of(old.Metadata).WithOnly(own.Sources.Select(source => source.InAnotherTable()), old.Version + 1);
        if (origin != new RenameOrigin(old.Dataset, IsCommitted: true))
        {
            var revision = Math.Max(TableLineage.Of(old.Metadata).Revision + 1, old.Version + 1);
            lineage = lineage with { Revision = revision, FollowsVersion = old.Version, FormerLogs = own.FormerLogs };
        }

        var settings = new Dictionary<string, string?>(created.Metadata.Configuration)
        {
            [TableLineage.Setting] = (lineage with { IsIncomplete = lineage.IsIncomplete || own.IsIncomplete }).ToJson(),
        };
        foreach (var (name, value) in old.Metadata.Configuration.IntersectBy(s_ofLog, setting => setting.Key)) settings.TryAdd(name, value);
        FormerColumns.Record(old, created.Columns, settings);
        foreach (var name in s_ofRights) settings.Remove(name);
        foreach (var (name, value) in old.Metadata.Configuration.IntersectBy(s_ofRights, setting => setting.Key)) settings[name] = value;
        var hasOldRows = own.Sources.Any(source => source.Id == TableLineage.IdOf(old.Metadata));
        var untracked = FileRecords.Of(hasOldRows ? old : null).Values.Select(file => file with { IsUntracked = true });
        var records = FileRecords.Of(created).Values.UnionBy(untracked, file => file.Name);
        return
        [
            .. actions.Where(action => action is { Protocol: null, MetaData: null }),
            .. FileRecords.ReplaceAll(old, records).Select(record => new DeltaAction { Txn = record }),
            .. ReadRecord.Reset(old).ExceptBy(created.Transactions.Keys, txn => txn.AppId).Select(txn => new DeltaAction { Txn = txn }),
            .. ReadPosition.AfterReplace(old, isEmpty: true).ExceptBy(created.Transactions.Keys, position => position.AppId)
                .Select(position => new DeltaAction { Txn = position }),
            new() { Protocol = TableConstraints.Of(created).Require(old.Protocol) },
            new() { MetaData = old.Layout.RecordIn(created.Metadata with { Id = old.Metadata.Id, Configuration = settings }) },
        ];
    }

    /// <summary>The metadata of a replacement, with where the table that had its name has gone.</summary>
    public static DeltaMetadata WithPredecessor(SquashedCommit replacement, SquashedCommit moved, DateTimeOffset now)
    {
        var lineage = TableLineage.Of(replacement.Metadata);
        var latest =
            new Predecessor(moved.Table.Name, TableLineage.IdOf(moved.Metadata!), lineage.Revision, new(replacement.Table.Name, now));
        // A tool uses one name for every rebuild. The entry is about all that have had it since the first.
        var earlier = lineage.Predecessors?.FirstOrDefault(one => (one.Name, one.Id) == (latest.Name, latest.Id));
        var others = (lineage.Predecessors ?? []).Where(one => one != earlier);
        return (lineage with { Predecessors = [.. others, latest with { Move = earlier?.Move ?? latest.Move }] })
            .RecordIn(replacement.Metadata!);
    }

    /// <summary>A table's first version, and the table without the files of those that had its log before.</summary>
    public static async Task<(DeltaSnapshot Table, long FirstVersion)> OwnVersionsAsync(
        DeltaLog log, DeltaSnapshot table, CancellationToken ct)
    {
        for (var version = (TableLineage.Of(table.Metadata).FollowsVersion ?? table.Version) + 1; version <= table.Version; version++)
        {
            if (await log.CommitAtAsync(table, version, ct) is not { } commit) break;
            if (DeltaOperations.IsLockOrRollback(commit.Operation)) continue;
            if (!DeltaOperations.ReplacesTable(commit.Operation)) break;
            var state = new DeltaState(table);
            foreach (var file in table.Removed.Values.Where(file => file.DeletionTimestamp <= commit.At?.ToUnixTimeMilliseconds()))
                state.Removed.Remove(file.Key);
            return (new DeltaSnapshot(table.Dataset, table.Version, table.CommittedAt, state), version);
        }

        return (table, 0);
    }
}
