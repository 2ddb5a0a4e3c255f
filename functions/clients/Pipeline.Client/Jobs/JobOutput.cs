using System.Globalization;
using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>The output of a completed job.</summary>
/// <param name="Columns">The result columns, with their SQL types.</param>
/// <param name="Container">The container that stores the files, for example <c>results</c>.</param>
/// <param name="Files">The paths of the files in the container, in row order; at most the first 100.</param>
/// <param name="FileCount">The number of files.</param>
/// <param name="Rows">The total number of rows.</param>
/// <param name="Bytes">The total size in bytes.</param>
/// <param name="Statistics">Metrics of the run, for example <c>bytesRead</c> or <c>partialMs</c>.</param>
/// <param name="Artifacts">Additional output files such as images, as <c>container/path</c>; null if there are none.</param>
public sealed record JobOutput(
    IReadOnlyList<ResultColumn> Columns,
    string Container,
    IReadOnlyList<string> Files,
    int FileCount,
    long Rows,
    long Bytes,
    IReadOnlyDictionary<string, long> Statistics,
    IReadOnlyList<string>? Artifacts = null)
{
    /// <summary>Its statements' notices, and what was guessed, skipped or changed in the files that it read; null for none.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>How the scored rows differ from the model's training rows; null if they were not compared.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ColumnDrift>? Drift { get; init; }

    /// <summary>What a statement did, for people: <c>4 rows written (full refresh)</c>. Null for other jobs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Summary { get; init; }

    /// <summary>The rows that a statement wrote, changed or deleted. Null for DDL, and for other jobs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? RowsAffected { get; init; }

    /// <summary>True for a <c>COPY TO</c>, whose result only counts its file's rows and bytes. Null for other jobs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? IsExport { get; init; }

    /// <summary>For an export, a refresh or a report, the version that it read of each table in its query; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, long>? VersionsRead { get; init; }

    /// <summary>The paths of all files. Those that are not listed are named like the first one, with their own number at the end.</summary>
    internal IEnumerable<string> AllFiles()
    {
        const int End = 13; // 00000.parquet
        return Files.Concat(Enumerable.Range(Files.Count, Math.Max(0, FileCount - Files.Count)).Select(i => string.Create(CultureInfo.InvariantCulture, $"{Files[0][..^End]}{i:D5}.parquet")));
    }
}
