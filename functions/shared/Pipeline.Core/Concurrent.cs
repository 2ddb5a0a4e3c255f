namespace Pipeline;

/// <summary>Overlaps requests to storage, a limited number at a time.</summary>
internal static class Concurrent
{
    private const int MaxRequests = 16;

    /// <summary>The results for all items, in their order.</summary>
    public static Task<TResult[]> SelectAsync<T, TResult>(IReadOnlyList<T> items, Func<T, Task<TResult>> select, CancellationToken ct) =>
        SelectAsync(items, MaxRequests, (item, _) => select(item), ct);

    /// <summary>The results for all items, with a limit of the caller's. An error cancels the token of the items that still run.</summary>
    public static async Task<TResult[]> SelectAsync<T, TResult>(
        IReadOnlyList<T> items, int maxRequests, Func<T, CancellationToken, Task<TResult>> select, CancellationToken ct)
    {
        var results = new TResult[items.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = maxRequests, CancellationToken = ct };
        await Parallel.ForAsync(0, items.Count, options, async (i, token) => results[i] = await select(items[i], token));
        return results;
    }

    public static Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> run, CancellationToken ct) => Parallel.ForEachAsync(
        items, new ParallelOptions { MaxDegreeOfParallelism = MaxRequests, CancellationToken = ct }, (item, _) => new ValueTask(run(item)));
}
