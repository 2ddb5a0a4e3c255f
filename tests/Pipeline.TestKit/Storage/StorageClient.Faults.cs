namespace Pipeline.Tests.Storage;

// The faults that a test places by hand, and this client's counters.
internal sealed partial class StorageClient
{
    private readonly Lock _damaging = new();
    private int _changes;
    private int _killAt;
    private long _reads;
    private long _writes;
    private long _bytesRead;

    public sealed class KilledException : Exception;

    /// <summary>Runs before every read, write and deletion; if it throws, that is not done.</summary>
    public Func<StorageRequest, Task> Before { get; set; } = _ => Task.CompletedTask;

    /// <summary>Runs after every write and deletion; if it throws, that is done and its caller never learns.</summary>
    public Func<StorageRequest, Task> After { get; set; } = _ => Task.CompletedTask;

    /// <summary>Gets the path and the bytes of a write. Returns the bytes that are stored, or null to acknowledge and lose it.</summary>
    public Func<string, byte[], byte[]?>? OnWrite { get; set; }

    /// <summary>Runs before an object is looked up, and before a listing.</summary>
    public Action<StorageRequest> BeforeLookup { get; set; } = _ => { };

    /// <summary>Runs when an object has been looked up, before the caller learns what was found.</summary>
    public Func<Task> AfterLookup { get; set; } = () => Task.CompletedTask;

    /// <summary>Whether listings have a path.</summary>
    public Func<string, bool> IsListed { get; init; } = _ => true;

    /// <summary>The bytes of all ranges that were read.</summary>
    public long BytesRead => Interlocked.Read(ref _bytesRead);

    /// <summary>What an account would bill since the last call: reads, and writes with listings.</summary>
    public (long Reads, long Writes) Take() => (Interlocked.Exchange(ref _reads, 0), Interlocked.Exchange(ref _writes, 0));

    /// <summary>Throws <see cref="KilledException"/> before the n-th change from now on, once; 0 for never.</summary>
    public void KillAt(int change) => (_changes, _killAt) = (0, change);

    private async Task BeginAsync(StorageRequest request)
    {
        if (request.IsChange && _killAt > 0 && Interlocked.Increment(ref _changes) >= _killAt)
        {
            _killAt = 0;
            throw new KilledException();
        }

        if (request.IsLookup) BeforeLookup(request);
        else await Before(request);
        if (request.Method is "GET" or "HEAD") Interlocked.Increment(ref _reads);
        else if (request.Method != "DELETE") Interlocked.Increment(ref _writes);
    }

    private byte[]? Damage(string path, byte[] content)
    {
        if (OnWrite is not { } change) return content;
        lock (_damaging) return change(path, content);
    }
}
