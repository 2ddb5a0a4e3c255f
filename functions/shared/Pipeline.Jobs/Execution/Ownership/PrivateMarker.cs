using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The file that marks a job as private, even after its table is renamed or dropped. It holds the owner's name.</summary>
internal static class PrivateMarker
{
    public static string PathOf(string jobId) => $"{jobId}/private";

    public static async Task<bool> ExistsAsync(IObjectStore store, string jobId, CancellationToken ct) =>
        await store.FindAsync(JobFiles.Container, PathOf(jobId), ct) is not null;
}
