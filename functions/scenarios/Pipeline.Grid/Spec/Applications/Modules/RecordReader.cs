using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Pipeline.Grid.Applications.Modules;

/// <summary>Reads a file's records, as its bytes come. A file in gzip is decompressed.</summary>
internal static class RecordReader
{
    /// <summary>The max size of a work unit's input, and so of a record.</summary>
    public const int MaxBytes = 60 << 20;

    // A few bytes in gzip can stand for very many.
    private const long MaxDecompressed = 1L << 36;

    /// <summary>Reads the records, each with its line ends.</summary>
    /// <param name="stream">The file.</param>
    /// <param name="name">The file's name in messages.</param>
    /// <param name="format">A new instance for this file.</param>
    /// <param name="cancellationToken">Stops the reading.</param>
    /// <exception cref="InvalidDataException">A record is too large, or the file is none of its kind.</exception>
    public static async IAsyncEnumerable<byte[]> ReadAsync(
        Stream stream, string name, RecordFormat format, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (record, hasBegun, total) = (new ArrayBufferWriter<byte>(), false, 0L);
        await foreach (var line in LinesAsync(stream, name, cancellationToken))
        {
            total += line.Length;
            if (total > MaxDecompressed)
                throw new InvalidDataException($"'{name}' is larger than {ByteSize.Format(MaxDecompressed)}. Split it.");
            if (format.BeginsRecord(line))
            {
                if (hasBegun)
                {
                    yield return record.WrittenSpan.ToArray();
                    record.ResetWrittenCount();
                }
                hasBegun = true;
            }
            record.Write(line);
            if (record.WrittenCount > MaxBytes)
                throw TooLong(name);
        }
        format.CheckEnd();
        if (hasBegun)
            yield return record.WrittenSpan.ToArray();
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
