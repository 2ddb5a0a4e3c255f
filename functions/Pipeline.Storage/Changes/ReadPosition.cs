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

    /// <summary>How the ids of all positions start.</summary>
    public const string Prefix = "pipeline.incremental/";

    /// <summary>How the ids of the positions in a table start. A table that is deleted and created again has new ones.</summary>
    public static string PrefixOf(DeltaSnapshot source) => $"{Prefix}{source.Metadata.Id}/";

    /// <summary>The position that an output table has stored.</summary>
    public static long Stored(DeltaSnapshot? output, string appId) => output?.Transactions.GetValueOrDefault(appId)?.Version ?? None;
}
