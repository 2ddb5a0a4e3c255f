using System.Text;

namespace Pipeline.Storage;

/// <summary>Lists the commits and checkpoints of a Delta log, in version order.</summary>
internal static class DeltaLogListing
{
    // Object stores list by prefix, so the log is listed in blocks of versions that differ only in their last three digits.
    private const int BlockDigits = 3;
    private const long BlockSize = 1_000;

    /// <summary>The whole log.</summary>
    public static Task<LogFolder> AllAsync(IObjectStore store, string dataset, CancellationToken ct) =>
        ListAsync(store, dataset, $"{dataset}/{DeltaPath.Log}/", ct);

    /// <inheritdoc cref="LogFolder.Start"/>
    public static async Task<long> StartAsync(IObjectStore store, string dataset, CancellationToken ct) =>
        (await ListAsync(store, dataset, DeltaPath.StartMarkers(dataset), ct)).Start;

    /// <summary>
    /// What the latest version needs: the log from <c>_last_checkpoint</c> on, or all of it if that hint is missing or stale.
    /// </summary>
    public static async Task<LogFolder> FromLastCheckpointAsync(IObjectStore store, string dataset, CancellationToken ct)
    {
        if (await HintAsync(store, dataset, ct) is not { } checkpoint)
            return await AllAsync(store, dataset, ct);
        var log = new List<(DeltaLogFile File, ObjectInfo Info)>();
        for (var version = checkpoint; ; version += BlockSize)
        {
            var block = await ListAsync(store, dataset, DeltaPath.Commit(dataset, version)[..^(BlockDigits + ".json".Length)], ct);
            if (block.Entries.Count == 0)
                break;
            log.AddRange(block.Entries.Where(entry => entry.File.Version >= checkpoint));
        }

        var parts = log.Select(entry => entry.File).Where(file => file.IsCheckpoint && file.Version == checkpoint);
        return parts.GroupBy(file => file.Parts).Any(files => files.Count() >= files.Key)
            ? new LogFolder(dataset, log.ConvertAll(entry => entry.Info)) : await AllAsync(store, dataset, ct);
    }

    /// <summary>The version in <c>_last_checkpoint</c>; null if that is missing or corrupt. The checkpoint may not exist.</summary>
    public static async Task<long?> HintAsync(IObjectStore store, string dataset, CancellationToken ct)
    {
        var json = await store.TryReadAllAsync(DatasetFolders.Container, DeltaPath.LastCheckpoint(dataset), ct);
        var version = ForeignJson.TryParse<Hint>(Encoding.UTF8.GetString(json ?? []), StoredJson.Options)?.Version;
        return version is >= 0 and < long.MaxValue / 2 ? version : null;
    }

    private static async Task<LogFolder> ListAsync(IObjectStore store, string dataset, string prefix, CancellationToken ct) =>
        new(dataset, await store.ListAsync(DatasetFolders.Container, prefix, ct).ToListAsync(ct));

    private sealed record Hint(long? Version);
}
