namespace Pipeline.Storage;

/// <summary>Splits files or row groups into batches by their sizes.</summary>
internal static class Batches
{
    /// <summary>The items in their order. A batch ends when <paramref name="isFull"/> holds for its bytes and the next item's.</summary>
    public static List<List<T>> Of<T>(IEnumerable<T> items, Func<T, long> bytesOf, Func<long, long, bool> isFull, int maxItems)
    {
        var (batches, bytes) = (new List<List<T>>(), 0L);
        foreach (var item in items)
        {
            if (batches.Count == 0 || batches[^1].Count == maxItems || isFull(bytes, bytesOf(item)))
            {
                batches.Add([]);
                bytes = 0;
            }

            batches[^1].Add(item);
            bytes += bytesOf(item);
        }

        return batches;
    }
}
