using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>What the file of a COPY TO was made from, and how healthy that was. It lies in the folder of its job.</summary>
/// <param name="Tables">The tables and views that the query read.</param>
/// <param name="Reads">Their versions, as far as they have any.</param>
/// <param name="Health">The <see cref="DigestOf">digest</see> of their issues; null for a file that shows none.</param>
internal sealed record ExportState(IReadOnlyList<string> Tables, IReadOnlyList<SourceRead> Reads, string? Health)
{
    public const string FileName = "/export.json";

    /// <summary>The version that the job has written; null for a job of an earlier release.</summary>
    public ExportVersion? Written { get; init; }

    /// <summary>Equal for equal issues. The detail of a missed target changes with the time, and is left out.</summary>
    public static string DigestOf(IEnumerable<HealthIssue> issues) => Fingerprint.Of([.. issues
        .Select(issue => $"{issue.Table} {issue.Cause.Predicate} {(issue.Cause == HealthCause.MissedTarget ? "" : issue.Detail)}")
        .Distinct().Order(StringComparer.Ordinal)]);

    /// <summary>That of a job; null if it has none.</summary>
    public static Task<ExportState?> FindAsync(IObjectStore store, string jobId, CancellationToken ct) =>
        WorkflowFiles.FindAsync<ExportState>(store, jobId + FileName, ct);

    public Task WriteAsync(IObjectStore store, string jobId, CancellationToken ct) => store.WriteAsync(
        JobFiles.Container, jobId + FileName, new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(this, StoredJson.Options)),
        WriteCondition.None, ct);
}

/// <summary>One version of an exported file.</summary>
/// <param name="File">The file, behind a connection.</param>
/// <param name="ETag">The file's ETag after the export.</param>
internal sealed record ExportVersion(ConnectedName File, string ETag)
{
    /// <summary>The file's name without its folders.</summary>
    public string Name() => File.Table[(File.Table.LastIndexOf('/') + 1)..];
}
