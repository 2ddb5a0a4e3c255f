using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Pipeline.Grid.Applications.Modules;

/// <summary>Divides a file into pieces of whole records, as its bytes come. One in gzip is unpacked.</summary>
internal static class RecordReader
{
    /// <summary>The most that a piece may have.</summary>
    public const int MaxBytes = 60 << 20;

    /// <summary>A piece that has reached this takes no further record.</summary>
    public const int FullBytes = 8 << 20;

    // A few bytes in gzip can stand for very many.
    private const long MaxUnpacked = 1L << 36;

    /// <summary>Reads the pieces.</summary>
    /// <param name="stream">The file.</param>
    /// <param name="name">What it is called in messages.</param>
    /// <param name="formatName">The name of a <see cref="RecordFormat"/>.</param>
    /// <param name="perPiece">Records of a piece.</param>
    /// <param name="cancellationToken">Stops the reading.</param>
    /// <exception cref="InvalidDataException">A record is too large, or the file is none of its kind.</exception>
    public static async IAsyncEnumerable<byte[]> ReadAsync(
        Stream stream, string name, string formatName, int perPiece, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var format = RecordFormat.Of(formatName, name);
        var (piece, records, total) = (new ArrayBufferWriter<byte>(), 0, 0L);
        await foreach (var line in LinesAsync(stream, name, cancellationToken))
        {
            total += line.Length;
            if (total > MaxUnpacked)
                throw new InvalidDataException($"'{name}' is larger than {ByteSize.Format(MaxUnpacked)}. Split it.");
            if (format.BeginsRecord(line))
            {
                if (records == perPiece || piece.WrittenCount >= FullBytes)
                {
                    yield return piece.WrittenSpan.ToArray();
                    piece.ResetWrittenCount();
                    records = 0;
                }
                records++;
            }
            piece.Write(line);
            if (piece.WrittenCount > MaxBytes)
                throw TooLong(name);
        }
        format.CheckEnd();
        if (records > 0)
            yield return piece.WrittenSpan.ToArray();
    }

    // Each with its end, which the last one is given if it has none.
    private static async IAsyncEnumerable<byte[]> LinesAsync(Stream stream, string name, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var reader = await OpenAsync(stream, cancellationToken);
        while (true)
        {
            var read = await ReadNextAsync(reader, name, cancellationToken);
            var buffer = read.Buffer;
            while (buffer.PositionOf((byte)'\n') is { } end)
            {
                var next = buffer.GetPosition(1, end);
                yield return buffer.Slice(0, next).ToArray();
                buffer = buffer.Slice(next);
            }
            if (buffer.Length > MaxBytes)
                throw TooLong(name);
            if (read.IsCompleted)
            {
                if (!buffer.IsEmpty)
                    yield return [.. buffer.ToArray(), (byte)'\n'];
                yield break;
            }
            reader.AdvanceTo(buffer.Start, buffer.End);
        }
    }

    private static async ValueTask<ReadResult> ReadNextAsync(PipeReader reader, string name, CancellationToken cancellationToken)
    {
        try
        {
            return await reader.ReadAsync(cancellationToken);
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException($"'{name}' is corrupt or truncated. Upload it again.", e);
        }
    }

    private static async Task<PipeReader> OpenAsync(Stream stream, CancellationToken cancellationToken)
    {
        var options = new StreamPipeReaderOptions(bufferSize: 1 << 18);
        var reader = PipeReader.Create(stream, options);
        var start = (await reader.ReadAtLeastAsync(2, cancellationToken)).Buffer;
        var packed = start.Length >= 2 && start.Slice(0, 2).ToArray() is [0x1F, 0x8B];
        reader.AdvanceTo(start.Start);
        return packed ? PipeReader.Create(Decompression.Gzip(reader.AsStream()), options) : reader;
    }

    private static InvalidDataException TooLong(string name) => new($"A record of '{name}' exceeds the work unit limit of {ByteSize.Format(MaxBytes)}.");
}
