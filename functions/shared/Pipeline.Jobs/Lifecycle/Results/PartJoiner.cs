using System.Runtime.CompilerServices;
using Apache.Arrow.Ipc;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Joins files of one format and with the same columns into one, in chunks that are valid until the next is asked for.</summary>
internal static class PartJoiner
{
    private const int ChunkBytes = 1 << 16;

    public static IAsyncEnumerable<ReadOnlyMemory<byte>> JoinAsync(
        ResultFormat format, IAsyncEnumerable<ResultStream> parts, CancellationToken ct) => format switch
        {
            ResultFormat.Parquet => JoinParquetAsync(parts, ct),
            ResultFormat.Arrow => JoinArrowAsync(parts, ct),
            _ => parts.SelectMany(part => ChunksAsync(part, long.MaxValue, ct)),
        };

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> JoinParquetAsync(
        IAsyncEnumerable<ResultStream> parts, [EnumeratorCancellation] CancellationToken ct)
    {
        var magic = "PAR1"u8.ToArray();
        var footers = new FooterJoiner();
        long shift = 0;
        yield return magic;
        await foreach (var part in parts.WithCancellation(ct))
        {
            var footer = await FooterReader.ReadAsync(part.Name, "the export", ct);
            await using var file = PortableFile.OpenRead(part.Name);
            var length = file.Length - footer.Length - magic.Length;
            file.Position = magic.Length;
            await foreach (var chunk in ChunksAsync(file, length, ct)) yield return chunk;
            footers.Add(footer, shift);
            shift += length;
        }

        yield return footers.Build();
    }

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> JoinArrowAsync(
        IAsyncEnumerable<ResultStream> parts, [EnumeratorCancellation] CancellationToken ct)
    {
        using var buffer = new DrainedBuffer();
        ArrowFileWriter? writer = null;
        try
        {
            await foreach (var part in parts.WithCancellation(ct))
            {
                using var reader = new ArrowFileReader(PortableFile.OpenRead(part.Name));
                while (await reader.ReadNextRecordBatchAsync(ct) is { } batch)
                {
                    writer ??= new ArrowFileWriter(buffer, reader.Schema, leaveOpen: true);
                    using (batch) await writer.WriteRecordBatchAsync(batch, ct);
                    yield return buffer.Drain();
                }

                writer ??= new ArrowFileWriter(buffer, reader.Schema, leaveOpen: true);
            }

            await writer!.WriteEndAsync(ct);
            yield return buffer.Drain();
        }
        finally
        {
            writer?.Dispose();
        }
    }

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> ChunksAsync(
        Stream content, long length, [EnumeratorCancellation] CancellationToken ct)
    {
        var buffer = new byte[ChunkBytes];
        while (length > 0 && await content.ReadAsync(buffer.AsMemory(0, (int)Math.Min(length, ChunkBytes)), ct) is > 0 and var read)
        {
            length -= read;
            yield return buffer.AsMemory(0, read);
        }
    }

    /// <summary>A buffer whose position counts the drained bytes too, as an Arrow file's footer needs.</summary>
    private sealed class DrainedBuffer : MemoryStream
    {
        private long _drained;

        public override long Position
        {
            get => _drained + base.Position;
            set => throw new NotSupportedException();
        }

        public ReadOnlyMemory<byte> Drain()
        {
            var bytes = GetBuffer().AsMemory(0, (int)Length);
            _drained += Length;
            SetLength(0);
            return bytes;
        }
    }
}
