using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Deletes the specs, results and working files of jobs that ended long ago, where the settings say how long they are kept. Datasets and models
/// that the jobs made stay.</summary>
public sealed partial class JobFileRetention(IObjectStore store, IConfiguration configuration, TimeProvider time, ILogger<JobFileRetention> logger)
{
    /// <summary>The setting that says how long the files of a job are kept after its end; without it they stay.</summary>
    public const string Setting = "PipelineResultRetention";

    /// <summary>Checks all jobs, which takes a listing of their whole container.</summary>
    public async Task SweepAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        if (RetentionSetting.Read(configuration, Setting) is not { } retention)
            return;
        var before = time.GetUtcNow() - retention;
        var removed = 0;
        await foreach (var job in OldAsync(before, cancellationToken))
        {
            var files = new List<ObjectInfo>();
            foreach (var (container, folder) in JobFiles.Folders(job))
                files.AddRange(await store.ListAsync(container, folder, cancellationToken).ToListAsync(cancellationToken));
            // It must outlive the error in the task hub.
            files.RemoveAll(file => file.Path == ErasedErrors.PathOf(job));
            // One that still runs may have waited for a long time.
            if (files.Exists(file => file.LastModified >= before) || await client.GetInstanceAsync(job, getInputsAndOutputs: false, cancellationToken) is { IsCompleted: false })
                continue;
            // The spec goes last: as long as it is there, the next call finds the job.
            foreach (var file in files.OrderBy(file => file.Path == JobFiles.Spec(job)))
                await store.DeleteAsync(file.Container, file.Path, cancellationToken);
            removed++;
        }
        if (removed > 0)
            LogRemoved(removed, before);
    }

    private async IAsyncEnumerable<string> OldAsync(DateTimeOffset before, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var file in store.ListAsync(JobFiles.Container, "", cancellationToken))
        {
            if (file.LastModified < before && file.Path.Split('/') is [var job, _] && JobFiles.IsJob(job) && file.Path == JobFiles.Spec(job))
                yield return job;
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Deleted the files of {Count} jobs that ended before {Before:u}")]
    private partial void LogRemoved(int count, DateTimeOffset before);
}
