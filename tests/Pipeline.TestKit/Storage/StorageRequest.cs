using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

/// <summary>A request that a host sends to the storage account.</summary>
internal sealed record StorageRequest(int Host, string Method, string Container, string Path)
{
    public string FullPath => $"{Container}/{Path}";

    /// <summary>The content that it has sent or received.</summary>
    public long Bytes { get; init; }

    /// <summary>The job whose task has sent it; null for others.</summary>
    public string? Job { get; } = DataFlow.Current?.JobId;

    /// <summary>The objects that it has listed.</summary>
    public IReadOnlyList<ObjectInfo> Listed { get; init; } = [];

    /// <summary>Its start and its end, as positions in the order of all such events.</summary>
    public (long Start, long End) Span { get; init; }

    public bool IsChange => Method is "PUT" or "COPY" or "DELETE";

    /// <summary>Whether it only asks what exists.</summary>
    public bool IsLookup => Method is "HEAD" or "LIST";

    public bool IsOfDatasets => Container == DatasetFolders.Container;

    /// <summary>The greatest number of some requests that ran one after another.</summary>
    public static int InSequence(IEnumerable<StorageRequest> requests)
    {
        var (count, end) = (0, 0L);
        foreach (var span in requests.Select(request => request.Span).OrderBy(span => span.End))
        {
            if (span.Start > end) (count, end) = (count + 1, span.End);
        }

        return count;
    }

    public override string ToString() => $"host {Host}: {Method} {FullPath}";
}
