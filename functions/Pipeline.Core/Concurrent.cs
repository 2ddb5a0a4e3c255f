namespace Pipeline;

/// <summary>Overlaps requests to storage, a limited number at a time.</summary>
internal static class Concurrent
{
    private const int MaxRequests = 16;

    /// <summary>The results for all items, in their order.</summary>
    public static async Task<TResult[]> SelectAsync<T, TResult>(IReadOnlyList<T> items, Func<T, Task<TResult>> select, CancellationToken ct)
    {
        var results = new TResult[items.Count];
        await ForEachAsync(items.Index(), async item => results[item.Index] = await select(item.Item), ct);
        return results;
    }

    public static Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> run, CancellationToken ct) => Parallel.ForEachAsync(
        items, new ParallelOptions { MaxDegreeOfParallelism = MaxRequests, CancellationToken = ct }, (item, _) => new ValueTask(run(item)));
}
