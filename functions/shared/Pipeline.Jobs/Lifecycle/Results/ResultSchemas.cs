using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Passes the columns of a wide result by reference: the task hub limits the size of outputs, so they are stored with the
/// job, and its orchestration carries an empty list.</summary>
internal static class ResultSchemas
{
    // About 200 columns. Below this, a small job is spared a write.
    private const int MaxInlineBytes = 8 * 1024;

    /// <summary>Returns the columns for an activity's output: all of them if they are few, or else none, after storing them.</summary>
    public static async Task<IReadOnlyList<ResultColumn>> OffloadAsync(
        IObjectStore store, string jobId, IReadOnlyList<ResultColumn> columns, CancellationToken cancellationToken)
    {
        // Measured with the default encoder, which escapes the most.
        if (JsonSerializer.SerializeToUtf8Bytes(columns).Length <= MaxInlineBytes)
            return columns;
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(columns, StoredJson.Options));
        await store.WriteAsync(JobFiles.Container, JobFiles.Columns(jobId), json, WriteCondition.None, cancellationToken);
        return [];
    }

    /// <summary>Puts stored columns back into a job's output. It stays without them if they have expired, or a policy hides them.</summary>
    public static async Task<JobView> RestoreAsync(IObjectStore store, JobView job, CancellationToken cancellationToken)
    {
        if (job.Output is not { Columns.Count: 0 } output)
            return job;
        try
        {
            var columns = await store.ReadJsonAsync<List<ResultColumn>>(
                JobFiles.Container, JobFiles.Columns(job.Id), StoredJson.Options, cancellationToken);
            return job with { Output = output with { Columns = columns } };
        }
        catch (Exception e) when (e is ObjectNotFoundException or DamagedObjectException or DataPolicyException)
        {
            return job;
        }
    }
}
