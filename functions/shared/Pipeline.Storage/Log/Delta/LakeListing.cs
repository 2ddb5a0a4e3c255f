using System.Runtime.CompilerServices;

namespace Pipeline.Storage;

/// <summary>
/// One listing of all datasets, for a report that would otherwise make several requests for each. It only confirms that a cached table is
/// current, and shows which objects a folder has. Nothing that it shows is cached, and no write may rely on it.
/// </summary>
internal sealed class LakeListing
{
    // Fewer folders are probed within a round or two.
    private const int MinFolders = 32;

    // Pages come one after another, so with more objects, concurrent probes are faster.
    private const int MaxObjectsPerFolder = 20;
    private const int PageSize = 5_000;
    private const int MaxObjects = 100_000;
    private const long MillisecondsUntilRetry = 3_600_000;

    private static readonly AsyncLocal<StrongBox<LakeListing?>?> s_current = new();
    private static readonly ConditionalWeakTable<IObjectStore, StrongBox<long>> s_tooLargeUntil = [];

    private readonly Dictionary<string, Dictionary<string, ObjectInfo>> _folders = new(StringComparer.Ordinal);

    /// <summary>The objects of a dataset by path, if the running report has listed it; otherwise null.</summary>
    public static IReadOnlyDictionary<string, ObjectInfo>? Of(string dataset) =>
        s_current.Value?.Value?._folders.GetValueOrDefault(dataset);

    /// <summary>The objects of a dataset, from the running report's listing or else from the store.</summary>
    public static IAsyncEnumerable<ObjectInfo> ListAsync(IObjectStore store, string dataset, CancellationToken ct) =>
        Of(dataset)?.Values.ToAsyncEnumerable() ?? store.ListAsync(DatasetFolders.Container, $"{dataset}/", ct);

    /// <summary>The same for one object.</summary>
    public static async Task<ObjectInfo?> FindAsync(IObjectStore store, string path, CancellationToken ct) =>
        Of(path.Split('/')[0]) is { } listed ? listed.GetValueOrDefault(path) : await store.FindAsync(DatasetFolders.Container, path, ct);

    /// <summary>Runs a report on all datasets, with a listing if that pays.</summary>
    public static async Task<T> ReportAsync<T>(IObjectStore store, Func<Task<List<string>>> listNames, Func<Task<T>> report,
        CancellationToken ct)
    {
        var scope = s_current.Value = new StrongBox<LakeListing?>(await TryReadAsync(store, listNames, ct));
        try
        {
            return await report();
        }
        finally
        {
            // Background work that the report has started keeps its execution context.
            scope.Value = null;
        }
    }

    private static async Task<LakeListing?> TryReadAsync(IObjectStore store, Func<Task<List<string>>> listNames, CancellationToken ct)
    {
        var tooLargeUntil = s_tooLargeUntil.GetOrCreateValue(store.Innermost());
        if (store.Innermost() is DirectoryObjectStore || Environment.TickCount64 < tooLargeUntil.Value) return null;
        var folders = (await listNames()).Count;
        if (folders < MinFolders) return null;

        var (listing, left) = (new LakeListing(), Math.Clamp(MaxObjectsPerFolder * folders, PageSize, MaxObjects));
        await foreach (var file in store.ListAsync(DatasetFolders.Container, "", ct))
        {
            if (--left < 0)
            {
                tooLargeUntil.Value = Environment.TickCount64 + MillisecondsUntilRetry;
                return null;
            }

            if (file.Path.Split('/', 2) is not [var name, _]) continue;
            if (!listing._folders.TryGetValue(name, out var objects)) listing._folders[name] = objects = new(StringComparer.Ordinal);
            objects[file.Path] = file;
        }

        return listing;
    }
}
