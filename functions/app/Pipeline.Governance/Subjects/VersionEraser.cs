using System.Globalization;
using Microsoft.Extensions.Configuration;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>
/// Deletes the previous blob versions in the containers that hold people's data. All of them are deleted, not only those that the erasure
/// created: a file that a compaction or a user deleted yesterday may contain the value too. Soft delete keeps them recoverable for the
/// account's retention period. Without <see cref="Setting"/>, soft delete may be off, so they are only reported.
/// </summary>
internal sealed class VersionEraser(IObjectStore store, IConfiguration configuration, TimeProvider time)
{
    /// <summary>The data account's soft delete retention, in days.</summary>
    public const string Setting = "PipelineDataRetentionDays";

    // The service's limit.
    private const int MaxDays = 365;

    private static readonly (string Container, string Prefix)[] s_folders =
    [
        (DatasetFolders.Container, ""), (JobFiles.Container, ""), (JobFiles.Results, ""), ("quarantine", ""), ("stream-alerts", ""),
        (QuerySegment.Container, ""),
        ("stream-state", ""), ("streams", ""), (ScheduleStore.Container, ""), (SubjectVault.Container, SubjectVault.RequestFolder),
    ];

    /// <summary>Deletes them, after everything else was erased.</summary>
    /// <returns>What remains in the account, and until when.</returns>
    public async Task<IReadOnlyList<SubjectRest>> EraseAsync(CancellationToken cancellationToken)
    {
        if (!store.IsInAccount(DatasetFolders.Container)) return [];
        if (!int.TryParse(configuration[Setting], NumberStyles.None, CultureInfo.InvariantCulture, out var days) || days > MaxDays)
        {
            return [new SubjectRest("previous versions and soft-deleted copies of blobs, if the storage account retains them",
                $"until the account deletes them; or set {Setting} to its soft delete retention (0 to {MaxDays}) and erase again")];
        }

        var rest = new List<SubjectRest>();
        foreach (var (container, prefix) in s_folders)
        {
            try
            {
                await store.DeletePreviousVersionsAsync(container, prefix, cancellationToken);
            }
            catch (StorageException e) when (!e.IsTransient)
            {
                rest.Add(new SubjectRest($"previous blob versions, which could not be deleted: {e.Message}",
                    "until that is fixed; then erase again"));
            }
        }

        if (days > 0)
        {
            rest.Add(new SubjectRest("soft-deleted blobs and blob versions, which the storage account's administrators can restore",
                string.Create(CultureInfo.InvariantCulture, $"until {time.GetUtcNow().AddDays(days):yyyy-MM-dd} (UTC)")));
        }

        return rest;
    }
}
