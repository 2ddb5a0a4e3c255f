namespace Pipeline.Storage;

/// <summary>Several streams one behind the other. Only one of them is open at a time.</summary>
internal abstract class JoinedStream(int parts) : ForwardStream
{
    private Stream? _part;
    private int _next;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (buffer.Length > 0 && (_part is not null || _next < parts))
        {
            _part ??= await OpenAsync(_next++, cancellationToken);
            if (await _part.ReadAsync(buffer, cancellationToken) is > 0 and var read) return read;
            await _part.DisposeAsync();
            _part = null;
        }

        return 0;
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException("Parts are read asynchronously.");

    protected abstract Task<Stream> OpenAsync(int part, CancellationToken ct);

    protected override void Dispose(bool disposing)
    {
        _part?.Dispose();
        base.Dispose(disposing);
    }
}
