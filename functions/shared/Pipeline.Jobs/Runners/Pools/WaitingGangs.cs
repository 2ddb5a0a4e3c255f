using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>A gang that has found too few free runners.</summary>
/// <param name="Pools">The pools that may run it.</param>
/// <param name="Hosts">The number of runners that it needs.</param>
/// <param name="Needs">What it reserves on each.</param>
/// <param name="SeenAt">When it last looked for them.</param>
internal sealed record WaitingGang(IReadOnlyList<string> Pools, int Hosts, Resources Needs, DateTimeOffset SeenAt);

/// <summary>Stores a blob for each waiting gang. A gang has no offers until its runners are chosen, so no queue shows it.</summary>
internal sealed class WaitingGangs(IObjectStore store, TimeProvider time) : IJobRemains
{
    private const string Folder = "gangs/";

    // A gang looks for runners every 15 seconds.
    private static readonly TimeSpan s_retention = TimeSpan.FromMinutes(1);

    public Task NoteAsync(string jobId, WaitingGang gang, CancellationToken ct) =>
        store.WriteJsonAsync(RunnerFiles.Container, PathOf(jobId), gang, JsonSerializerOptions.Web, ct);

    public Task RemoveAsync(string jobId, CancellationToken cancellationToken) =>
        store.DeleteAsync(RunnerFiles.Container, PathOf(jobId), cancellationToken);

    /// <summary>Returns the gangs that still wait, and deletes the blobs of the others.</summary>
    public async Task<List<WaitingGang>> ListAsync(CancellationToken ct)
    {
        var blobs = await store.ListAsync(RunnerFiles.Container, Folder, ct).ToListAsync(ct);
        return [.. (await Concurrent.SelectAsync(blobs, blob => ReadOrDeleteAsync(blob, ct), ct)).OfType<WaitingGang>()];
    }

    private static string PathOf(string jobId) => $"{Folder}{jobId}.json";

    private async Task<WaitingGang?> ReadOrDeleteAsync(ObjectInfo blob, CancellationToken ct)
    {
        var gang = await store.TryReadJsonAsync<WaitingGang>(blob.Container, blob.Path, ct);
        if (gang is null || time.GetUtcNow() - gang.SeenAt <= s_retention)
            return gang;
        await store.DeleteIfMatchAsync(blob.Container, blob.Path, blob.ETag, ct);
        return null;
    }
}
