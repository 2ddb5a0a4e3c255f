using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Pipeline.Storage;

/// <summary>Has the tasks of jobs wait for some minutes while the store is away, so that an outage costs time and no job. Requests do not wait: who makes
/// them is told.</summary>
internal sealed class PatientStore(IObjectStore inner, TimeProvider time) : StoreLayer(inner), IFolderStore
{
    /// <summary>How long a task waits.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public override async IAsyncEnumerable<ObjectInfo> ListAsync(
        string container, string prefix, [EnumeratorCancellation] CancellationToken ct)
    {
        var outage = new Outage(time);
        // Hashes of the paths, because a listing may have millions. Only a job's listing is ever repeated.
        var returned = DataFlow.Current?.JobId is null ? null : new HashSet<UInt128>();
        while (true)
        {
            await using var objects = Inner.ListAsync(container, prefix, ct).GetAsyncEnumerator(ct);
            while (true)
            {
                try
                {
                    if (!await objects.MoveNextAsync())
                        yield break;
                }
                catch (StorageException e) when (returned is not null && outage.MayWait(e))
                {
                    break; // A new listing skips what this one has returned.
                }
                if (returned is null || returned.Add(HashOf(objects.Current.Path)))
                    yield return objects.Current;
            }
            await outage.WaitAsync(ct);
        }
    }

    Task<List<string>> IFolderStore.ListFoldersAsync(string container, string prefix, CancellationToken ct) =>
        SendAsync(() => Inner.ListFoldersAsync(container, prefix, ct), ct);

    Task<bool> IFolderStore.HasObjectsAsync(string container, string folder, CancellationToken ct) =>
        SendAsync(() => Inner.HasObjectsAsync(container, folder, ct), ct);

    private static UInt128 HashOf(string path) => BitConverter.ToUInt128(SHA256.HashData(MemoryMarshal.AsBytes(path.AsSpan())));

    protected override Task<T> SendAsync<T>(Func<Task<T>> request, CancellationToken ct, Stream? content = null) =>
        DataFlow.Current?.JobId is null || content is { CanSeek: false } ? request() : WaitAsync(request, content, ct);

    private async Task<T> WaitAsync<T>(Func<Task<T>> request, Stream? content, CancellationToken ct)
    {
        var start = content?.Position ?? 0;
        var outage = new Outage(time);
        while (true)
        {
            try
            {
                return await request();
            }
            catch (StorageException e) when (outage.MayWait(e))
            {
                // What failed is tried again below.
            }
            await outage.WaitAsync(ct);
            content?.Position = start;
        }
    }

    private sealed class Outage(TimeProvider time)
    {
        private long? _since;
        private TimeSpan _pause = TimeSpan.FromSeconds(0.5);

        public bool MayWait(StorageException e) =>
            e.IsOutage && DataFlow.Current?.JobId is not null && time.GetElapsedTime(_since ??= time.GetTimestamp()) < Patience;

        public async Task WaitAsync(CancellationToken ct)
        {
            await Task.Delay(_pause, time, ct);
            _pause = Backoff.Doubled(_pause, s_longestPause);
        }
    }
}
