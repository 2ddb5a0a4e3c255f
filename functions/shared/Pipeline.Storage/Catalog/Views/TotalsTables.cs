namespace Pipeline.Storage;

/// <summary>
/// The table of a live view of running totals has rows replaced every few seconds, for months. So it retains replaced files only briefly.
/// With a key, its files are also small, so that a change rewrites little.
/// </summary>
internal static class TotalsTables
{
    private const string Setting = "pipeline.runningTotals";
    private const long MinFileBytes = 64 << 10;

    // What a file costs the log and each reader, in bytes of rows.
    private const long FileOverheadBytes = 2 << 10;

    /// <summary>The properties of a new one.</summary>
    public static IReadOnlyDictionary<string, string> Properties { get; } = new Dictionary<string, string>
    {
        [Setting] = "true",
        ["delta.deletedFileRetentionDuration"] = "interval 1 hours",
    };

    public static bool Is(DeltaSnapshot? table) => table is not null && TableRules.IsEnabled(table, Setting);

    /// <summary>The size of its files if it has a key: their number and their size both grow with the root of the table's size.</summary>
    public static long? FileBytesOf(DeltaSnapshot table) =>
        Is(table) && StreamingViews.Of(table)?.Stream!.ReadOptions().ContainsKey("key") == true
            ? Math.Max(MinFileBytes, (long)Math.Sqrt((double)FileOverheadBytes * table.Files.Values.Sum(file => file.Size)))
            : null;
}
