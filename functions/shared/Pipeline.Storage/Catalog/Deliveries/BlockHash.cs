using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;

namespace Pipeline.Storage;

/// <summary>A hash of some content that does not depend on how tasks divide it: the XOR of the hashes of its numbered blocks.</summary>
/// <remarks>That of a single block is the first half of its SHA-256.</remarks>
internal sealed class BlockHash : IDisposable
{
    public const int BlockBytes = 1 << 20;

    private readonly byte[] _block = ArrayPool<byte>.Shared.Rent(BlockBytes);
    private UInt128 _sum;
    private long _number;
    private int _filled;

    /// <summary>The hash of some content, from those of ranges that cover it once.</summary>
    public static string Combine(string one, string other) => Format(Parse(one) ^ Parse(other));

    /// <summary>The hash of the blocks that start in a range.</summary>
    /// <param name="read">Fills a buffer from an offset, as far as the content goes, and returns the number of bytes.</param>
    /// <param name="from">The range's first byte.</param>
    /// <param name="to">The byte after its last.</param>
    public static async Task<string> OfRangeAsync(Func<long, Memory<byte>, Task<int>> read, long from, long to)
    {
        using var hash = new BlockHash { _number = (from + BlockBytes - 1) / BlockBytes };
        while (hash._number * BlockBytes < to)
        {
            hash._filled = await read(hash._number * BlockBytes, hash._block.AsMemory(0, BlockBytes));
            hash.EndBlock();
        }

        return Format(hash._sum);
    }

    public async Task AppendAsync(Stream content, CancellationToken ct)
    {
        while (await content.ReadAsync(_block.AsMemory(_filled, BlockBytes - _filled), ct) is > 0 and var read)
        {
            _filled += read;
            if (_filled == BlockBytes) EndBlock();
        }
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var count = Math.Min(bytes.Length, BlockBytes - _filled);
            bytes[..count].CopyTo(_block.AsSpan(_filled));
            bytes = bytes[count..];
            _filled += count;
            if (_filled == BlockBytes) EndBlock();
        }
    }

    /// <summary>The hash of all that was appended.</summary>
    public string Finish()
    {
        if (_filled > 0 || _number == 0) EndBlock();
        return Format(_sum);
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_block);

    private static UInt128 Parse(string hash) => UInt128.Parse(hash, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    private static string Format(UInt128 hash) => hash.ToString("x32", CultureInfo.InvariantCulture);

    private void EndBlock()
    {
        Span<byte> numbered = stackalloc byte[SHA256.HashSizeInBytes + sizeof(long)];
        SHA256.HashData(_block.AsSpan(0, _filled), numbered);
        BinaryPrimitives.WriteInt64LittleEndian(numbered[SHA256.HashSizeInBytes..], _number);
        _sum ^= BinaryPrimitives.ReadUInt128BigEndian(_number == 0 ? numbered : SHA256.HashData(numbered));
        (_number, _filled) = (_number + 1, 0);
    }
}
