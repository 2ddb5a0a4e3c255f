using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>Whose <see cref="QueryCopies"/> a command makes. Two users of a remote app may have files of the same path.</summary>
internal sealed class CopyOwner
{
    private readonly string? _user;

    private CopyOwner(string? user) => _user = user;

    /// <summary>The one user of an app on this machine.</summary>
    public static CopyOwner Local { get; } = new(null);

    public static CopyOwner Of(CliSettings settings) => settings.Url is null ? Local : new(settings.Key ?? Environment.UserName);

    /// <summary>The end of the name of a file's copy.</summary>
    public string SuffixOf(string path) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{_user}\n{path}")).AsSpan(0, 8));
}
