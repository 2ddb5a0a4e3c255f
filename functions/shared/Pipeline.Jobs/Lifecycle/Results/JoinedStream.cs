namespace Pipeline.Jobs;

/// <summary>Reads chunks of bytes, which are made only as they are needed, as one stream.</summary>
/// <param name="chunks">The chunks.</param>
/// <param name="owned">What is disposed of with the stream, also if nothing was read.</param>
internal sealed class JoinedStream(IAsyncEnumerable<ReadOnlyMemory<byte>> chunks, IDisposable owned) : ForwardStream
{
    private readonly IAsyncEnumerator<ReadOnlyMemory<byte>> _chunks = chunks.GetAsyncEnumerator();
    private ReadOnlyMemory<byte> _unread;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_unread.IsEmpty)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (!await _chunks.MoveNextAsync()) return 0;
            _unread = _chunks.Current;
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) =>
        ReadAsync(buffer, offset, count, CancellationToken.None).GetAwaiter().GetResult();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            // It only closes and deletes local files.
            _chunks.DisposeAsync().AsTask().GetAwaiter().GetResult();
            owned.Dispose();
        }

        base.Dispose(disposing);
    }
}
