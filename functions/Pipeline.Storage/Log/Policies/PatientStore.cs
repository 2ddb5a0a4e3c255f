using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Pipeline.Storage;

/// <summary>Has the tasks of jobs wait for some minutes while the store is away, so that an outage costs time and no job. Requests do not wait: who makes
/// them is told.</summary>
internal sealed class PatientStore(IObjectStore inner, TimeProvider time)
    : IObjectStore, IObjectStoreLayer, IFolderStore, ICopyingStore, IConditionalDeletes
{
    /// <summary>How long a task waits.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public IObjectStore Inner => inner;

    /// <inheritdoc/>
    public Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct) => TryAsync(() => inner.FindAsync(container, path, ct), null, ct);

    /// <inheritdoc/>
    public async IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, [EnumeratorCancellation] CancellationToken ct)
    {
        var outage = new Outage(time);
        // Hashes of the paths, because a listing may have millions. Only a job's listing is ever repeated.
        var returned = DataFlow.Current?.JobId is null ? null : new HashSet<UInt128>();
        while (true)
        {
            await using var objects = inner.ListAsync(container, prefix, ct).GetAsyncEnumerator(ct);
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

    /// <inheritdoc/>
    public Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct) => TryAsync(() => inner.OpenReadAsync(container, path, ct), null, ct);

    /// <inheritdoc/>
    public Task<int> ReadRangeAsync(string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct) =>
        TryAsync(() => inner.ReadRangeAsync(container, path, offset, buffer, ifMatch, ct), null, ct);

    /// <inheritdoc/>
    public Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct) =>
        TryAsync(() => inner.WriteAsync(container, path, content, condition, ct), content, ct);

    /// <inheritdoc/>
    public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) => TryAsync(() => inner.DeleteAsync(container, path, ct), null, ct);

    /// <inheritdoc/>
    public string? LocalPath(string container, string path) => inner.LocalPath(container, path);

    Task<List<string>> IFolderStore.ListFoldersAsync(string container, string prefix, CancellationToken ct) =>
        TryAsync(() => inner.ListFoldersAsync(container, prefix, ct), null, ct);

    Task<bool> IFolderStore.HasObjectsAsync(string container, string folder, CancellationToken ct) =>
        TryAsync(() => inner.HasObjectsAsync(container, folder, ct), null, ct);

    Task<bool> ICopyingStore.TryCopyAsync(string container, string source, string target, CancellationToken ct) =>
        TryAsync(() => ObjectCopies.TryCopyAsync(inner, container, source, target, ct), null, ct);

    Task<bool> IConditionalDeletes.DeleteIfMatchAsync(string container, string path, string etag, CancellationToken ct) =>
        TryAsync(() => inner.DeleteIfMatchAsync(container, path, etag, ct), null, ct);

    private static UInt128 HashOf(string path) => BitConverter.ToUInt128(SHA256.HashData(MemoryMarshal.AsBytes(path.AsSpan())));

    private Task<T> TryAsync<T>(Func<Task<T>> act, Stream? content, CancellationToken ct) =>
        DataFlow.Current?.JobId is null || content is { CanSeek: false } ? act() : WaitAsync(act, content, ct);

    private async Task<T> WaitAsync<T>(Func<Task<T>> act, Stream? content, CancellationToken ct)
    {
        var start = content?.Position ?? 0;
        var outage = new Outage(time);
        while (true)
        {
            try
            {
                return await act();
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
            e is { IsUnavailable: true, MayHeal: true } && DataFlow.Current?.JobId is not null && time.GetElapsedTime(_since ??= time.GetTimestamp()) < Patience;

        public async Task WaitAsync(CancellationToken ct)
        {
            await Task.Delay(_pause, time, ct);
            _pause = _pause * 2 < s_longestPause ? _pause * 2 : s_longestPause;
        }
    }
}
