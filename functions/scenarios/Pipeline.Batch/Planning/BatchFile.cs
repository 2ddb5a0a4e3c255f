using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A Parquet file, or some of its row groups, at one version.</summary>
/// <param name="Path">Its path in the container <c>datasets</c>.</param>
/// <param name="ETag">The version that was planned on; another one fails the task.</param>
/// <param name="RowGroups">The row groups that are read, by number.</param>
/// <param name="Rows">How many rows those have.</param>
/// <param name="Bytes">How many bytes their chunks of the columns take that are read.</param>
/// <param name="Partition">The values of the Hive partition columns, in the order of the dataset's.</param>
public sealed record BatchFile(
    string Path,
    string ETag,
    IReadOnlyList<int> RowGroups,
    long Rows,
    long Bytes,
    IReadOnlyList<string?> Partition)
{
    /// <summary>The rows of the file that are deleted; null for none.</summary>
    public DeletionVector? Deletes { get; init; }

    /// <summary>Its number in the snapshot, if metadata columns are read; otherwise null.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal int? Number { get; init; }

    /// <summary>Whether the source files of its rows are read, and listed beside it.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool HasParts { get; init; }

    /// <summary>How many <see cref="FileSlices"/> it has, if it was planned without its footer; otherwise 0.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int Slices { get; init; }

    /// <summary>Whether a log of this app names it, so that an erasure would evict it from a cache.</summary>
    internal bool IsOfOwnTable => FileVersion.LengthOf(ETag) is not null && !ConnectedName.Is(Path);

    /// <summary>See <see cref="ParquetSlice.Cacheable"/>. It is not stored.</summary>
    internal ObjectInfo? Cacheable { get; init; }
}
