using Azure.Storage.Blobs;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Notices when an upload to a dataset is over: its <c>_SUCCESS</c> marker has come, or nothing has come for a while. It then
/// writes an <see cref="UploadManifest"/>, which starts the jobs that subscribe to the dataset.</summary>
public sealed class UploadWatch(DatasetWriter writer, ImportReceipts receipts, Imports imports, UploadManifests manifests, ILogger<UploadWatch> logger)
{
    /// <summary>How long nothing may come before an upload without a marker counts as over.</summary>
    public static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(30);

    private const string Uploaded = "Uploaded";

    // Follows the name of the dataset in the input of a closing that no marker has started.
    private const string AfterPause = "/pause";

    // The history of one round; a large upload has many events.
    private const int EventsPerRound = 200;

    /// <summary>Reports a new blob to its dataset's watch. It binds a client, because a stream would download the blob, and fail if the
    /// blob has been deleted since.</summary>
    [Function("DatasetUpload")]
    public Task NoticeBlobAsync(
        [BlobTrigger("datasets/{path}", Connection = ObjectStoreFactory.DataAccount, Source = BlobTriggerSource.EventGrid)] BlobClient blob,
        string path,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) => NoticeAsync(Stream.Null, path, client, cancellationToken);

    /// <summary>Reports a blob to its dataset's watch, which starts with the first blob of an upload. The content is not read.</summary>
    public async Task NoticeAsync(Stream content, string path, DurableTaskClient client, CancellationToken cancellationToken)
    {
        var slash = path.IndexOf('/', StringComparison.Ordinal);
        // A blob beside the datasets' folders belongs to none.
        if (slash <= 0 || !ObjectName.IsSegment(path[..slash]) || !ArrivalFolder.IsDelivery(path))
            return;
        var file = await manifests.Store.FindAsync(DatasetFolders.Container, path, cancellationToken);
        if (file is not null && await manifests.WasAnnouncedAsync(path[..slash], file, cancellationToken)) return;
        // The note shows that the file is new, even if its time is old. Spark's files get theirs once they are committed.
        var needsNote = ArrivalFolder.IsCandidate(path) && TableFile.Is(path) && !CommitManifests.IsOfSpark(path) && receipts.CanNote(path);
        if (needsNote && !await receipts.NoteAsync(path, cancellationToken)) return;
        if (file is { IsRestored: false } && receipts.CanNote(path))
            await NotifiedFiles.TryListAsync(writer.Catalog, receipts.Lists, file, cancellationToken);
        await SignalAsync(client, path[..slash], EndsUpload(path), cancellationToken);
    }

    /// <summary>Whether an object says that all files of a delivery are there.</summary>
    internal static bool EndsUpload(string path) => SuccessMarkers.Is(path) || CommitManifests.IsOfStream(path);

    internal static string IdOf(string dataset) => OrchestrationId.Of("upload", dataset);

    /// <summary>Tells a dataset's watch that something has come, and whether that was the last of its upload.</summary>
    internal static async Task SignalAsync(DurableTaskClient client, string dataset, bool isLast, CancellationToken ct)
    {
        var id = IdOf(dataset);
        if (await client.StartOnceAsync(nameof(UploadWatch), id, dataset, ct))
            await client.WaitForInstanceStartAsync(id, ct);
        // Should the watch end between these two lines, this fails, the trigger fires again, and a new watch starts.
        await client.RaiseEventAsync(id, Uploaded, isLast, ct);
    }

    /// <summary>Waits for the end of the upload.</summary>
    [Function(nameof(UploadWatch))]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context, string dataset)
    {
        bool? isLast;
        for (var events = 0; (isLast = await NextAsync(context)) == false; events++)
        {
            if (events < EventsPerRound)
                continue;
            context.ContinueAsNew(dataset);
            return;
        }
        var input = isLast is null ? dataset + AfterPause : dataset;
        await context.CallActivityAsync(
            nameof(CloseUpload), input, TaskOptions.FromRetryPolicy(new RetryPolicy(5, TimeSpan.FromSeconds(1), 2)));

        // A blob's trigger may run after that of the marker, and its file then be noted too late for this closing.
        if (context.WaitForExternalEvent<bool>(Uploaded).IsCompleted)
            context.ContinueAsNew(dataset);
    }

    /// <summary>Lets the files join the dataset and tells of them; closing the same upload twice changes nothing.</summary>
    /// <remarks>A marker says that a delivery is whole, and names no file, so only then must the folder be listed.</remarks>
    [Function(nameof(CloseUpload))]
    public async Task CloseUpload([ActivityTrigger] string dataset, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(dataset);
        var isAfterPause = dataset.EndsWith(AfterPause, StringComparison.Ordinal);
        if (isAfterPause) dataset = dataset[..^AfterPause.Length];
        try
        {
            var loader = new ArrivalLoader(writer.Catalog, writer.Tables, receipts);
            var closing = isAfterPause
                ? loader.CommitNotifiedAsync(dataset, cancellationToken) : loader.CommitAsync(dataset, cancellationToken);
            if (await closing is not { } folder) return;
            // The import tells of the upload when it is done.
            if (!await imports.RequestAsync(folder, cancellationToken))
                await manifests.WriteAsync(dataset, cancellationToken);
        }
        catch (StorageException e) when (!e.IsTransient && e is not (ObjectNotFoundException or ConditionFailedException))
        {
            // The dataset itself cannot be read, which its queries and the list of datasets report.
            logger.LogWarning("Files uploaded to dataset '{Dataset}' could not be added: {Reason}", dataset, e.Message);
        }
    }

    // Whether the next blob ends its upload; null if none comes.
    private static async Task<bool?> NextAsync(TaskOrchestrationContext context)
    {
        try
        {
            return await context.WaitForExternalEvent<bool>(Uploaded, QuietPeriod);
        }
        catch (TaskCanceledException)
        {
            return null;
        }
    }
}
