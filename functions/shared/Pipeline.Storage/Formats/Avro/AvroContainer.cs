using System.Buffers.Binary;
using System.Text;
using ICSharpCode.SharpZipLib;
using ICSharpCode.SharpZipLib.BZip2;
using ICSharpCode.SharpZipLib.Checksum;
using Snappier;
using ZstdSharp;

namespace Pipeline.Storage;

/// <summary>
/// Reads the header and the blocks of an Avro object container file. Apache Avro's reader is not used, because it allocates whatever
/// length a file states. A corrupt file is a <see cref="FormatException"/>.
/// </summary>
/// <remarks>Format: https://avro.apache.org/docs/1.12.0/specification/#object-container-files</remarks>
internal sealed class AvroContainer
{
    private const int MaxBlockBytes = 64 << 20;
    private const int SyncBytes = 16;
    private const int MaxVarintBytes = 10;

    private readonly Stream _content;
    private readonly string _codec = "null";
    private readonly byte[] _sync;

    /// <summary>Reads the header of a seekable stream.</summary>
    public AvroContainer(Stream content)
    {
        _content = content;
        if (content.Length < 4 || !Take(4).AsSpan().SequenceEqual("Obj\u0001"u8))
            throw new FormatException("it does not start with the magic bytes of a container file");
        string? schema = null;
        for (var count = ReadLong(); count != 0; count = ReadLong())
        {
            // A negative count is followed by a size.
            if (count < 0) ReadLong();
            for (; count != 0; count -= Math.Sign(count))
            {
                var key = Encoding.UTF8.GetString(Take(ReadLong()));
                var value = Encoding.UTF8.GetString(Take(ReadLong()));
                if (key == "avro.schema") schema = value;
                if (key == "avro.codec") _codec = value;
            }
        }

        Schema = schema ?? throw new FormatException("its header has no schema");
        _sync = Take(SyncBytes);
    }

    /// <summary>The schema of its records, as JSON.</summary>
    public string Schema { get; }

    /// <summary>The length of the header and the complete blocks in the start of a file; all of it if the header is corrupt.</summary>
    public static int CompleteLength(byte[] start)
    {
        try
        {
            return start.AsSpan().LastIndexOf(new AvroContainer(new MemoryStream(start))._sync) + SyncBytes;
        }
        catch (FormatException)
        {
            return start.Length;
        }
    }

    /// <summary>The next block, decompressed; null at the end of the file.</summary>
    public (long Records, ReadOnlyMemory<byte> Data)? ReadBlock()
    {
        if (_content.Position == _content.Length) return null;
        var records = ReadLong();
        var stored = Take(ReadLong());
        if (!Take(SyncBytes).AsSpan().SequenceEqual(_sync)) throw new FormatException("a block does not end with the sync marker");
        try
        {
            var data = stored.Length == 0 ? stored : Decompress(stored);
            return records >= 0 && records <= data.Length ? (records, data)
                : throw new FormatException("a block states more records than it has bytes");
        }
        catch (Exception e) when (e is InvalidDataException or ZstdException or SharpZipBaseException or EndOfStreamException
            or IndexOutOfRangeException or ArgumentException or InvalidOperationException)
        {
            throw new FormatException($"a block is not valid {_codec} data", e);
        }
    }

    private ReadOnlyMemory<byte> Decompress(byte[] block) => _codec switch
    {
        "null" => block,
        "deflate" => ReadAll(Decompression.Deflate(new MemoryStream(block))),
        "zstandard" => ReadAll(new DecompressionStream(new MemoryStream(block))),
        "bzip2" => ReadAll(new BZip2InputStream(new MemoryStream(block))),
        "snappy" => DecompressSnappy(block),
        _ => throw new FormatException(
            $"its codec is '{_codec[..Math.Min(_codec.Length, 40)]}', and must be null, deflate, snappy, zstandard or bzip2"),
    };

    private static byte[] DecompressSnappy(ReadOnlySpan<byte> block)
    {
        if ((uint)Snappy.GetUncompressedLength(block[..^4]) > MaxBlockBytes) throw TooLarge();
        var data = Snappy.DecompressToArray(block[..^4]);
        var checksum = new Crc32();
        checksum.Update(data);
        return checksum.Value == BinaryPrimitives.ReadUInt32BigEndian(block[^4..]) ? data
            : throw new FormatException("a block has a wrong checksum");
    }

    private static ReadOnlyMemory<byte> ReadAll(Stream decompressed)
    {
        using var source = decompressed;
        using var data = new MemoryStream();
        var buffer = new byte[1 << 14];
        for (int read; (read = source.Read(buffer, 0, buffer.Length)) > 0;)
        {
            if (data.Length + read > MaxBlockBytes) throw TooLarge();
            data.Write(buffer, 0, read);
        }

        return data.GetBuffer().AsMemory(0, (int)data.Length);
    }

    private static FormatException TooLarge() => new("a block is larger than 64 MB");

    private long ReadLong()
    {
        var reader = new WireReader(Take(Math.Min(MaxVarintBytes, _content.Length - _content.Position)));
        var value = reader.Zigzag();
        _content.Position -= reader.Rest.Length;
        return value;
    }

    private byte[] Take(long length)
    {
        if (length < 0 || length > _content.Length - _content.Position) throw new FormatException("it is truncated");
        if (length > MaxBlockBytes) throw TooLarge();
        var bytes = new byte[length];
        _content.ReadExactly(bytes);
        return bytes;
    }
}
