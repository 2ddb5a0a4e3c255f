using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Security.Cryptography;

namespace Pipeline.Storage;

/// <summary>
/// HMAC-SHA256 (RFC 2104) for keys that are used once. A pseudonym needs 14 of them, and <see cref="HMACSHA256"/> spends half of its time
/// on setting up a native context for each. This keeps one hash context for each thread.
/// </summary>
internal static class ShortKeyHmac
{
    private const int BlockBytes = 64;
    private const int HashBytes = SHA256.HashSizeInBytes;
    private const byte InnerPad = 0x36;
    private const byte OuterPad = 0x5C;

    [ThreadStatic]
    private static IncrementalHash? s_hash;

    /// <summary>Computes a code, which may overwrite the key. The key has at most 64 bytes.</summary>
    public static void Compute(ReadOnlySpan<byte> key, ReadOnlySpan<byte> message, Span<byte> code)
    {
        var hash = s_hash ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> buffer = stackalloc byte[BlockBytes + HashBytes];
        var block = buffer[..BlockBytes];
        key.CopyTo(block);
        Xor(block, InnerPad);
        hash.AppendData(block);
        hash.AppendData(message);
        hash.GetHashAndReset(buffer[BlockBytes..]);
        Xor(block, InnerPad ^ OuterPad);
        hash.AppendData(buffer);
        hash.GetHashAndReset(code);
        CryptographicOperations.ZeroMemory(buffer);
    }

    private static void Xor(Span<byte> block, byte pad)
    {
        foreach (ref var part in MemoryMarshal.Cast<byte, Vector128<byte>>(block)) part ^= Vector128.Create(pad);
    }
}
