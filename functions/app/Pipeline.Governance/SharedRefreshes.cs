namespace Pipeline.Governance;

/// <summary>Lets the callers that find a cached value expired share one read, which is younger than the value's lifetime.</summary>
internal sealed class SharedRefreshes<TKey, TValue>(TimeProvider time, TimeSpan lifetime)
    where TKey : notnull
{
    private readonly SharedReads<(TKey Key, long Period), TValue> _reads = new();

    /// <summary>How long a caller waits for another's read, in real time. A late request must not hold up all others.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMilliseconds(250);

    public async Task<TValue> GetAsync(TKey key, Func<Task<TValue>> read, CancellationToken ct)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(ct);
        waiting.CancelAfter(Patience);
        try
        {
            return await _reads.GetAsync((key, time.GetElapsedTime(0).Ticks / lifetime.Ticks), read, waiting.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return await read();
        }
        finally
        {
            _reads.RemoveAll(_ => true);
        }
    }
}
