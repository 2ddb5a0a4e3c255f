using Microsoft.Extensions.Logging;

namespace Pipeline.Governance;

/// <summary>Writes this instance's query records in the background, those of a second together. At rest, it has no timer.</summary>
internal sealed partial class QueryBuffer(ErasureFence fence, TimeProvider time, ILogger<QueryBuffer> logger) : IDisposable
{
    /// <summary>How long a record waits for others.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_writeTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly List<Task> _writes = [];
    private List<QueryRecord> _pending = [];

    public void Add(QueryRecord record)
    {
        lock (_gate)
        {
            _pending.Add(record);
            if (_pending.Count > 1) return;
        }

        // The write is the app's, not the caller's.
        using (ExecutionContext.SuppressFlow())
            _ = Task.Delay(Delay, time).ContinueWith(_ => FlushAsync(), TaskScheduler.Default);
    }

    /// <summary>Ends when all records so far are written, or logged as lost.</summary>
    public Task FlushAsync()
    {
        lock (_gate)
        {
            _writes.RemoveAll(write => write.IsCompleted);
            using (ExecutionContext.SuppressFlow())
                _writes.AddRange(_pending.GroupBy(record => record.User).Select(own => Task.Run(() => WriteAsync(own))));
            _pending = [];
            return Task.WhenAll(_writes);
        }
    }

    public void Dispose() => FlushAsync().GetAwaiter().GetResult();

    private async Task WriteAsync(IGrouping<string, QueryRecord> own)
    {
        var records = own.OrderBy(record => record.Id, StringComparer.Ordinal).ToList();
        try
        {
            using var timeout = new CancellationTokenSource(s_writeTimeout, time);
            await fence.WriteAsync(new QuerySegment(records[0].Id, records[^1].Id, QuerySegment.HashOf(own.Key)), records, timeout.Token);
        }
        catch (Exception e)
        {
            LogLost(records.Count, e.Message);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Could not add {Count} queries to the history. {Reason}")]
    private partial void LogLost(int count, string reason);
}
