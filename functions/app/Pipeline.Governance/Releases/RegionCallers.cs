using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Governance;

/// <summary>Knows the apps of other regions by their keys. Such a key opens the totals that are released to its region, and nothing else.</summary>
/// <param name="Keys">The hashes of the keys, each with its region.</param>
internal sealed record RegionCallers(IReadOnlyList<(byte[] Hash, string Region)> Keys)
{
    /// <summary>Below it, each region that may ask has the hashes of its keys.</summary>
    public const string Setting = "PipelineReleaseKeys";

    /// <summary>Reads the settings.</summary>
    /// <exception cref="InvalidOperationException">One is not what it should be.</exception>
    public static RegionCallers Read(IConfiguration configuration) => new([.. configuration.GetSection(Setting).GetChildren().SelectMany(region =>
        (region.Value ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(text => (Hash(text, region.Key), RegionOf(region.Key, Setting))))]);

    /// <summary>The region of a setting's last part.</summary>
    /// <exception cref="InvalidOperationException">It is none.</exception>
    public static string RegionOf(string text, string setting) =>
        Region.Normalise(text) ?? throw new InvalidOperationException(
            $"The setting {setting}__{text} does not end in a region name. Use a name such as {setting}__westeurope.");

    /// <summary>The region of a key; null if it is not known.</summary>
    public string? Find(string? key)
    {
        if (key is null)
            return null;
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(key));
        string? found = null;
        // All are compared, each in constant time.
        foreach (var (known, region) in Keys)
        {
            if (CryptographicOperations.FixedTimeEquals(hash, known))
                found = region;
        }
        return found;
    }

    private static byte[] Hash(string text, string region) => text.Length == 64 && text.All(char.IsAsciiHexDigit) ? Convert.FromHexString(text)
        : throw new InvalidOperationException(
            $"The setting {Setting}__{region} must contain comma-separated SHA-256 key hashes, 64 hexadecimal digits each. "
            + "To compute a hash: printf %s KEY | sha256sum");
}
