using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Starts compactions.</summary>
public sealed class CompactionFunctions(IEnumerable<IDatasetWriters> writers, DatasetCatalog datasets, DatasetListing listing, DatasetRetention retention, CompactionOptions options, TimeProvider time, ILogger<CompactionFunctions> logger)
{
    // To look at all datasets takes a listing of the whole container.
    private const int HourOfAll = 3;

    /// <summary>Looks every five minutes for datasets that have many small files: those that are written all the time, and once a day all. A compaction also
    /// removes files that no version needs any more, and the daily look rows whose time is over.</summary>
    [Function("CompactDatasets")]
    public async Task RunAsync([TimerTrigger("0 */5 * * * *")] TimerInfo timer, [DurableClient] DurableTaskClient client, CancellationToken cancellationToken)
    {
        foreach (var writer in writers)
        {
            foreach (var dataset in await writer.DatasetsAsync(cancellationToken))
            {
                var small = (await listing.ReadAsync(dataset, null, cancellationToken)).Count(f => f.Length < options.TargetBytes / 2);
                if (small >= options.MinFiles || await IsVacuumDueAsync(dataset, cancellationToken))
                    await StartAsync(client, dataset, cancellationToken);
            }
        }

        if (time.GetUtcNow() is not { Hour: HourOfAll, Minute: < 5 }) return;
        foreach (var dataset in await datasets.ListAsync(cancellationToken))
        {
            await SweepAsync(dataset.Name, cancellationToken);
            // A plain folder stays one until somebody changes it.
            if (dataset.Fault is null && await listing.Log.FindAsync(dataset.Name, cancellationToken) is not null) await StartAsync(client, dataset.Name, cancellationToken);
        }

        await new Transactions(datasets, listing, time).ExpireAsync(cancellationToken);
        await TemporaryTables.ExpireAsync(datasets.Store, time.GetUtcNow(), cancellationToken);
        await new RecycleBin(datasets, listing, time, TableDeletion.DefaultSettlesFor).ExpireAsync(cancellationToken);
    }

    /// <summary>Starts compacting a dataset now and returns 202.</summary>
    [Function("CompactDataset")]
    [RequiresRole(Role.Operator)]
    [Answers(202, typeof(CompactionStarted))]
    [MayFail(ProblemTypes.InvalidRequest)]
    public async Task<IActionResult> CompactAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/datasets/{name}/compact")] HttpRequest request,
        string name,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        await datasets.FindAsync(name, cancellationToken);
        var id = await StartAsync(client, name, cancellationToken);
        return Responses.Ok(new CompactionStarted(name, id, client.CreateHttpManagementPayload(id).StatusQueryGetUri), StatusCodes.Status202Accepted);
    }

    // Running totals leave replaced files, however few their table has.
    private async Task<bool> IsVacuumDueAsync(string dataset, CancellationToken cancellationToken) => time.GetUtcNow().Minute < 5
        && await listing.Log.FindAsync(dataset, cancellationToken) is { } table && TotalsTables.Is(table)
        && table.Removed.Count >= options.MinFiles;

    private async Task SweepAsync(string dataset, CancellationToken cancellationToken)
    {
        try
        {
            await retention.SweepAsync(dataset, cancellationToken);
        }
        catch (StorageException e)
        {
            // The others must not wait for it.
            logger.LogError("Could not remove expired rows from dataset '{Dataset}': {Reason}", dataset, e.Message);
        }
    }

    private static async Task<string> StartAsync(DurableTaskClient client, string dataset, CancellationToken cancellationToken)
    {
        var id = await OrchestrationId.FindAsync(client, "compact", dataset, cancellationToken);
        if (await client.StartOnceAsync(CompactionOrchestrator.Name, id, dataset, cancellationToken)) return id;
        try
        {
            await client.RaiseEventAsync(id, CompactionOrchestrator.Again, true, cancellationToken);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // It has ended meanwhile; anything worse fails here too.
            await client.StartOnceAsync(CompactionOrchestrator.Name, id, dataset, cancellationToken);
        }

        return id;
    }
}
