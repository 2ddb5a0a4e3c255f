namespace Pipeline.Uploads;

/// <summary>One file of a dataset (<c>GET /api/datasets/{name}/files</c>).</summary>
/// <param name="Path">The path within the dataset.</param>
/// <param name="Partition">The values of the partition columns, by name; null for a NULL value.</param>
/// <param name="Rows">The number of rows.</param>
/// <param name="Bytes">The size in bytes.</param>
/// <param name="RowGroups">The number of row groups.</param>
/// <param name="ModifiedAt">When the file was last written.</param>
public sealed record DatasetFileView(
    string Path, IReadOnlyDictionary<string, string?> Partition, long Rows, long Bytes, int RowGroups, DateTimeOffset ModifiedAt)
{
    /// <summary>The uploaded files whose rows it holds, if it was converted, compacted or rewritten; otherwise null.</summary>
    public IReadOnlyList<DatasetFileSource>? Sources { get; init; }
}

/// <summary>An uploaded file whose rows are in a data file. Uploading or deleting it by this path replaces or deletes those rows.</summary>
/// <param name="Path">The path within the dataset.</param>
/// <param name="Bytes">Its size as Parquet.</param>
/// <param name="ModifiedAt">When it was uploaded.</param>
public sealed record DatasetFileSource(string Path, long Bytes, DateTimeOffset ModifiedAt);

/// <summary>An uploaded file.</summary>
/// <param name="Container">The container that stores the file.</param>
/// <param name="Path">The path within the container.</param>
/// <param name="Length">The size in bytes.</param>
/// <param name="ETag">An opaque version identifier that changes with every write. Compare it for equality only.</param>
/// <param name="LastModified">When the file was last written.</param>
/// <param name="Hint">A warning about something that may be unintended, such as a string that is almost a number.</param>
public sealed record UploadedFile(string Container, string Path, long Length, string ETag, DateTimeOffset LastModified, string? Hint)
{
    /// <summary>The names of the file's columns; null if it is not a table, or is converted later by an import job.</summary>
    public IReadOnlyList<string>? Columns { get; init; }

    /// <summary>What the file has done to its dataset; null if it waits until its upload is completed.</summary>
    public Storage.UploadSummary? Upload { get; init; }
}
