namespace Pipeline.Storage;

/// <summary>How many data files one task works on at a time, so that an instance's disk holds them and their copies.</summary>
internal static class FileParallelism
{
    private const int MaxFiles = 4;

    /// <summary>The options for a loop over files of these sizes.</summary>
    public static ParallelOptions For(IEnumerable<long> sizes, CancellationToken ct) => new()
    {
        MaxDegreeOfParallelism = (int)Math.Clamp(TaskFolder.FetchBytes / sizes.Append(1).Max(), 1, MaxFiles),
        CancellationToken = ct,
    };
}
