using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Names the job that last wrote an exported file. A monthly report's job is rarely among the recent ones.</summary>
/// <param name="JobId">The job, which may have been deleted since.</param>
internal sealed record LastExport(string JobId)
{
    /// <summary>The folder of these records in <see cref="JobFiles.Container"/>. No job can have this id.</summary>
    public const string Folder = ".last-exports";

    /// <summary>The record of an entry of <see cref="DataUse.LeavesBy"/>; null if there is none.</summary>
    public static async Task<LastExport?> FindAsync(IObjectStore store, string destination, CancellationToken ct)
    {
        try
        {
            return await store.TryReadJsonAsync<LastExport>(JobFiles.Container, PathOf(destination), ct);
        }
        catch (DamagedObjectException)
        {
            return null; // The next export replaces the record.
        }
    }

    public Task WriteAsync(IObjectStore store, string destination, CancellationToken ct) =>
        WorkflowFiles.WriteAsync(store, PathOf(destination), this, ct);

    // A file's path may name a person, so only its hash is stored.
    private static string PathOf(string destination) => $"{Folder}/{Fingerprint.Of([destination])}.json";
}
