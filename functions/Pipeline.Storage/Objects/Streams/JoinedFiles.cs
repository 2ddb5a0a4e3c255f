namespace Pipeline.Storage;

/// <summary>Some bytes and then files, one behind the other.</summary>
internal sealed class JoinedFiles(ReadOnlyMemory<byte> head, IReadOnlyList<string> files) : ForwardStream
{
    private ReadOnlyMemory<byte> _head = head;
    private FileStream? _file;
    private int _next;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_head.Length > 0)
        {
            var part = _head[..Math.Min(_head.Length, buffer.Length)];
            part.CopyTo(buffer);
            _head = _head[part.Length..];
            return part.Length;
        }

        while (buffer.Length > 0 && (_file is not null || _next < files.Count))
        {
            _file ??= PortableFile.OpenRead(files[_next++]);
            if (await _file.ReadAsync(buffer, cancellationToken) is > 0 and var read)
                return read;
            await _file.DisposeAsync();
            _file = null;
        }

        return 0;
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException("Files are read asynchronously.");

    protected override void Dispose(bool disposing)
    {
        _file?.Dispose();
        base.Dispose(disposing);
    }
}
