using System.Runtime.CompilerServices;

namespace Pipeline.Storage;

/// <summary>Lists objects in ordinal order of their paths, which no store promises.</summary>
internal static class SortedListing
{
    // What Blob storage returns for one request.
    private const int PageSize = 5_000;
    private const string NumberCharacters = "-0123456789";

    /// <summary>Lists all objects with a prefix before it returns the first.</summary>
    public static IAsyncEnumerable<ObjectInfo> ListSortedAsync(
        this IObjectStore store, string container, string prefix, CancellationToken ct) =>
        store.ListAsync(container, prefix, ct).OrderBy(file => file.Path, StringComparer.Ordinal);

    /// <summary>
    /// Lists objects whose paths continue after the prefix with a number of so many digits. More than a page of them is split by the next
    /// digit, so that reading the first few does not list them all.
    /// </summary>
    public static IAsyncEnumerable<ObjectInfo> ListNumberedAsync(
        this IObjectStore store, string container, string prefix, int digits, CancellationToken ct)
    {
        return ListAsync(prefix, [], ct);

        async IAsyncEnumerable<ObjectInfo> ListAsync(string start, List<ObjectInfo> page, [EnumeratorCancellation] CancellationToken token)
        {
            var limit = start.Length < prefix.Length + digits ? PageSize : int.MaxValue;
            var isKnownFull = page.Count == limit && page.TrueForAll(file => file.Path.StartsWith(start, StringComparison.Ordinal));
            if (!isKnownFull) page = await store.ListAsync(container, start, token).Take(limit).ToListAsync(token);
            if (page.Count < limit)
            {
                foreach (var file in page.OrderBy(file => file.Path, StringComparer.Ordinal)) yield return file;
                yield break;
            }

            foreach (var next in NumberCharacters)
            {
                await foreach (var file in ListAsync(start + next, page, token)) yield return file;
            }
        }
    }
}
