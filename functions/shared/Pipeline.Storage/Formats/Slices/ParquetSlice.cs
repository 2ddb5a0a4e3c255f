namespace Pipeline.Storage;

/// <summary>What a task reads of a Parquet file.</summary>
/// <param name="Container">The container that holds the file.</param>
/// <param name="Path">The file's path.</param>
/// <param name="ETag">The version that the task was planned on; see <see cref="FileVersion"/>.</param>
/// <param name="Columns">The columns that are read, by name without regard to case; a file may lack some.</param>
/// <param name="RowGroups">The row groups that are read, by number.</param>
public sealed record ParquetSlice(
    string Container, string Path, string ETag, IReadOnlyList<string> Columns, IReadOnlyList<int> RowGroups)
{
    /// <summary>Whether even a local file is copied: for a few of many row groups, that costs less than parsing its footer.</summary>
    internal bool PrefersCopy { get; init; }

    /// <summary>The rows that are deleted; null for none.</summary>
    public DeletionVector? Deletes { get; init; }

    /// <summary>The share of a database range that is read. Its rows have no stable positions by which a task could pick them.</summary>
    internal (int Number, int Of) Part { get; init; } = (0, 1);

    /// <summary>The file as its log has it, if its table has just been resolved. It may then be read from the cache.</summary>
    internal ObjectInfo? Cacheable { get; init; }

    /// <summary>Whether it may be read from the <see cref="ChunkCache"/> after a check that no erasure has deleted its file.</summary>
    internal bool UsesCacheIfPresent { get; init; }
}

/// <summary>
/// Names the version of a file that a task reads: by its ETag, or, in a table whose log names files that are never written again, by its
/// length. So a table can be copied to another place under running jobs.
/// </summary>
internal static class FileVersion
{
    /// <summary>Any version of a length.</summary>
    public static string OfLength(long length) => string.Create(System.Globalization.CultureInfo.InvariantCulture, $"*{length}");

    /// <summary>The length that a version stands for; null for an ETag.</summary>
    public static long? LengthOf(string version) =>
        version.StartsWith('*') ? long.Parse(version.AsSpan(1), System.Globalization.CultureInfo.InvariantCulture) : null;

    /// <summary>Whether a file is of a version.</summary>
    public static bool Is(this ObjectInfo file, string version) => version == (version.StartsWith('*') ? OfLength(file.Length) : file.ETag);

    /// <summary>The ETag that a request may ask for; null where any will do.</summary>
    public static string? ETagOf(string version) => version.StartsWith('*') ? null : version;
}
