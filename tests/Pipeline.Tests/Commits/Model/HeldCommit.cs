using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commits;

/// <summary>Holds one write of the next COMMIT, and notices when another session waits for the outcome of that COMMIT.</summary>
internal sealed class HeldCommit : IDisposable
{
    // A session that waits polls the transaction's record. A statement that does not wait reads the record only a few times.
    private const int ReadsOfAWaiter = 8;

    private readonly TaskCompletionSource _hasWaiter = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HeldRequest _held;
    private string? _record;
    private int _reads;

    /// <param name="storage">The storage account.</param>
    /// <param name="skipped">How many writes of the COMMIT pass first.</param>
    public HeldCommit(SimulatedStorage storage, int skipped) => _held = storage.Hold(Observe, skipped);

    public Task<StorageRequest> Sent => _held.Sent;

    public Task HasWaiter => _hasWaiter.Task;

    public static bool IsOfRecord(StorageRequest request) =>
        request.IsOfDatasets && request.Path.StartsWith(".transaction-", StringComparison.Ordinal);

    public void Release() => _held.Release();

    public void Dispose() => _held.Dispose();

    private bool Observe(StorageRequest request)
    {
        if (IsOfRecord(request) && request.Method == "PUT") _record ??= request.Path;
        var isPoll = request.Path == _record && !request.IsChange && Sent.IsCompleted;
        if (isPoll && Interlocked.Increment(ref _reads) == ReadsOfAWaiter) _hasWaiter.SetResult();
        return request.Method == "PUT" && (IsOfRecord(request) || request.Path.Contains("/_delta_log/", StringComparison.Ordinal));
    }
}
