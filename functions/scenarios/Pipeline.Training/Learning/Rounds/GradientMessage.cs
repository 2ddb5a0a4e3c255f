using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Pipeline.Jobs.Exchange;

namespace Pipeline.Training;

/// <summary>A piece's share in a message of an <see cref="AllReduce"/>.</summary>
internal sealed record GradientShard(Piece Header, Memory<byte> Bytes)
{
    public Span<float> Values => MemoryMarshal.Cast<byte, float>(Bytes.Span);
}

/// <summary>The format of such a message: an XXH3 of the rest, and then a header and values for each piece.</summary>
internal static class GradientMessage
{
    private static int HeaderBytes => Unsafe.SizeOf<Header>();

    /// <summary>The message with some ranges of the pieces' values.</summary>
    public static byte[] Encode(IReadOnlyList<Piece> pieces, Range[] ranges)
    {
        var length = sizeof(float) * ranges.Sum(range => pieces[0].Values.AsSpan(range).Length);
        var message = GC.AllocateUninitializedArray<byte>(sizeof(ulong) + (pieces.Count * (HeaderBytes + length)));
        using var stream = new MemoryStream(message) { Position = sizeof(ulong) };
        foreach (var piece in pieces)
        {
            stream.Write(MemoryMarshal.AsBytes([new Header(piece.Low, piece.High, piece.Weight, piece.Loss, length)]));
            foreach (var range in ranges) stream.Write(MemoryMarshal.AsBytes(piece.Values.AsSpan(range)));
        }

        MemoryMarshal.Write(message, XxHash3.HashToUInt64(message.AsSpan(sizeof(ulong))));
        return message;
    }

    /// <exception cref="ExchangeException">It is corrupt.</exception>
    public static IEnumerable<GradientShard> Decode(byte[] message)
    {
        if (!MemoryMarshal.TryRead(message, out ulong hash) || hash != XxHash3.HashToUInt64(message.AsSpan(sizeof(ulong))))
            throw new ExchangeException("A worker's message is corrupt.");
        for (var offset = sizeof(ulong); offset < message.Length;)
        {
            var (low, high, weight, loss, length) = MemoryMarshal.Read<Header>(message.AsSpan(offset));
            yield return new GradientShard(new Piece(low, high, weight, loss, []), message.AsMemory(offset + HeaderBytes, (int)length));
            offset += HeaderBytes + (int)length;
        }
    }

    private readonly record struct Header(int Low, int High, double Weight, double Loss, long Length);
}
