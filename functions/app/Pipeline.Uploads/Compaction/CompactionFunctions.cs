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
    private static readonly TimeSpan s_vacuumInterval = TimeSpan.FromHours(1);

    /// <summary>
    /// Checks every five minutes which of the datasets that are written all the time have many small files. A compaction also removes files
    /// that no version needs any more. Tables that a swap has renamed get their own files.
    /// </summary>
    [Function("CompactDatasets")]
    public async Task RunAsync([TimerTrigger("0 */5 * * * *")] TimerInfo timer, [DurableClient] DurableTaskClient client, CancellationToken cancellationToken)
    {
        await CompleteCopiesAsync(cancellationToken);
        foreach (var writer in writers)
        {
            foreach (var dataset in await writer.DatasetsAsync(cancellationToken))
            {
                var small = (await listing.ReadAsync(dataset, null, cancellationToken)).Count(f => f.Length < options.TargetBytes / 2);
                if (small >= options.MinFiles || await IsVacuumDueAsync(client, dataset, cancellationToken))
                    await StartAsync(client, dataset, cancellationToken);
            }
        }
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

    internal async Task CompleteCopiesAsync(CancellationToken ct)
    {
        foreach (var table in await listing.Log.Copies.ListDueAsync(time.GetUtcNow(), ct))
        {
            try
            {
                await listing.Log.Copies.CompleteAsync(table, ct);
            }
            catch (StorageException e)
            {
                logger.LogError("Could not copy the files of dataset '{Dataset}': {Reason}", table, e.Message);
            }
        }
    }

    internal Task RemoveEmptyFoldersAsync(CancellationToken ct) => EmptyFolders.RemoveAsync(datasets.Store, ct);

    internal Task ExpireTransactionsAsync(CancellationToken ct) => new Transactions(datasets, time).ExpireAsync(ct);

    internal Task ExpireTemporaryTablesAsync(CancellationToken ct) => TemporaryTables.ExpireAsync(datasets.Store, time.GetUtcNow(), ct);

    internal Task ExpireDroppedTablesAsync(NameCursor cursor, CancellationToken ct) =>
        new RecycleBin(datasets, time).ExpireAsync(ct, cursor);

    internal Task ExpireVacantLogsAsync(NameCursor cursor, CancellationToken ct) =>
        new TableDeletion(datasets.Store, listing, time).ExpireAsync(datasets.Relations, ct, cursor);

    internal Task ExpireRowsAsync(NameCursor cursor, CancellationToken ct) =>
        ForEachDatasetAsync("remove expired rows from", cursor, dataset => retention.SweepAsync(dataset.Name, ct), ct);

    internal Task CompactAllAsync(DurableTaskClient client, NameCursor cursor, CancellationToken ct) =>
        ForEachDatasetAsync("compact", cursor, async dataset =>
        {
            // A plain folder stays one until somebody changes it.
            if (dataset.Fault is null && await listing.Log.FindAsync(dataset.Name, ct) is not null)
                await StartAsync(client, dataset.Name, ct);
        }, ct);

    // A transient error fails the run afterwards, so that it is repeated soon. Only the datasets that the cursor reaches are opened.
    private async Task ForEachDatasetAsync(string action, NameCursor cursor, Func<DatasetView, Task> run, CancellationToken ct) =>
        await cursor.ForEachAsync(await datasets.Relations.ListNamesAsync("", ct), async name =>
        {
            try
            {
                if (await datasets.Summaries.FindAsync(name, ct) is [{ Dataset: { } dataset }]) await run(dataset);
            }
            catch (StorageException e)
            {
                logger.LogError("Could not {Action} dataset '{Dataset}': {Reason}", action, name, e.Message);
                if (e.IsTransient) throw;
            }
        }, ct);

    // Running totals leave replaced files, however few their table has.
    private async Task<bool> IsVacuumDueAsync(DurableTaskClient client, string dataset, CancellationToken ct)
    {
        if (await listing.Log.FindAsync(dataset, ct) is not { } table || !TotalsTables.Is(table) || table.Removed.Count < options.MinFiles)
            return false;
        var last = await client.GetInstanceAsync(OrchestrationId.Of("compact", dataset), ct);
        return last is null || time.GetUtcNow() - last.LastUpdatedAt >= s_vacuumInterval;
    }

    private static async Task<string> StartAsync(DurableTaskClient client, string dataset, CancellationToken cancellationToken)
    {
        var id = OrchestrationId.Of("compact", dataset);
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
