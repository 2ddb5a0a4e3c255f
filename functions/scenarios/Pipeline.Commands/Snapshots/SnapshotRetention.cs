using System.Text;
using Microsoft.DurableTask.Client;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Deletes the snapshots that nobody has sent for a week and that nothing will run, and then unused chunks.</summary>
internal sealed class SnapshotRetention(IObjectStore governed, InPlaceAccess inPlace, TimeProvider time)
{
    public static readonly TimeSpan Retention = TimeSpan.FromDays(7);

    private const string Marker = $"{JobFiles.Snapshots}/swept";
    private const int DeletionsPerCheck = 256;

    private static readonly OrchestrationRuntimeStatus[] s_unfinished =
        [OrchestrationRuntimeStatus.Pending, OrchestrationRuntimeStatus.Running, OrchestrationRuntimeStatus.Suspended];

    // It reads the specs of all users and regions, but takes only the names of snapshots from them.
    private readonly IObjectStore _store = governed.Innermost();

    /// <summary>Sweeps at most once a day. An app that lives for one command never reaches the nightly timer.</summary>
    public async Task SweepIfDueAsync(DurableTaskClient client, CancellationToken ct)
    {
        if ((await _store.FindAsync(JobFiles.Container, Marker, ct))?.LastModified > time.GetUtcNow().AddDays(-1))
            return;
        await _store.PutAsync(Marker, time.GetUtcNow(), ct);
        await SweepAsync(client, ct);
    }

    public async Task SweepAsync(DurableTaskClient client, CancellationToken ct)
    {
        var cutoff = time.GetUtcNow() - Retention;
        var old = await _store.ListAsync(JobFiles.Container, $"{JobFiles.Snapshots}/", ct)
            .Where(blob => blob.LastModified < cutoff && blob.Path != Marker).Select(blob => blob.Path).ToListAsync(ct);
        if (old.Count == 0)
            return;
        var byKind = old.ToLookup(path => path.StartsWith(SnapshotStore.Manifests, StringComparison.Ordinal));
        foreach (var path in byKind[true].Except(await FindPinnedAsync(client, ct)))
        {
            var manifest = await FindManifestAsync(path, ct);
            if ((await _store.FindAsync(JobFiles.Container, path, ct))?.LastModified >= cutoff)
                continue;
            if (manifest?.Pass is { } pass && inPlace.PassFolder is { } folder)
                LocalPass.Delete(folder, pass);
            await _store.DeleteAsync(JobFiles.Container, path, ct);
        }

        var live = new HashSet<string>();
        await MarkAsync(live, ct);
        foreach (var batch in byKind[false].Except(live).ToList().Chunk(DeletionsPerCheck))
        {
            // A manifest may have arrived meanwhile.
            await MarkAsync(live, ct);
            await Parallel.ForEachAsync(batch.Where(path => !live.Contains(path)), CommandFiles.Concurrently(ct),
                async (path, token) => await _store.DeleteAsync(JobFiles.Container, path, token));
        }
    }

    private async Task<Manifest?> FindManifestAsync(string path, CancellationToken ct) =>
        await _store.TryReadAllAsync(JobFiles.Container, path, ct) is { } json ? Manifest.Parse(json) : null;

    // Adds the paths of all manifests and of their chunks.
    private async Task MarkAsync(HashSet<string> live, CancellationToken ct)
    {
        await foreach (var blob in _store.ListAsync(JobFiles.Container, SnapshotStore.Manifests, ct))
        {
            if (!live.Add(blob.Path) || await FindManifestAsync(blob.Path, ct) is not { } manifest)
                continue;
            var area = SnapshotStore.AreaOf(blob.Path[SnapshotStore.Manifests.Length..]);
            live.UnionWith(manifest.Files.SelectMany(file => file.Chunks).Select(hash => SnapshotStore.ChunkPath(area, hash)));
        }
    }

    // The manifests of schedules, subscriptions and unfinished jobs.
    private async Task<HashSet<string>> FindPinnedAsync(DurableTaskClient client, CancellationToken ct)
    {
        var specs = await _store.ListAsync(ScheduleStore.Container, "", ct)
            .Concat(_store.ListAsync(JobFiles.Container, SubscriptionStore.Folder, ct))
            .Select(blob => (blob.Container, blob.Path)).ToListAsync(ct);
        await foreach (var job in client.GetAllInstancesAsync(new OrchestrationQuery(Statuses: s_unfinished)).WithCancellation(ct))
        {
            if (job.Name is CommandOrchestrator.Name or WorkflowOrchestrator.Name && JobId.Fault(job.InstanceId) is null)
                specs.Add((JobFiles.Container, JobFiles.Spec(job.InstanceId)));
        }
        var pinned = new HashSet<string>();
        foreach (var (container, path) in specs)
        {
            var text = Encoding.UTF8.GetString(await _store.TryReadAllAsync(container, path, ct) ?? []);
            pinned.UnionWith(SnapshotStore.NamesIn(text).Select(name => SnapshotStore.Manifests + name));
        }
        return pinned;
    }
}
