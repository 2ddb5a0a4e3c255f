using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Storage;

/// <summary>Derives short names from strings. Stored paths and tags have them, so the function must not change.</summary>
internal static class HexDigest
{
    /// <summary>The first hexadecimal digits of a string's SHA-256.</summary>
    public static string Of(string text, int digits) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..digits];
}
