using System.Threading.Channels;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Gateway;

/// <summary>
/// The body of a response, which is downloaded to a temporary file while it is read. A client may take hours over a cursor, and the app's
/// server would not keep a response open for that long.
/// </summary>
internal sealed class SpooledResponse : ForwardStream
{
    private readonly FileStream _file = TemporaryFile.Create();
    private readonly SafeFileHandle _handle;
    private readonly CancellationTokenSource _stop = new();
    private readonly Channel<long> _lengths =
        Channel.CreateBounded<long>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    private long _length;
    private long _position;

    /// <summary>Takes the response over.</summary>
    public SpooledResponse(HttpResponseMessage response)
    {
        _handle = _file.SafeFileHandle;
        var stop = _stop.Token;
        _ = Task.Run(() => DownloadAsync(response, stop));
    }

    public override long Position { get => _position; set => throw new NotSupportedException(); }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_position == _length && !buffer.IsEmpty && await _lengths.Reader.WaitToReadAsync(cancellationToken))
            _length = await _lengths.Reader.ReadAsync(cancellationToken);
        var read = RandomAccess.Read(_handle, buffer.Span[..(int)Math.Min(buffer.Length, _length - _position)], _position);
        _position += read;
        return read;
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing && !_stop.IsCancellationRequested)
        {
            _stop.Cancel();
            _stop.Dispose();
            _file.Dispose();
        }

        base.Dispose(disposing);
    }

    private async Task DownloadAsync(HttpResponseMessage response, CancellationToken stop)
    {
        try
        {
            await using var body = await response.Content.ReadAsStreamAsync(stop);
            var (buffer, length) = (new byte[80 << 10], 0L);
            for (int read; (read = await body.ReadAsync(buffer, stop)) > 0; _lengths.Writer.TryWrite(length += read))
                RandomAccess.Write(_handle, buffer.AsSpan(0, read), length);
            _lengths.Writer.Complete();
        }
        catch (Exception e)
        {
            _lengths.Writer.Complete(new PgException(SqlState.Unavailable, $"The result could not be downloaded: {e.Message}"));
        }
        finally
        {
            response.Dispose();
        }
    }
}
