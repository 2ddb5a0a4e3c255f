using Pipeline.Embedded.Cluster;
using Pipeline.Embedded.Durable;
using Pipeline.Embedded.Hosting;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Backups;

/// <summary>Fills a snapshot from storage accounts, in the layout of an app's folder: the blobs, the job list and the event hubs.</summary>
/// <param name="accounts">The app's accounts.</param>
/// <param name="root">The app's folder on this machine, which may have its keys, its event hubs and its task hub.</param>
/// <param name="time">The clock.</param>
internal sealed class AccountSnapshot(AppAccounts accounts, string root, TimeProvider time)
{
    private static readonly TimeSpan s_maxClockSkew = TimeSpan.FromMinutes(5);

    private string HubFile => HostSettings.TaskHubFile(accounts.HubName);

    /// <summary>Whether the app has pseudonym keys.</summary>
    public bool UsesPseudonyms { get; private set; }

    /// <summary>The jobs that were taken.</summary>
    public IReadOnlyList<InstanceRow> Jobs { get; private set; } = [];

    /// <exception cref="CliException">It cannot be consistent or complete.</exception>
    public async Task FillAsync(FolderSnapshot snapshot, string shuffleHub, bool pseudonymKeys, CancellationToken ct)
    {
        if (Directory.Exists(Path.Combine(root, FolderSnapshot.Store)))
        {
            throw new CliException(CliFault.Usage(
                $"The settings name a storage account, but {root} has a store of its own, so its jobs and keys may be another app's.",
                "To back up the account, specify a member's folder or a new one with --root DIR. To back up the folder, unset "
                    + "AzureWebJobsStorage and PipelineStorage."));
        }

        if ((await accounts.ListContainersAsync(ct)).Count == 0)
            throw new CliException(CliFault.NotFound($"There is nothing to back up: {accounts.Name} has no containers of an app."));
        await accounts.EnsureAreWholeAsync(ct);
        var hasHubs = await HasHubsAsync(ct);
        UsesPseudonyms = await accounts.ListAsync(PseudonymKeys.Container, ct).AnyAsync(ct);

        // Only the jobs that can still change are read while writes wait.
        var began = time.GetUtcNow();
        var earlier = await ReadInstancesAsync(null, ct);
        var since = earlier.Where(row => row.Status.IsLive()).Select(row => new DateTimeOffset(row.Info.CreatedAt)).Append(began).Min();
        var blobs = await new AccountMirror(accounts, snapshot.Staging, pseudonymKeys).CopyAsync(async () =>
        {
            var recent = await ReadInstancesAsync(since - s_maxClockSkew, ct);
            Jobs = JobList.Of([.. earlier.Where(row => !row.Status.IsLive()), .. recent], time.GetUtcNow());
            snapshot.Clear();
            if (hasHubs) snapshot.AddEventHubs(shuffleHub);
        }, ct);

        EnsureRestorable(blobs.Keys);
        foreach (var (blob, file) in blobs)
            snapshot.AddStaged($"{FolderSnapshot.Store}/{blob.Container}/{blob.Path}", file, blob.LastModified);
        var (etags, jobs) = (Path.Combine(snapshot.Staging, "etags"), Path.Combine(snapshot.Staging, HubFile));
        RestoredFiles.Write(etags, blobs.Keys);
        snapshot.AddStaged($"{FolderSnapshot.Store}/{RestoredFiles.Path}", etags, began);
        InstanceFile.Create(jobs, Jobs);
        snapshot.AddStaged(HubFile, jobs, began);
    }

    private static void EnsureRestorable(IEnumerable<ObjectInfo> blobs)
    {
        var paths = blobs.Select(blob => $"{blob.Container}/{blob.Path}").ToHashSet(StringComparer.Ordinal);
        foreach (var path in paths)
        {
            if (!ForeignName.IsUnixFile(path[(path.IndexOf('/') + 1)..]))
            {
                throw new CliException(CliFault.Conflict(
                    $"The blob '{Rendering.Shown.Text(path)}' could not be restored, as no file can have its name.",
                    "Remove it with 'datasets delete NAME --file PATH' or a storage tool, and copy it under another name."));
            }

            for (var end = path.LastIndexOf('/'); end > 0; end = path.LastIndexOf('/', end - 1))
            {
                if (paths.Contains(path[..end]))
                {
                    throw new CliException(CliFault.Conflict(
                        $"'{Rendering.Shown.Text(path[..end])}' is both a blob and a folder of blobs.", "Rename or delete that blob."));
                }
            }
        }
    }

    private async Task<List<InstanceRow>> ReadInstancesAsync(DateTimeOffset? createdFrom, CancellationToken ct) =>
    [
        .. InstanceFile.Read(Path.Combine(root, HubFile), createdFrom),
        .. (accounts.Instances is { } table ? await table.ReadAsync(createdFrom, ct) : null) ?? [],
    ];

    // The streams' state is only right together with the hubs that they read and shuffle through.
    private async Task<bool> HasHubsAsync(CancellationToken ct)
    {
        var id = Path.Combine(root, FolderSnapshot.EventHubs, "id");
        if (await accounts.Cluster.ReadAsync<EventHubsLocation>(EventHubsLocation.Path, ct) is not { } hubs
            || (File.Exists(id) && PortableFile.ReadAllText(id) == hubs.Id))
            return true;
        if ((await new DefinitionStore(accounts.Of(DefinitionStore.Container)).ListAsync(ct)).Count == 0) return false;
        throw new CliException(CliFault.Usage(
            $"The cluster's event hubs are in the folder of member {hubs.Member}, and its streams cannot be restored without them.",
            $"Run the backup on {hubs.Machine}, with that folder as --root."));
    }
}
