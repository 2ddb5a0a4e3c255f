namespace Pipeline.Governance;

/// <summary>Makes many storage requests, a bounded number at a time.</summary>
internal static class ConcurrentRequests
{
    private const int MaxConcurrency = 32;

    /// <returns>The results, in the order of the items.</returns>
    public static async Task<TResult[]> SelectAsync<T, TResult>(
        IReadOnlyList<T> items, Func<T, Task<TResult>> request, CancellationToken ct)
    {
        var results = new TResult[items.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = ct };
        await Parallel.ForAsync(0, items.Count, options, async (index, _) => results[index] = await request(items[index]));
        return results;
    }

    /// <summary>The numbers after one up to another.</summary>
    public static List<long> Range(long after, long last) =>
        [.. Enumerable.Range(1, checked((int)Math.Max(0, last - after))).Select(offset => after + offset)];
}
