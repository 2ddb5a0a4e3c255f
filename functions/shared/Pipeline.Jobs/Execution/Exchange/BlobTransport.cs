using Pipeline.Storage;

namespace Pipeline.Jobs.Exchange;

/// <summary>
/// Sends each message as a blob, for which its receiver polls. The blobs stay until their job deletes them, so a task that is redelivered
/// repeats its work alone while the others wait.
/// </summary>
internal sealed class BlobTransport(IObjectStore store, TimeProvider time) : IExchangeTransport
{
    public const string TransportName = "blobs";

    private static readonly TimeSpan s_firstLocalPause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan s_plateau = TimeSpan.FromMilliseconds(20);

    // About one request to a storage account: polling sooner would only add requests.
    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(10);

    public string Name => TransportName;

    public Task<IPeerChannel> OpenAsync(PeerGroup group, CancellationToken ct) =>
        Task.FromResult<IPeerChannel>(new Channel(this, store, group));

    /// <summary>Waits for a blob in a group's folder.</summary>
    public async Task<byte[]> PollAsync(PeerGroup group, string name, WaitCheck check, CancellationToken ct)
    {
        var start = time.GetTimestamp();
        var pause = group.IsLocal ? s_firstLocalPause : s_firstPause;
        while (true)
        {
            var waited = time.GetElapsedTime(start);
            if (await store.TryReadAllAsync(JobFiles.Container, group.Folder + name, ct) is { } bytes) return bytes;
            await check(waited);
            await Task.Delay(pause, time, ct);
            pause = PeerPolling.NextPause(pause, waited, s_plateau);
        }
    }

    private sealed class Channel(BlobTransport transport, IObjectStore store, PeerGroup group) : IPeerChannel
    {
        public Task SendAsync(int to, string name, byte[] message, WaitCheck check, CancellationToken ct) => store.WriteAsync(
            JobFiles.Container, $"{group.Folder}{name}{group.Self}-{to}", new MemoryStream(message), WriteCondition.None, ct);

        public Task<byte[]> ReceiveAsync(int from, string name, WaitCheck check, CancellationToken ct) =>
            transport.PollAsync(group, $"{name}{from}-{group.Self}", check, ct);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
