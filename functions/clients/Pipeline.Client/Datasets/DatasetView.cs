namespace Pipeline.Storage;

/// <summary>A dataset (<c>GET /api/datasets</c>).</summary>
/// <param name="Name">The dataset name.</param>
/// <param name="Files">The number of Parquet files.</param>
/// <param name="Bytes">The total size of the files in bytes.</param>
/// <param name="PartitionColumns">The Hive partition columns, outermost first.</param>
/// <param name="Rows">The number of rows; null in a list, unless it has <c>details</c> and the log has the number.</param>
/// <param name="Columns">The columns, partition columns last; null in a list, which does not read the Parquet footers.</param>
/// <param name="Closed">Whether an upload to the dataset was completed with the marker; false while the first upload is in progress, and
/// for files that were added in another way.</param>
/// <param name="Version">The version of the transaction log; null in a list, and for a plain folder.</param>
/// <param name="Fault">Why the dataset cannot be read; null if it is readable.</param>
public sealed record DatasetView(
    string Name,
    int Files,
    long Bytes,
    IReadOnlyList<string> PartitionColumns,
    long? Rows = null,
    IReadOnlyList<DatasetColumn>? Columns = null,
    bool Closed = false,
    long? Version = null,
    string? Fault = null)
{
    /// <summary>Its SQL schema, with which its name starts; null for <c>public</c>.</summary>
    public string? Schema { get; init; }

    /// <summary>Its comment; null if it has none.</summary>
    public string? Comment { get; init; }

    /// <summary>The number by which other Delta engines know its version; null if that is the same.</summary>
    public long? DeltaVersion { get; init; }

    /// <summary>Its keys and checks, each as its name and its SQL; null if it has none, and in a list.</summary>
    public IReadOnlyList<string>? Constraints { get; init; }

    /// <summary>The columns of its CLUSTER BY; null if it has none, and in a list.</summary>
    public IReadOnlyList<string>? ClusterColumns { get; init; }

    /// <summary>In a list with <c>details</c>, the time of its last commit; null elsewhere, and for a plain folder.</summary>
    public DateTimeOffset? UpdatedAt { get; init; }

    /// <summary>In a list with <c>details</c>, whether it is the automatic copy of a local file; null elsewhere.</summary>
    public bool? IsCopy { get; init; }

    /// <summary>In the response that completes an upload, what it has done; null elsewhere, and if it had no files left to add.</summary>
    public UploadSummary? Upload { get; init; }

    /// <summary>After a restore, who has gained or lost access by it; null if nobody has.</summary>
    public IReadOnlyList<string>? Notices { get; init; }

    /// <summary>After an upload without an id, which files in the folder did not join the table, and why; null if there are none.</summary>
    public string? LeftOut { get; init; }

    /// <summary>How its files are loaded, as <c>ALTER TABLE … SET</c> names the options; null if none is set, and in a list.</summary>
    public IReadOnlyDictionary<string, string>? Options { get; init; }

    /// <summary><c>Stale</c>, <c>Degraded</c> or <c>Failed</c>; null if nothing is wrong with it or its sources.</summary>
    public string? Health { get; init; }

    /// <summary>What is wrong, as its queries report it; null if nothing is.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>How many files that were copied into its folder have not become rows; null if there are none.</summary>
    public int? UnloadedCount { get; init; }

    /// <summary>The first of those files: 3 in a list, and otherwise 1,000. Null if there are none.</summary>
    public IReadOnlyList<UnloadedFile>? Unloaded { get; init; }
}

/// <summary>A version of a dataset (<c>GET /api/datasets/{name}/history</c>).</summary>
/// <param name="Version">The version number.</param>
/// <param name="At">When the version was created.</param>
/// <param name="Operation">The operation: <c>WRITE</c>, <c>STREAMING UPDATE</c>, <c>OPTIMIZE</c> and others.</param>
/// <param name="FilesAdded">The number of files added.</param>
/// <param name="FilesRemoved">The number of files removed.</param>
/// <param name="RowsAdded">The number of rows in the added files.</param>
public sealed record DatasetVersionView(long Version, DateTimeOffset At, string Operation, int FilesAdded, int FilesRemoved, long RowsAdded)
{
    /// <summary>Who made the commit, such as <c>user:anna</c>; null if the app itself did, or the log does not name a user.</summary>
    public string? User { get; init; }
}
