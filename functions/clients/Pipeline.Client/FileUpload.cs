using System.Net;
using System.Net.Http.Headers;

namespace Pipeline.Client;

/// <summary>The body of a request that writes a file: it streams, and tells how many bytes have gone out.</summary>
internal sealed class FileUpload : HttpContent
{
    private readonly FileStream _file;
    private readonly long _length;
    private readonly Action<int> _onBytes;

    /// <param name="path">The file.</param>
    /// <param name="offset">The first byte that is sent.</param>
    /// <param name="length">How many are sent.</param>
    /// <param name="onBytes">Is told the bytes of every piece that was handed to the network.</param>
    public FileUpload(string path, long offset, long length, Action<int> onBytes)
    {
        _file = Open(path);
        _file.Position = offset;
        (_length, _onBytes) = (length, onBytes);
        Headers.ContentType = new MediaTypeHeaderValue("application/vnd.apache.parquet");
    }

    /// <summary>Opens a user's file, which Excel or another program may have open for writing.</summary>
    public static FileStream Open(string path) => new(
        path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, 1,
        FileOptions.Asynchronous | FileOptions.SequentialScan);

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        var buffer = new byte[128 * 1024];
        for (var left = _length; left > 0;)
        {
            var read = await _file.ReadAsync(buffer.AsMemory(0, (int)Math.Min(buffer.Length, left)), cancellationToken);

            // The app could not tell that a chunked body has ended early.
            if (read == 0) throw new IOException($"The file {_file.Name} was truncated during its upload.");
            left -= read;
            await stream.WriteAsync(buffer.AsMemory(0, read), cancellationToken);
            _onBytes(read);
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = _length;
        return true;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _file.Dispose();
        base.Dispose(disposing);
    }
}
