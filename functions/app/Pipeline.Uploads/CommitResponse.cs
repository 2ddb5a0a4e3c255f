using Microsoft.AspNetCore.Mvc;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Answers a request that has changed a table. If storage fails by then, the committed version itself describes it.</summary>
internal static class CommitResponse
{
    /// <param name="committed">The new version; null if the request has made none.</param>
    /// <param name="describe">Reads the description from storage.</param>
    /// <param name="upload">What an upload has done.</param>
    /// <param name="notices">Who has gained or lost access.</param>
    public static async Task<IActionResult> CreateAsync(
        DeltaSnapshot? committed, Func<Task<DatasetView>> describe, UploadSummary? upload = null, IReadOnlyList<string>? notices = null)
    {
        DatasetView view;
        try
        {
            view = await describe();
        }
        catch (Exception e) when (committed is not null && e is not DataPolicyException && AfterCommit.IsOutage(e))
        {
            var bytes = committed.Files.Values.Sum(file => file.Size);
            view = new(committed.Dataset, committed.Files.Count, bytes, committed.Metadata.PartitionColumns, Version: committed.Version);
        }

        return Responses.Ok(view with { Upload = upload, Notices = notices });
    }
}
