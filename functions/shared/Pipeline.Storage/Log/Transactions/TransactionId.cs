using System.Security.Cryptography;

namespace Pipeline.Storage;

/// <summary>The ids of transactions and of their staged commits.</summary>
internal static class TransactionId
{
    public const int Length = 16;

    public static string New() => RandomNumberGenerator.GetHexString(Length, lowercase: true);

    public static bool IsValid(string id) => id.Length == Length && id.All(char.IsAsciiHexDigitLower);
}
