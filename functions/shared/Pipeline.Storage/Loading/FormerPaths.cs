namespace Pipeline.Storage;

/// <summary>Finds where a file may have been before it was archived. That is the only sign of a move if its hash is not known.</summary>
internal static class FormerPaths
{
    /// <summary>The path without some consecutive folders, without its compression, or without both. Partitions are never left.</summary>
    public static IEnumerable<string> Of(string path)
    {
        var segments = path.Split('/');
        var shorter =
            from start in Enumerable.Range(0, segments.Length - 1)
            from end in Enumerable.Range(start + 1, segments.Length - 1 - start)
            where !segments[start..end].Any(HivePartition.IsPartition)
            select string.Join('/', [.. segments[..start], .. segments[end..]]);
        return shorter.Append(path).SelectMany(WithUnpacked).Except([path]);

        static string[] WithUnpacked(string one) => Packed.Is(one, out var inner) && inner.Length > 0 ? [one, inner] : [one];
    }

    /// <summary>Why a file is not loaded, and what to do.</summary>
    public static string Explain(string dataset, string source) =>
        $"It seems to be {source}, which is gone, and which was loaded without a record of its content. "
        + $"If so, delete it or set the load option 'exclude'. If not, run {LoadOptions.Statement(dataset, "duplicates", "allow")}.";
}
