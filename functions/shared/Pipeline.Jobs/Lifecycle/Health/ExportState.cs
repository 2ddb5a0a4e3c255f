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

    // Equals no digest.
    private const string UnknownHealth = "";

    /// <summary>What the job has written; null for a job of an earlier release.</summary>
    public WrittenExport? File { get; init; }

    /// <summary>Equal for equal issues. The detail of a missed target changes with the time, and is left out.</summary>
    public static string DigestOf(IEnumerable<HealthIssue> issues) => Fingerprint.Of([.. issues
        .Select(issue => $"{issue.Table} {issue.Cause.Predicate} {(issue.Cause == HealthCause.MissedTarget ? "" : issue.Detail)}")
        .Distinct().Order(StringComparer.Ordinal)]);

    /// <summary>That of a job; null if it has none.</summary>
    public static Task<ExportState?> FindAsync(IObjectStore store, string jobId, CancellationToken ct) =>
        WorkflowFiles.FindAsync<ExportState>(store, jobId + FileName, ct);

    /// <summary>Stores the state, together with the writes of other attempts of its run.</summary>
    public async Task WriteAsync(IObjectStore store, string jobId, CancellationToken ct)
    {
        var (path, state, condition) = (jobId + FileName, this, WriteCondition.IfAbsent);
        while (true)
        {
            try
            {
                using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(state, StoredJson.Options));
                await store.WriteAsync(JobFiles.Container, path, json, condition, ct);
                return;
            }
            catch (ConditionFailedException)
            {
                var stored = await store.FindJsonAsync<ExportState>(JobFiles.Container, path, StoredJson.Options, ct);
                (state, condition) = (MergeWith(stored?.Value), WriteCondition.IfUnchanged(stored?.ETag));
            }
        }
    }

    // Attempts of one run write equal rows, but their workbooks may show different issues.
    private ExportState MergeWith(ExportState? other) => File is null || other?.File?.Run != File.Run ? this : this with
    {
        Health = other.Health == Health ? Health : UnknownHealth,
        File = File with { ETags = [.. other.File.ETags.Union(File.ETags)] },
    };
}
