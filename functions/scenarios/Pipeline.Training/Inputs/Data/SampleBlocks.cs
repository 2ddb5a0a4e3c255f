using System.Buffers.Binary;
using System.IO.Hashing;

namespace Pipeline.Training;

/// <summary>Consecutive samples of a piece, which one request reads.</summary>
internal readonly record struct SampleBlock(DataPiece Piece, int Index)
{
    public int Count => Math.Min(Piece.BlockSize, Piece.Count - (Index * Piece.BlockSize));
}

/// <summary>The format of a piece that is read in parts: each block has its inputs, its labels and their XXH3.</summary>
internal static class SampleBlocks
{
    public const int MaxBytes = 256 << 10;

    /// <summary>The samples in a full block.</summary>
    public static int SizeFor(int stride) => Math.Max(1, MaxBytes / stride);

    public static int LengthOf(int count, int stride) => (count * stride) + sizeof(ulong);

    public static long OffsetOf(SampleBlock block, int stride) => (long)block.Index * LengthOf(block.Piece.BlockSize, stride);

    public static IEnumerable<SampleBlock> Of(DataPiece piece) =>
        Enumerable.Range(0, (piece.Count + piece.BlockSize - 1) / piece.BlockSize).Select(index => new SampleBlock(piece, index));

    public static byte[] Encode(Samples samples)
    {
        var block = new byte[LengthOf(samples.Count, samples.Stride)];
        var content = block.AsSpan(..^sizeof(ulong));
        samples.CopyTo(content);
        BinaryPrimitives.WriteUInt64LittleEndian(block.AsSpan(content.Length), XxHash3.HashToUInt64(content));
        return block;
    }

    public static bool IsIntact(ReadOnlySpan<byte> block) =>
        XxHash3.HashToUInt64(block[..^sizeof(ulong)]) == BinaryPrimitives.ReadUInt64LittleEndian(block[^sizeof(ulong)..]);

    public static void Decode(ReadOnlySpan<byte> block, Samples target) =>
        target.AddBytes(block[..^sizeof(ulong)], (block.Length - sizeof(ulong)) / target.Stride);
}
