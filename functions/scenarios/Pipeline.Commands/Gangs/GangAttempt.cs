using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>The blobs of one start of a gang. A host that outlives its attempt writes only here, where nobody reads any more.</summary>
internal sealed class GangAttempt(IObjectStore store, JobRun run, int number)
{
    public string Folder { get; } = $"{run.Gang()}{CommandFiles.Number(number)}/";

    /// <summary>The folder of the results of the hosts that have succeeded.</summary>
    public string Results => $"{Folder}results/";

    /// <summary>The <see cref="Checkpoint"/> that it starts from.</summary>
    public string Start => $"{Folder}start.json";

    /// <summary>The latest <see cref="Checkpoint"/> that it has saved.</summary>
    public string Saved => $"{Folder}saved.json";

    /// <summary>The reason why its hosts must stop.</summary>
    public string Stop => $"{Folder}stop.json";

    public string ResultOf(int host) => $"{Results}{CommandFiles.Number(host)}.json";

    public string StateOf(int host) => $"{Folder}hosts/{CommandFiles.Number(host)}.json";

    public string SnapshotsOf(int host) => $"{Folder}snapshots/{CommandFiles.Number(host)}/";

    public string SnapshotOf(int host, int version) => $"{SnapshotsOf(host)}{CommandFiles.Number(version)}.tar";

    /// <summary>Tells its hosts to stop.</summary>
    /// <returns>The first reason that anybody gave.</returns>
    public Task<string> StopAsync(string reason, CancellationToken ct) => store.GetOrAddAsync(Stop, reason, ct);

    public async Task<bool> IsStoppedAsync(CancellationToken ct) =>
        await store.FindAsync(JobFiles.Container, Stop, ct) is not null;

    /// <summary>Stops it, and returns the checkpoint to continue from. In this order, as a running attempt deletes old ones.</summary>
    public async Task<Checkpoint?> EndAsync(CancellationToken ct)
    {
        await StopAsync("A host was lost.", ct);
        return await store.FindAsync<Checkpoint>(Saved, ct) ?? await store.FindAsync<Checkpoint>(Start, ct);
    }
}

/// <summary>The checkpoint folders of all hosts at one instant.</summary>
/// <param name="Key">See <see cref="CommandPlan.KeyOf"/>.</param>
/// <param name="Layers">For each attempt that saved one, each host's tar file of what it had changed; null if nothing.</param>
internal sealed record Checkpoint(string Key, IReadOnlyList<IReadOnlyList<string?>> Layers)
{
    /// <summary>The last one of a run; null if it has no gang that has started.</summary>
    public static async Task<Checkpoint?> FindLatestAsync(IObjectStore store, JobRun run, CancellationToken ct)
    {
        // Listed by attempt; in each, what it has saved replaces what it started from.
        var latest = await store.ListAsync(JobFiles.Container, run.Gang(), ct)
            .Where(blob => Path.GetFileName(blob.Path) is "saved.json" or "start.json")
            .OrderBy(blob => Path.GetDirectoryName(blob.Path), StringComparer.Ordinal)
            .ThenBy(blob => Path.GetFileName(blob.Path) == "saved.json")
            .LastOrDefaultAsync(ct);
        var checkpoint = latest is null ? null : await store.FindAsync<Checkpoint>(latest.Path, ct);
        // A runner may have written it, and the app copies and serves what it names.
        var snapshots = checkpoint?.Layers.SelectMany(layer => layer).OfType<string>() ?? [];
        return snapshots.All(path => path.StartsWith(run.Gang(), StringComparison.Ordinal))
            ? checkpoint
            : throw new StorageException($"The checkpoint of job '{run.JobId}' is corrupt: it names files of another run.");
    }
}
