using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>A cache of the files in a dataset's folder that wait or cannot be loaded. It exists only while there are some.</summary>
/// <remarks>The sweep makes it again from the folder, the receipts and the log, except for a <see cref="UnloadedEntry.IsDeleted"/> file.
/// Its first line is a summary, so that a query's warning costs the same for any number of files. Each further line is an entry.
/// It lies in the dataset's folder, and so follows the dataset's policy.</remarks>
/// <param name="Dataset">The dataset.</param>
/// <param name="ETag">The version that was read; null if there was none.</param>
/// <param name="Entries">The entries by path.</param>
internal sealed record UnloadedList(string Dataset, string? ETag, IReadOnlyDictionary<string, UnloadedEntry> Entries)
{
    private const int MaxShownName = 200;

    public static string PathOf(string dataset) => $"{dataset}/_imports/unloaded.jsonl";

    public static async Task<UnloadedList> ReadAsync(IObjectStore store, string dataset, CancellationToken ct) =>
        (await ReadShortAsync(store, dataset, int.MaxValue, ct))!;

    /// <summary>The list if it has fewer entries than a limit; otherwise null.</summary>
    /// <remarks>A <paramref name="cached"/> list that is still the stored version is not read again.</remarks>
    public static async Task<UnloadedList?> ReadShortAsync(
        IObjectStore store, string dataset, int limit, CancellationToken ct, UnloadedList? cached = null)
    {
        var stored = await store.FindAsync(DatasetFolders.Container, PathOf(dataset), ct);
        if (cached is not null && cached.ETag == stored?.ETag && cached.Entries.Count < limit) return cached;
        var entries = stored is null ? [] : (await ReadLinesAsync(store, dataset, limit, ct)).Entries;
        return entries.Count >= limit ? null : Of(dataset, stored?.ETag, entries);
    }

    /// <summary>The number of files that cannot be loaded, and the first of them. Failures come before files that await a commit.</summary>
    public static async Task<(int Count, List<UnloadedEntry> Entries)> ReadFirstAsync(
        IObjectStore store, string dataset, int max, CancellationToken ct)
    {
        var (summary, entries) = await ReadLinesAsync(store, dataset, max, ct);
        return (summary.Count, entries.FindAll(entry => !entry.IsWaiting));
    }

    /// <summary>The counts of a dataset's list, and its first entries as issues, in one request. Waiting files come last.</summary>
    /// <remarks>The issues of loaded files need no request: see <see cref="FileIssue.InLog"/>.</remarks>
    public static async Task<(int NotLoaded, int Waiting, List<FileIssue> First)> ReadIssuesAsync(
        IObjectStore store, string dataset, int max, CancellationToken ct)
    {
        var (summary, entries) = await ReadLinesAsync(store, dataset, max, ct);
        return (summary.Count, summary.Waiting, entries.ConvertAll(FileIssue.Of));
    }

    /// <summary>A summary of a dataset's list that quotes no values, and whether all its files only wait; null if it is empty.</summary>
    public static async Task<(string Text, bool IsWaiting)?> SummarizeAsync(IObjectStore store, string dataset, CancellationToken ct)
    {
        if (await ReadIssuesAsync(store, dataset, 1, ct) is not (var notLoaded, var waiting, [var first])) return null;
        var name = string.Concat(first.Path.EnumerateRunes().TakeLast(MaxShownName));
        var details = notLoaded == 0 ? "information_schema.files" : $"'pipeline datasets {dataset}'";
        return ($"{Describe(dataset, notLoaded + waiting)}. '{name}': {first.Explanation} {details} has the details.", notLoaded == 0);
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
        while (await list.TryReplaceAsync(store, [.. change(list.Entries.Values)], ct) is null);
    }

    /// <summary>Adds entries, in place of earlier ones with their paths.</summary>
    public static Task AddAsync(IObjectStore store, string dataset, IReadOnlyList<UnloadedEntry> added, CancellationToken ct) =>
        added.Count == 0 ? Task.CompletedTask : UpdateAsync(store, dataset, stored => added.UnionBy(stored, entry => entry.Path), ct);

    /// <summary>The entry that keeps this very version of a file out; null if there is none.</summary>
    public UnloadedEntry? Find(ObjectInfo file) =>
        Entries.TryGetValue(file.Path, out var entry) && entry.ETag == file.ETag && !entry.IsWaiting ? entry : null;

    /// <summary>Stores other entries, unless they are the same.</summary>
    /// <returns>The new list; null if the list has changed since it was read.</returns>
    public async Task<UnloadedList?> TryReplaceAsync(IObjectStore store, IReadOnlyList<UnloadedEntry> entries, CancellationToken ct)
    {
        if (entries.Count == 0)
        {
            var isGone = ETag is null || await store.DeleteIfMatchAsync(DatasetFolders.Container, PathOf(Dataset), ETag, ct);
            return isGone ? Of(Dataset, null, []) : null;
        }

        if (entries.Count == Entries.Count && entries.All(entry => entry == Entries.GetValueOrDefault(entry.Path))) return this;
        var waiting = entries.Count(entry => entry.IsWaiting);
        var lines = entries.OrderBy(entry => entry.Cause).ThenBy(entry => entry.Path, StringComparer.Ordinal)
            .Prepend<object>(new Summary(entries.Count - waiting, waiting))
            .Select(line => JsonSerializer.Serialize(line, StoredJson.Options));
        var content = Encoding.UTF8.GetBytes(string.Join('\n', lines));
        var written = await store.TryWriteAsync(DatasetFolders.Container, PathOf(Dataset), content, WriteCondition.IfUnchanged(ETag), ct);
        return written is null ? null : Of(Dataset, written.ETag, entries);
    }

    private static UnloadedList Of(string dataset, string? etag, IEnumerable<UnloadedEntry> entries) =>
        new(dataset, etag, entries.ToDictionary(entry => entry.Path, StringComparer.Ordinal));

    private static async Task<(Summary Summary, List<UnloadedEntry> Entries)> ReadLinesAsync(
        IObjectStore store, string dataset, int max, CancellationToken ct)
    {
        try
        {
            using var reader = new StreamReader(await store.OpenReadAsync(DatasetFolders.Container, PathOf(dataset), ct));
            var summary = Parse<Summary>(await reader.ReadLineAsync(ct) ?? "");
            var entries = new List<UnloadedEntry>();
            while (entries.Count < max && await reader.ReadLineAsync(ct) is { } line) entries.Add(Parse<UnloadedEntry>(line));
            return (summary, entries);
        }
        catch (Exception e) when (e is ObjectNotFoundException or JsonException)
        {
            return (new Summary(0), []); // The next sweep makes the list again from the folder.
        }
    }

    private static T Parse<T>(string line) => JsonSerializer.Deserialize<T>(line, StoredJson.Options) ?? throw new JsonException();

    private sealed record Summary(int Count, int Waiting = 0);
}
