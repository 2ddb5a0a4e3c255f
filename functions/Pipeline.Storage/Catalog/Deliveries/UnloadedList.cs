using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>The stored list of the files in a dataset's folder that have not become rows. It exists only while there are some.</summary>
/// <remarks>Its first line is a summary, so that a query's warning costs the same for any number of files. Each further line is an entry.
/// It lies in the dataset's folder, and so follows the dataset's policy.</remarks>
/// <param name="Dataset">The dataset.</param>
/// <param name="ETag">The version that was read; null if there was none.</param>
/// <param name="Entries">The entries by path.</param>
internal sealed record UnloadedList(string Dataset, string? ETag, IReadOnlyDictionary<string, UnloadedEntry> Entries)
{
    private const int MaxShownName = 100;

    public static string PathOf(string dataset) => $"{dataset}/_imports/unloaded.jsonl";

    public static async Task<UnloadedList> ReadAsync(IObjectStore store, string dataset, CancellationToken ct)
    {
        var stored = await store.FindAsync(DatasetFolders.Container, PathOf(dataset), ct);
        var entries = stored is null ? [] : (await ReadFirstAsync(store, dataset, int.MaxValue, ct)).Entries;
        return new UnloadedList(dataset, stored?.ETag, entries.ToDictionary(entry => entry.Path, StringComparer.Ordinal));
    }

    /// <summary>The number of entries, and the first of them. Failures come before files that await a commit.</summary>
    public static async Task<(int Count, List<UnloadedEntry> Entries)> ReadFirstAsync(
        IObjectStore store, string dataset, int max, CancellationToken ct)
    {
        try
        {
            using var reader = new StreamReader(await store.OpenReadAsync(DatasetFolders.Container, PathOf(dataset), ct));
            var count = Parse<Summary>(await reader.ReadLineAsync(ct) ?? "").Count;
            var entries = new List<UnloadedEntry>();
            while (entries.Count < max && await reader.ReadLineAsync(ct) is { } line) entries.Add(Parse<UnloadedEntry>(line));
            return (count, entries);
        }
        catch (Exception e) when (e is ObjectNotFoundException or JsonException)
        {
            return (0, []); // The next sweep makes it again from the folder.
        }
    }

    /// <summary>A summary of a dataset's list that quotes no values; null if it is empty.</summary>
    public static async Task<string?> SummarizeAsync(IObjectStore store, string dataset, CancellationToken ct)
    {
        if (await ReadFirstAsync(store, dataset, 1, ct) is not (var count, [var first])) return null;
        var name = string.Concat(first.Path[(first.Path.LastIndexOf('/') + 1)..].EnumerateRunes().Take(MaxShownName));
        var (reason, remedy) = first.Explain();
        return $"{Describe(dataset, count)}. '{name}': {reason} {remedy} 'pipeline datasets {dataset}' has the details.";
    }

    /// <summary>Whether a dataset has a list. A statement asks the store once.</summary>
    public static Task<bool> ExistsAsync(IObjectStore store, RelationCatalog relations, string dataset, CancellationToken ct) =>
        relations.OnceAsync(dataset, nameof(UnloadedList), async () => await LakeListing.FindAsync(store, PathOf(dataset), ct) is not null);

    /// <summary>Such as: 2 files in the folder of 'sales' are not loaded.</summary>
    public static string Describe(string dataset, int count) => count == 1 ? $"1 file in the folder of '{dataset}' is not loaded"
        : string.Create(CultureInfo.InvariantCulture, $"{count:N0} files in the folder of '{dataset}' are not loaded");

    /// <summary>Changes the stored entries, and repeats that after a concurrent change.</summary>
    public static async Task UpdateAsync(
        IObjectStore store, string dataset, Func<IEnumerable<UnloadedEntry>, IEnumerable<UnloadedEntry>> change, CancellationToken ct)
    {
        UnloadedList list;
        do
        {
            list = await ReadAsync(store, dataset, ct);
        }
        while (!await list.TryReplaceAsync(store, [.. change(list.Entries.Values)], ct));
    }

    /// <summary>Adds entries, in place of earlier ones with their paths.</summary>
    public static Task AddAsync(IObjectStore store, string dataset, IReadOnlyList<UnloadedEntry> added, CancellationToken ct) =>
        added.Count == 0 ? Task.CompletedTask : UpdateAsync(store, dataset, stored => added.UnionBy(stored, entry => entry.Path), ct);

    /// <summary>The entry of this very version of a file; null if there is none.</summary>
    public UnloadedEntry? Find(ObjectInfo file) => Entries.TryGetValue(file.Path, out var entry) && entry.ETag == file.ETag ? entry : null;

    /// <summary>Stores other entries, unless they are the same. Returns false if the list has changed since it was read.</summary>
    public async Task<bool> TryReplaceAsync(IObjectStore store, IReadOnlyList<UnloadedEntry> entries, CancellationToken ct)
    {
        if (entries.Count == 0)
        {
            if (ETag is null) return true;
            if ((await store.FindAsync(DatasetFolders.Container, PathOf(Dataset), ct))?.ETag != ETag) return false;
            await store.DeleteAsync(DatasetFolders.Container, PathOf(Dataset), ct);
            return true;
        }

        if (entries.Count == Entries.Count && entries.All(entry => entry == Entries.GetValueOrDefault(entry.Path))) return true;
        var lines = entries.OrderBy(entry => entry.Cause).ThenBy(entry => entry.Path, StringComparer.Ordinal)
            .Prepend<object>(new Summary(entries.Count)).Select(line => JsonSerializer.Serialize(line, StoredJson.Options));
        using var content = new MemoryStream(Encoding.UTF8.GetBytes(string.Join('\n', lines)));
        try
        {
            var condition = ETag is null ? WriteCondition.IfAbsent : WriteCondition.IfMatch(ETag);
            await store.WriteAsync(DatasetFolders.Container, PathOf(Dataset), content, condition, ct);
            return true;
        }
        catch (ConditionFailedException)
        {
            return false;
        }
    }

    private static T Parse<T>(string line) => JsonSerializer.Deserialize<T>(line, StoredJson.Options) ?? throw new JsonException();

    private sealed record Summary(int Count);
}
