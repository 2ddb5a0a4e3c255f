using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Working state of the search for arrivals. Losing it costs requests, but loads nothing twice.</summary>
internal sealed class ArrivalState(IObjectStore store)
{
    private const string Container = "monitoring";
    private const string CutoffName = "cutoff";

    // What arrives during an upgrade is new.
    private static readonly TimeSpan s_upgradeTime = TimeSpan.FromHours(1);

    /// <summary>How far back a missing receipt or manifest shows a lost notification. On Azure, both expire after 30 days.</summary>
    public static TimeSpan ReceiptLifetime { get; } = TimeSpan.FromDays(28);

    /// <summary>
    /// The time before which blobs were an earlier version's to load. What that has missed may be months old, and may have been loaded
    /// by hand since, so it is listed and not loaded. In a store that no earlier version has used, no blob is that old.
    /// </summary>
    public async Task<DateTimeOffset> CutoffAsync(TimeProvider time, CancellationToken ct)
    {
        if (await ReadAsync<Cutoff>(CutoffName, ct) is { } stored) return stored.Time;
        var start = time.GetUtcNow() - s_upgradeTime;
        var wasUsed = await store.ListAsync(JobFiles.Container, "", ct).Concat(store.ListAsync(DatasetFolders.Container, "", ct))
            .AnyAsync(file => file.LastModified < start && IsOfApp(file), ct);
        var cutoff = new Cutoff(wasUsed ? start : DateTimeOffset.MinValue);
        await WriteAsync(CutoffName, cutoff, ct);
        return cutoff.Time;
    }

    /// <summary>A document; null if it is missing or corrupt.</summary>
    public async Task<T?> ReadAsync<T>(string name, CancellationToken ct) where T : class
    {
        try
        {
            return await store.ReadJsonAsync<T>(Container, PathOf(name), StoredJson.Options, ct);
        }
        catch (StorageException e) when (e is ObjectNotFoundException or DamagedObjectException)
        {
            return null;
        }
    }

    public async Task WriteAsync<T>(string name, T value, CancellationToken ct)
    {
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(value, StoredJson.Options));
        await store.WriteAsync(Container, PathOf(name), json, WriteCondition.None, ct);
    }

    public Task DeleteAsync(string name, CancellationToken ct) => store.DeleteAsync(Container, PathOf(name), ct);

    private static bool IsOfApp(ObjectInfo file) => file.Container == DatasetFolders.Container ? DeltaPath.IsOfLog(file.Path)
        : $"{file.Path.Split('/')[0]}/" is not (InboxFunctions.Folder or SubscriptionStore.Folder);

    private static string PathOf(string name) => $"arrivals/{name}.json";

    private sealed record Cutoff(DateTimeOffset Time);
}
