using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>How stale a table may be.</summary>
/// <param name="Dataset">The table.</param>
/// <param name="TableId">The id in its log. A later table of the same name does not inherit the target.</param>
/// <param name="MaxStaleness">The target.</param>
internal sealed record FreshnessTarget(string Dataset, string TableId, TimeSpan MaxStaleness);

/// <summary>Stores freshness targets in one folder, so that monitoring finds them without opening every table.</summary>
internal sealed partial class FreshnessTargets(IObjectStore store)
{
    // No schedule can have this name.
    private const string Folder = "_freshness/";

    /// <summary>Reads a duration such as <c>2 hours</c> or <c>2h</c>.</summary>
    /// <exception cref="StorageException">It is not one.</exception>
    public static TimeSpan Parse(string text) =>
        Duration.TryParse(UnitWord().Replace(text.Trim().ToLowerInvariant(), unit => unit.Value[..1]), out var target) && target.Ticks > 0
            ? target
            : throw new StorageException("FRESHNESS takes a positive integer with seconds, minutes, hours or days, such as '2 hours'.");

    /// <summary>The paths of all targets, with their datasets.</summary>
    public IAsyncEnumerable<(string Path, string Dataset)> ListAsync(CancellationToken ct) =>
        store.ListAsync(ScheduleStore.Container, Folder, ct).Select(file => (file.Path, file.Path.Split('/')[1]));

    public async Task<FreshnessTarget?> FindAsync(string path, CancellationToken ct) =>
        (await store.FindJsonAsync<FreshnessTarget>(ScheduleStore.Container, path, StoredJson.Options, ct))?.Value;

    public Task<FreshnessTarget?> FindAsync(DeltaSnapshot table, CancellationToken ct) =>
        FindAsync(PathOf(table.Dataset, table.Metadata.Id), ct);

    public Task SetAsync(DeltaSnapshot table, TimeSpan maxStaleness, CancellationToken ct)
    {
        var target = new FreshnessTarget(table.Dataset, table.Metadata.Id, maxStaleness);
        var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(target, StoredJson.Options));
        return store.WriteAsync(ScheduleStore.Container, PathOf(target.Dataset, target.TableId), json, WriteCondition.None, ct);
    }

    public Task DeleteAsync(string dataset, string tableId, CancellationToken ct) =>
        store.DeleteAsync(ScheduleStore.Container, PathOf(dataset, tableId), ct);

    private static string PathOf(string dataset, string tableId) => $"{Folder}{dataset}/{Fingerprint.Of(tableId)}.json";

    [GeneratedRegex(@"(?<=[0-9 ])(second|minute|hour|day)s?\z")]
    private static partial Regex UnitWord();
}
