using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Embedded.EventHubs.Kafka;

/// <summary>Proves user and password, which Event Hubs takes in its own way: the password is the connection string.</summary>
/// <param name="key">The shared access key.</param>
internal sealed class PlainCredentials(string key)
{
    private const string User = "$ConnectionString";
    private const string NamePart = "SharedAccessKeyName=";
    private const string KeyPart = "SharedAccessKey=";

    private readonly byte[] _key = Encoding.UTF8.GetBytes(key);

    /// <summary>Why a client is refused; null where it is let in.</summary>
    /// <param name="token">What it sends: whom it acts for, user and password, with a zero between them (RFC 4616).</param>
    public string? FindFault(ReadOnlySpan<byte> token)
    {
        if (Encoding.UTF8.GetString(token).Split('\0') is not [_, User, var password])
            return $"The username must be {User}. Use the endpoint's connection string as the password.";
        var parts = password.Split(';', StringSplitOptions.TrimEntries);
        // The name is proved with the key, so that an answer does not tell which of them was right.
        var isRight = CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(Find(parts, KeyPart)), _key) & Find(parts, NamePart) == EventHubsKey.Name;
        return isRight ? null : $"The password is not this endpoint's connection string: it lacks the key '{EventHubsKey.Name}' stored in {EventHubsKey.FileName}.";
    }

    private static string Find(string[] parts, string name) =>
        Array.Find(parts, part => part.StartsWith(name, StringComparison.OrdinalIgnoreCase))?[name.Length..] ?? "";
}
