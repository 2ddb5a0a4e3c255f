namespace Pipeline.Storage;

/// <summary>What a name's log says about the name. <see cref="NameTransitions"/> lists the ways from one state to another.</summary>
internal abstract record NameState
{
    private const string LockAppId = "pipeline.lock";

    /// <summary>The last version in the log; null if the name is unused.</summary>
    public DeltaSnapshot? Last => (this as InUse)?.Version;

    /// <summary>The version that readers see; null if the name has no table.</summary>
    public DeltaSnapshot? Table => this is Live or Prepared ? Last : null;

    /// <summary>Derives the state.</summary>
    /// <param name="last">The last version in the log; null if no entry follows the start.</param>
    /// <param name="start">The first entry that is not of a deleted table.</param>
    public static NameState Of(DeltaSnapshot? last, long start = 0)
    {
        if (last is null) return start == 0 ? new Free() : new Vacant(start);
        // The transactions of a table behind a connection are another app's.
        var isLocal = !ConnectedName.Is(last.Dataset);
        if (DeletionMark.Of(last.Metadata) is not { } mark)
            return isLocal && last.Transactions.GetValueOrDefault(LockAppId)?.Version == last.Version ? new Prepared(last) : new Live(last);
        var holder = last.StagedBy ?? mark.Holder;
        return isLocal && holder is not null ? new Reserved(last, mark, holder) : new Deleting(last, mark);
    }

    /// <summary>The action that makes the version after a table's <see cref="Prepared"/>.</summary>
    public static DeltaAction LockAfter(DeltaSnapshot table, long? timestamp) =>
        new() { Txn = new DeltaTransaction { AppId = LockAppId, Version = table.Version + 1, LastUpdated = timestamp } };

    /// <summary>Whether an application transaction in a log only records a lock.</summary>
    public static bool IsLock(string appId) => appId == LockAppId;

    /// <summary>A name without a table, whose next table begins at the entry <paramref name="Start"/>.</summary>
    internal abstract record Unused(long Start) : NameState;

    /// <summary>The name has no log. It may still have a plain folder or a view.</summary>
    internal sealed record Free() : Unused(0);

    /// <summary>The log has only the emptied entries of deleted tables, which keep late commits out.</summary>
    internal sealed record Vacant(long Start) : Unused(Start);

    /// <summary>A name whose log has a last version.</summary>
    internal abstract record InUse(DeltaSnapshot Version) : NameState;

    /// <summary>The name has a table.</summary>
    internal sealed record Live(DeltaSnapshot Version) : InUse(Version);

    /// <summary>A committing transaction has locked the table. The lock is a version that changes nothing.</summary>
    internal sealed record Prepared(DeltaSnapshot Version) : InUse(Version);

    /// <summary>A name whose last version hides the log from readers, and keeps writers out.</summary>
    internal abstract record Marked(DeltaSnapshot Version, DeletionMark Mark) : InUse(Version);

    /// <summary>The transaction <paramref name="Holder"/> has taken the name, or has staged the removal of the name's table.</summary>
    internal sealed record Reserved(DeltaSnapshot Version, DeletionMark Mark, string Holder) : Marked(Version, Mark);

    /// <summary>The table is gone for readers, and a <see cref="TableDeletion"/> removes its files.</summary>
    internal sealed record Deleting(DeltaSnapshot Version, DeletionMark Mark) : Marked(Version, Mark);
}
