using System.IO.Compression;

namespace Pipeline;

/// <summary>Opens compressed data, whose reads throw <see cref="InvalidDataException"/> if it is truncated.</summary>
/// <remarks>
/// .NET's streams take the end of their input for the end of the data, unless a switch of the whole process is set before their first use.
/// But they stop reading where the data is complete, so one that reaches the end of its input has missed something.
/// </remarks>
internal static class Decompression
{
#pragma warning disable RS0030 // These are the replacements.
    public static Stream Gzip(Stream source) =>
        new Output(new GZipStream(new GuardedInput(source, isPadded: true), CompressionMode.Decompress));

    public static Stream Zlib(Stream source) =>
        new Output(new ZLibStream(new GuardedInput(source, isPadded: false), CompressionMode.Decompress));

    public static Stream Deflate(Stream source) =>
        new Output(new DeflateStream(new GuardedInput(source, isPadded: false), CompressionMode.Decompress));

    /// <summary>Opens the first bytes of a gzip file, which may end anywhere.</summary>
    public static Stream GzipSample(Stream source) => new GZipStream(source, CompressionMode.Decompress);
#pragma warning restore RS0030

    // Hides their CopyTo, which always reads its input to the end.
    private sealed class Output(Stream inner) : ForwardStream
    {
        public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

        public override int Read(Span<byte> buffer) => inner.Read(buffer);

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            inner.ReadAsync(buffer, cancellationToken);

        protected override void Dispose(bool disposing)
        {
            if (disposing) inner.Dispose();
            base.Dispose(disposing);
        }
    }

    // After each member, gzip reads on to look for another. One byte that starts none ends that search.
    private sealed class GuardedInput(Stream source, bool isPadded) : ForwardStream
    {
        private const byte Padding = 0xFF;

        private bool _hasPadding = isPadded;

        public override int Read(byte[] buffer, int offset, int count) =>
            Check(source.Read(buffer, offset, count), buffer.AsSpan(offset, count));

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            Check(await source.ReadAsync(buffer, cancellationToken), buffer.Span);

        protected override void Dispose(bool disposing)
        {
            if (disposing) source.Dispose();
            base.Dispose(disposing);
        }

        private int Check(int read, Span<byte> buffer)
        {
            if (read > 0 || buffer.IsEmpty) return read;
            if (!_hasPadding) throw new InvalidDataException("The compressed data is truncated.");
            _hasPadding = false;
            buffer[0] = Padding;
            return 1;
        }
    }
}
