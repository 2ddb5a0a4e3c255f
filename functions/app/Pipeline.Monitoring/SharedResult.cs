namespace Pipeline.Monitoring;

/// <summary>Shares a computation among concurrent callers, and its result for a while, unless it has failed.</summary>
internal sealed class SharedResult<T>(TimeProvider time, TimeSpan maxAge)
{
    private readonly Lock _lock = new();
    private Task<T>? _result;
    private long _endedAt;

    /// <summary>The current result, or else a new one. <paramref name="compute"/> must have a timeout of its own.</summary>
    public Task<T> GetAsync(Func<Task<T>> compute)
    {
        lock (_lock)
        {
            if (_result is null
                || (_result.IsCompleted && (!_result.IsCompletedSuccessfully || time.GetElapsedTime(_endedAt) >= maxAge)))
                _result = Task.Run(() => ComputeAsync(compute));
            return _result;
        }
    }

    private async Task<T> ComputeAsync(Func<Task<T>> compute)
    {
        try
        {
            return await compute();
        }
        finally
        {
            _endedAt = time.GetTimestamp();
        }
    }
}
