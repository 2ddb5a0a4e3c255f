using System.Collections.Concurrent;
using System.Diagnostics;

namespace Pipeline.Benchmarks.Remote;

/// <summary>The app's blob requests since its creation, and the task hub's. Those of the cluster and monitoring are left out.</summary>
internal sealed class BlobRequestLog
{
    private readonly long _created = Stopwatch.GetTimestamp();
    private readonly ConcurrentQueue<(long Start, long End, bool IsOfHub)> _requests = new();

    public int Count => _requests.Count(request => !request.IsOfHub);

    /// <param name="service">0 blobs, 1 queues, 2 tables.</param>
    /// <param name="line">The request's first line, with a path of the form <c>/account/container/blob</c>.</param>
    /// <param name="started">The timestamp of the request, whose response begins now.</param>
    public void Add(int service, string line, long started)
    {
        if (started < _created || line.Split(' ')[1].Split('/', '?') is not [_, _, var container, ..])
            return;
        if (service != 0 || (container != "monitoring" && !container.StartsWith("pipeline-", StringComparison.Ordinal)))
            _requests.Enqueue((started, Stopwatch.GetTimestamp(), service != 0));
    }

    /// <summary>The length of the longest series of requests in which each began after the one before had ended.</summary>
    public int CountInSequence(bool withHub)
    {
        var (count, end) = (0, 0L);
        foreach (var request in _requests.Where(request => withHub || !request.IsOfHub).OrderBy(request => request.End))
        {
            if (request.Start >= end)
                (count, end) = (count + 1, request.End);
        }
        return count;
    }
}
