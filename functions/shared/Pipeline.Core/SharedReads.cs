using System.Collections.Concurrent;

namespace Pipeline;

/// <summary>Runs one read for all callers with a key. A failure is the reader's own, so each other caller then reads for itself.</summary>
internal sealed class SharedReads<TKey, TValue>
    where TKey : notnull
{
    private readonly ConcurrentDictionary<TKey, Task<TValue>> _reads = new();

    public async Task<TValue> GetAsync(TKey key, Func<Task<TValue>> read, CancellationToken ct)
    {
        var own = new TaskCompletionSource<TValue>(TaskCreationOptions.RunContinuationsAsynchronously);
        while (_reads.GetOrAdd(key, own.Task) is var first && first != own.Task)
        {
            await ((Task)first).WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
            if (first.IsCompletedSuccessfully) return await first;
        }

        try
        {
            own.SetResult(await read());
            return await own.Task;
        }
        catch
        {
            _reads.TryRemove(key, out _);
            own.SetCanceled(CancellationToken.None);
            throw;
        }
    }

    public void RemoveAll(Func<TValue, bool> isOutdated)
    {
        foreach (var read in _reads.Where(read => read.Value.IsCompletedSuccessfully && isOutdated(read.Value.Result)))
            _reads.TryRemove(read);
    }
}
