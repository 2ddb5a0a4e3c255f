using System.Buffers;
using System.Buffers.Binary;
using K4os.Compression.LZ4.Streams;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Snappier;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace Pipeline.Embedded.EventHubs.Kafka.Records;

/// <summary>Unpacks the records of a batch, and no more of them than fits.</summary>
internal static class Decompressor
{
    /// <summary>The most bytes that a batch's records may have.</summary>
    public const int MostBytes = 16 << 20;

    private const int ReadBytes = 64 << 10;
    private const int MostWindowBits = 24;

    private static ReadOnlySpan<byte> SnappyJavaMark => [0x82, (byte)'S', (byte)'N', (byte)'A', (byte)'P', (byte)'P', (byte)'Y', 0];

    /// <summary>The records as they are without compression.</summary>
    /// <exception cref="RefusedException">They are damaged, too many, or compressed by something else.</exception>
    public static ReadOnlyMemory<byte> Unpack(Compression compression, ReadOnlyMemory<byte> records)
    {
        try
        {
            return compression switch
            {
                Compression.None => records,
                Compression.Gzip => Read(Decompression.Gzip(Stream(records))),
                Compression.Snappy => UnpackSnappy(records.Span),
                Compression.Lz4 => Read(LZ4Stream.Decode(Stream(records))),
                Compression.Zstandard => Read(UnpackZstandard(records)),
                _ => throw new RefusedException(ErrorCode.UnsupportedCompressionType, $"Unknown compression type {(int)compression}."),
            };
        }
        catch (Exception e) when (e is not RefusedException)
        {
            // Each library has exceptions of its own for bytes that it did not write.
            throw new RefusedException(ErrorCode.CorruptMessage, $"Cannot decompress the records with {compression}: {e.Message}");
        }
    }

    private static MemoryStream Stream(ReadOnlyMemory<byte> records) => new(records.ToArray(), writable: false);

    private static DecompressionStream UnpackZstandard(ReadOnlyMemory<byte> records)
    {
        var stream = new DecompressionStream(Stream(records));
        // It takes as much memory as the first bytes tell it to.
        stream.SetParameter(ZSTD_dParameter.ZSTD_d_windowLogMax, MostWindowBits);
        return stream;
    }

    private static ReadOnlyMemory<byte> Read(Stream unpacking)
    {
        using (unpacking)
        {
            var unpacked = new ArrayBufferWriter<byte>(ReadBytes);
            while (unpacking.Read(unpacked.GetSpan(ReadBytes)) is > 0 and var read)
            {
                unpacked.Advance(read);
                CheckSize(unpacked.WrittenCount);
            }

            return unpacked.WrittenMemory;
        }
    }

    // The Java client puts the records into chunks: behind a mark and two versions, each chunk's length and the chunk.
    private static ReadOnlyMemory<byte> UnpackSnappy(ReadOnlySpan<byte> records)
    {
        const int HeaderSize = 16;
        var unpacked = new ArrayBufferWriter<byte>(ReadBytes);
        if (!records.StartsWith(SnappyJavaMark))
        {
            UnpackSnappy(records, unpacked);
            return unpacked.WrittenMemory;
        }

        for (records = records[HeaderSize..]; !records.IsEmpty;)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(records);
            UnpackSnappy(records.Slice(sizeof(int), length), unpacked);
            records = records[(sizeof(int) + length)..];
        }

        return unpacked.WrittenMemory;
    }

    private static void UnpackSnappy(ReadOnlySpan<byte> packed, ArrayBufferWriter<byte> to)
    {
        var length = Snappy.GetUncompressedLength(packed);
        CheckSize((long)to.WrittenCount + length);
        if (length > 0) to.Advance(Snappy.Decompress(packed, to.GetSpan(length)));
    }

    private static void CheckSize(long length)
    {
        if (length is < 0 or > MostBytes) throw new RefusedException(ErrorCode.MessageTooLarge, $"The batch's records exceed {MostBytes} bytes.");
    }
}
