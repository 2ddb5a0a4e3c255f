namespace Pipeline.Storage;

/// <summary>
/// How far an incremental reader has read a table. It is a <c>txn</c> action in the log of the table that the reader writes, so it commits
/// with the output.
/// </summary>
/// <param name="AppId">The action's id.</param>
/// <param name="From">The last version that earlier runs have read; <see cref="None"/> before the first run.</param>
/// <param name="To">The last version that this run reads.</param>
internal sealed record ReadPosition(string AppId, long From, long To)
{
    /// <summary>The position of a reader that has read nothing.</summary>
    public const long None = -1;

    /// <summary>The position of a reader whose output was replaced by other rows, so that nobody knows what it has.</summary>
    public const long Lost = -2;

    /// <summary>How the ids of all positions start.</summary>
    public const string Prefix = "pipeline.incremental/";

    /// <summary>How the ids of loaded files start. Their versions are hashes, which have no order.</summary>
    public const string FilePrefix = $"{Prefix}file/";

    /// <summary>Whether an output table has what this run would read.</summary>
    public bool IsReachedIn(DeltaSnapshot? output) =>
        AppId.StartsWith(FilePrefix, StringComparison.Ordinal) ? Stored(output, AppId) == To : Stored(output, AppId) >= To;

    /// <summary>How the ids of the positions in a table start. A table that is deleted and created again has new ones.</summary>
    public static string PrefixOf(DeltaSnapshot source) => $"{Prefix}{source.Metadata.Id}/";

    /// <summary>The position that an output table has stored.</summary>
    public static long Stored(DeltaSnapshot? output, string appId) => output?.Transactions.GetValueOrDefault(appId)?.Version ?? None;

    /// <summary>What becomes of a table's positions when rows from elsewhere replace all of its own. An empty table starts over.</summary>
    public static IEnumerable<DeltaTransaction> AfterReplace(DeltaSnapshot? output, bool isEmpty) =>
        from txn in output?.Transactions.Values ?? []
        where txn.AppId.StartsWith(Prefix, StringComparison.Ordinal) && !(isEmpty && txn.Version == None)
        select txn with { Version = isEmpty ? None : Lost };
}
