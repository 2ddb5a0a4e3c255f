namespace Pipeline.Storage;

/// <summary>
/// A table that takes the name of one that the same transaction has dropped or renamed. As with CREATE OR REPLACE, it becomes the next
/// version of that table, so no reader finds the name missing.
/// </summary>
internal static class TableReplacement
{
    public const string Operation = "CREATE OR REPLACE TABLE AS SELECT";

    // Other engines rely on these for as long as the log goes on.
    private static readonly string[] s_ofLog =
        ["delta.enableChangeDataFeed", "delta.logRetentionDuration", "delta.deletedFileRetentionDuration", "delta.enableExpiredLogCleanup"];

    /// <summary>The actions that create a table, changed so that they continue the log of a committed one.</summary>
    public static List<DeltaAction> Continue(DeltaSnapshot old, IReadOnlyList<DeltaAction> actions)
    {
        var state = new DeltaState();
        foreach (var action in actions) state.Apply(action);
        var created = new DeltaSnapshot(old.Dataset, old.Version, old.CommittedAt, state);
        var own = TableLineage.Of(created.Metadata);
        var lineage = TableLineage.Of(old.Metadata).WithOnly(own.Sources.Select(source => source.InAnotherTable()), old.Version + 1);
        var settings = new Dictionary<string, string?>(created.Metadata.Configuration)
        {
            [TableLineage.Setting] = (lineage with { IsIncomplete = lineage.IsIncomplete || own.IsIncomplete }).ToJson(),
        };
        foreach (var (name, value) in old.Metadata.Configuration.IntersectBy(s_ofLog, setting => setting.Key)) settings.TryAdd(name, value);
        FormerColumns.Record(old, created.Columns, settings);
        settings.Remove(TableRules.Creator);
        if (TableRules.CreatorOf(old) is { } creator) settings[TableRules.Creator] = creator;
        return
        [
            .. actions.Where(action => action is { Protocol: null, MetaData: null }),
            .. ReadPosition.AfterReplace(old, isEmpty: true).ExceptBy(created.Transactions.Keys, position => position.AppId)
                .Select(position => new DeltaAction { Txn = position }),
            new() { Protocol = TableConstraints.Of(created).Require(old.Protocol) },
            new() { MetaData = old.Layout.RecordIn(created.Metadata with { Id = old.Metadata.Id, Configuration = settings }) },
        ];
    }
}
