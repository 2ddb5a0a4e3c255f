using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Inspects the folders that have changed since the last sweep, and signals the watch of those that need it.</summary>
internal sealed partial class DatasetSweep(
    DatasetCatalog catalog, TableCommitter tables, ImportReceipts receipts, Imports imports, UploadManifests manifests,
    IConfiguration configuration, ILogger<DatasetSweep> logger)
{
    private const string StateName = "datasets";

    // A folder that gets a file every few seconds is never quiet.
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromHours(1);

    // Waiting for the watches lets the same sweep start the jobs that follow.
    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(40);

    private readonly ArrivalState _state = new(catalog.Store);

    private enum Progress
    {
        /// <summary>Nothing is to be done until the folder changes.</summary>
        Settled,

        /// <summary>The next whole sweep inspects it again.</summary>
        Waiting,

        /// <summary>Its files are being loaded.</summary>
        Loading,
    }

    /// <summary>The most objects of a sweep of all datasets at once. Blob storage lists about 5,000 a second.</summary>
    public long MaxObjects { get; set; } = 100_000;

    /// <summary>The datasets that a sweep in parts must visit, including those that were deleted since the last one.</summary>
    public async Task<List<string>> ListNamesAsync(CancellationToken ct)
    {
        var stored = await _state.ReadAsync<Dictionary<string, SettledFolder>>(StateName, ct) ?? [];
        var folders = await catalog.Store.ListFoldersAsync(DatasetFolders.Container, "", ct);
        return [.. folders.Union(stored.Keys).Where(ObjectName.IsSegment)];
    }

    /// <param name="client">The task hub.</param>
    /// <param name="only">The datasets to sweep; null for all, which does nothing beyond <see cref="MaxObjects"/>.</param>
    /// <param name="ct">Cancels the sweep.</param>
    /// <returns>The number of listed objects, and the datasets whose files are being loaded.</returns>
    public async Task<(long Objects, List<string> Unfinished)> RunAsync(
        DurableTaskClient client, IReadOnlyList<string>? only, CancellationToken ct)
    {
        var stored = await _state.ReadAsync<Dictionary<string, SettledFolder>>(StateName, ct) ?? [];
        var (objects, digests) = await ListAsync(only, ct);
        if (only is null && objects > MaxObjects) return (objects, []);
        // A folder that has lost its last file is inspected once more.
        digests = digests.Where(one => one.Value != FolderDigest.Empty
            || stored.GetValueOrDefault(one.Key) is { Digest: not FolderDigest.Empty }).ToDictionary();
        var settled = stored.Where(one => only?.Contains(one.Key) == false || digests.ContainsKey(one.Key)).ToDictionary();
        var unfinished = new List<string>();
        var watches = new List<string>();
        var backfill = new HashBackfill(catalog, tables);
        foreach (var (dataset, digest) in digests)
        {
            var last = stored.GetValueOrDefault(dataset);
            if (last is { IsHashed: true } && last.Digest == digest) continue;
            var announced = last?.LastDelivery ?? DateTimeOffset.MinValue;
            try
            {
                if (await new ArrivalInspector(catalog, receipts).InspectAsync(dataset, ct) is not { } folder) continue;
                var progress = await AdvanceAsync(client, folder, announced, watches, ct);
                var isHashed = last is { IsHashed: true } || await backfill.RunAsync(folder, ct);
                if (progress == Progress.Loading || !isHashed) unfinished.Add(dataset);
                if (progress == Progress.Settled) settled[dataset] = new SettledFolder(digest, LastDeliveryTo(folder), isHashed);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                LogNotSwept(dataset, e.Message);
                // The list of datasets shows these errors, and each denial is audited.
                if (e is DataPolicyException or InvalidObjectNameException)
                    settled[dataset] = new SettledFolder(digest, announced, IsHashed: true);
            }
        }

        foreach (var deleted in stored.Keys.Except(settled.Keys)) await _state.DeleteAsync(ReceiptIndex.NameOf(deleted), ct);
        if (!settled.ToHashSet().SetEquals(stored)) await _state.WriteAsync(StateName, settled, ct);
        await WaitAsync(client, watches, ct);
        return (objects, unfinished);
    }

    private static DateTimeOffset LastDeliveryTo(ArrivalFolder folder) =>
        folder.Delivered.Select(file => file.LastModified).DefaultIfEmpty().Max();

    // With a marker after its last file, or after a pause.
    private static bool HasEnded(ArrivalFolder folder)
    {
        if (folder.Ready.Count == 0) return true;
        var last = folder.Ready.Max(file => file.LastModified);
        return folder.Now - last >= UploadWatch.QuietPeriod || IsOverdue(folder)
            || folder.Delivered.Any(file => UploadWatch.EndsUpload(file.Path) && file.LastModified >= last);
    }

    private static bool IsOverdue(ArrivalFolder folder) => folder.Ready.Any(file => folder.Now - file.LastModified >= s_maxDelay);

    private async Task<(long Objects, Dictionary<string, string> Digests)> ListAsync(IReadOnlyList<string>? only, CancellationToken ct)
    {
        var folders = new Dictionary<string, FolderDigest>(StringComparer.Ordinal);
        var objects = 0L;
        foreach (var prefix in only?.Select(dataset => $"{dataset}/") ?? [""])
        {
            await foreach (var file in catalog.Store.ListAsync(DatasetFolders.Container, prefix, ct))
            {
                if (++objects > MaxObjects && only is null) return (objects, []);
                if (file.Path.Split('/', 2) is not [var dataset, _] || ProbeDataset.IsSkipped(dataset, configuration)) continue;
                if (!folders.TryGetValue(dataset, out var digest)) folders[dataset] = digest = new FolderDigest(dataset);
                digest.Add(file);
            }
        }

        var now = catalog.Time.GetUtcNow();
        return (objects, folders.ToDictionary(one => one.Key, one => one.Value.At(now)));
    }

    private async Task<Progress> AdvanceAsync(
        DurableTaskClient client, ArrivalFolder folder, DateTimeOffset announced, List<string> watches, CancellationToken ct)
    {
        await imports.RecoverAsync(client, folder, ct);
        var id = UploadWatch.IdOf(folder.Dataset);
        var watch = await client.GetInstanceAsync(id, ct);
        var hasFailed = watch?.RuntimeStatus == OrchestrationRuntimeStatus.Failed;
        if (watch is { IsCompleted: false } && !(folder.HasWork && HasEnded(folder))) return Progress.Loading;
        if (folder.HasWork || hasFailed || await IsUnannouncedAsync(folder, announced, ct))
        {
            await UploadWatch.SignalAsync(client, folder.Dataset, HasEnded(folder), ct);
            watches.Add(id);
            return hasFailed ? Progress.Waiting : Progress.Loading;
        }

        if (folder.Importing.Count > 0) return Progress.Loading;
        return folder.HasHeldFiles || folder.Unloaded.Values.Any(entry => !entry.IsNotified) ? Progress.Waiting : Progress.Settled;
    }

    // A compaction or a stream also changes the files, but must start no subscriber.
    private async Task<bool> IsUnannouncedAsync(ArrivalFolder folder, DateTimeOffset announced, CancellationToken ct)
    {
        var last = LastDeliveryTo(folder);
        return folder.Importing.Count == 0 && last > announced && last >= folder.Cutoff && folder.Now - last < ArrivalState.ReceiptLifetime
            && await manifests.IsMissingAsync(folder.Dataset, last, ct);
    }

    private async Task WaitAsync(DurableTaskClient client, List<string> watches, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(s_maxWait, catalog.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, ct);
        Task all = Task.WhenAll(watches.Select(id => client.WaitForInstanceCompletionAsync(id, either.Token)));
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(1, LogLevel.Warning, "Could not check dataset '{Dataset}' for copied files: {Reason}")]
    private partial void LogNotSwept(string dataset, string reason);

    /// <param name="Digest">The folder's <see cref="FolderDigest"/> when nothing was left to do.</param>
    /// <param name="LastDelivery">The time of its newest file or marker, of which its subscribers know.</param>
    /// <param name="IsHashed">Whether the <see cref="HashBackfill"/> has nothing left to do there.</param>
    private sealed record SettledFolder(string Digest, DateTimeOffset LastDelivery, bool IsHashed = false);
}
