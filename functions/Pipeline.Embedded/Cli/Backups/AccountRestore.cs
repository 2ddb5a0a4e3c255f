using Pipeline.Embedded.Cluster;
using Pipeline.Embedded.Durable;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Triggers;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Backups;

/// <summary>Moves the store and the job list of an extracted backup into empty accounts. Keys and event hubs stay in the folder.</summary>
internal sealed class AccountRestore(AppAccounts accounts, BackupManifest manifest)
{
    /// <exception cref="CliException">The accounts have an app, other than a part of this backup.</exception>
    public async Task EnsureEmptyAsync(CancellationToken ct)
    {
        if (await accounts.Cluster.ReadAsync<RestoreMarker>(RestoreMarker.Path, ct) == new RestoreMarker(manifest.CreatedAt)) return;
        var used = await (await accounts.ListContainersAsync(ct)).Append(accounts.Cluster.Container.Name).ToAsyncEnumerable()
            .Where((name, token) => accounts.ListAsync(name, token).AnyAsync(token)).FirstOrDefaultAsync(ct);
        if (used is not null || (accounts.Instances is { } table && await table.ReadAsync(null, ct) is { Count: > 0 }))
        {
            throw new CliException(CliFault.Conflict(
                $"{accounts.Name} is not empty ({used ?? "its task hub"}), and a restore never overwrites.",
                "Use a new account, and restore before the app's first start."));
        }
    }

    /// <returns>The jobs that were moved; null if the settings name no task hub, so that it stays in the folder too.</returns>
    public async Task<IReadOnlyList<InstanceRow>?> MoveAsync(string folder, CancellationToken ct)
    {
        await accounts.Cluster.WriteAsync(RestoreMarker.Path, new RestoreMarker(manifest.CreatedAt), ct);
        var store = new DirectoryObjectStore(Path.Combine(folder, FolderSnapshot.Store));
        var files = Directory.CreateDirectory(store.Root).GetDirectories().Where(container => !container.Name.StartsWith('.'))
            .ToAsyncEnumerable().SelectMany(container => store.ListAsync(container.Name, "", ct));
        await Parallel.ForEachAsync(
            files, new ParallelOptions { MaxDegreeOfParallelism = AppAccounts.Parallelism, CancellationToken = ct }, async (file, token) =>
            {
                await using var content = await store.OpenReadAsync(file.Container, file.Path, token);
                await accounts.Of(file.Container).RestoreAsync(file, content, token);
            });
        PortableFile.DeleteFolder(store.Root);

        List<InstanceRow>? jobs = null;
        if (accounts.Instances is { } table)
        {
            var hub = Path.Combine(folder, HostSettings.TaskHubFile(accounts.HubName));
            jobs = JobList.Of(InstanceFile.Read(hub, null), manifest.CreatedAt);
            await table.WriteAsync(jobs, ct);
            foreach (var file in Directory.GetFiles(folder, "taskhub-*").Concat(Directory.GetFiles(folder, TriggerState.FileName)))
                PortableFile.Delete(file);
        }

        await accounts.Cluster.DeleteAsync(RestoreMarker.Path, ct);
        return jobs;
    }
}
