using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The result that a batch job with <c>distribute</c> leaves for a command job.</summary>
/// <param name="Folder">Its folder in <see cref="JobFiles.Results"/>.</param>
/// <param name="Files">The paths of its files. No group is in two of them.</param>
/// <param name="Tasks">The min number of tasks that should share them.</param>
/// <param name="Sources">The lineage of its rows.</param>
/// <param name="IsTemporary">Whether a command job deletes the files when it has completed.</param>
internal sealed record DistributedResult(
    string Folder, IReadOnlyList<string> Files, int Tasks, IReadOnlyList<DataSource> Sources, bool IsTemporary)
{
    /// <summary>That of a job; null if it has none, or has not completed.</summary>
    public static async Task<DistributedResult?> FindAsync(IObjectStore store, string jobId, CancellationToken ct) =>
        (await store.FindJsonAsync<DistributedResult>(JobFiles.Container, PathOf(jobId), StoredJson.Options, ct))?.Value;

    public async Task WriteAsync(IObjectStore store, string jobId, CancellationToken ct)
    {
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(this, StoredJson.Options));
        await store.WriteAsync(JobFiles.Container, PathOf(jobId), json, WriteCondition.None, ct);
    }

    private static string PathOf(string jobId) => $"{jobId}/distributed.json";
}
