using Microsoft.Extensions.Configuration;

namespace Pipeline.Api;

/// <summary>How roles are given, as the app's settings say.</summary>
/// <param name="Keys">The roles of function keys, by the SHA-256 of the key, and what the audit log calls them; null for their hashes.</param>
/// <param name="DefaultRole">The role of a function key that is not among them; null for none.</param>
/// <param name="EntraIsOn">Whether the platform authenticates users and vouches for the header that names them.</param>
/// <param name="EntraIsRequired">Whether a request without a user is refused where it does.</param>
/// <param name="AppSignsIn">Whether the app finds out by itself who calls, and the Functions host asks for no key of its own.</param>
internal sealed record AccessSettings(IReadOnlyList<(byte[] Hash, Role Role, string? Name)> Keys, Role? DefaultRole, bool EntraIsOn, bool EntraIsRequired, bool AppSignsIn)
{
    /// <summary>Below it, <c>reader</c>, <c>analyst</c>, <c>submitter</c> and <c>operator</c> hold the hashes of keys.</summary>
    public const string RoleKeys = "PipelineRoleKeys";

    /// <summary>The most characters of a key's or user's name.</summary>
    public const int LongestName = 64;

    private const string DefaultRoleSetting = "PipelineDefaultRole";
    private const string SignInSetting = "PipelineSignIn";

    private static readonly Role[] s_ofPeople = [Role.Reader, Role.Analyst, Role.Submitter, Role.Operator];

    /// <summary>The roles of people, as settings write them.</summary>
    public static IReadOnlyList<string> RoleWords { get; } = [.. s_ofPeople.Select(Word)];

    /// <summary>Whether keys that only the app knows do not reach it, as the Functions host on Azure asks for one of its own.</summary>
    public bool HostKnowsNoUsers { get; private init; }

    /// <summary>The registration by which owners are looked up in Microsoft Entra; null if they are not.</summary>
    public Guid? EntraClientId { get; private init; }

    /// <exception cref="InvalidOperationException">A setting is not what it should be; the message says which, and what to do.</exception>
    public static AccessSettings Read(IConfiguration configuration)
    {
        var keys = new List<(byte[] Hash, Role Role, string? Name)>();
        foreach (var role in s_ofPeople)
        {
            var setting = $"{RoleKeys}:{Word(role)}";
            foreach (var text in (configuration[setting] ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            {
                var equals = text.IndexOf('=', StringComparison.Ordinal);
                keys.Add((Hash(text[(equals + 1)..], setting), role, equals < 0 ? null : Name(text[..equals], setting)));
            }
        }
        if (keys.GroupBy(key => Convert.ToHexStringLower(key.Hash)).FirstOrDefault(group => group.Select(key => key.Role).Distinct().Count() > 1) is { } twice)
            throw new InvalidOperationException(
                $"The key with hash {twice.Key[..8]}… is assigned several roles in the settings {RoleKeys}__…. Keep only one.");
        var appSignsIn = AppSignsInOf(configuration);
        return new AccessSettings(keys, DefaultOf(configuration), Flag(configuration, "WEBSITE_AUTH_ENABLED", false), Flag(configuration, "PipelineEntraRequired", !appSignsIn), appSignsIn)
        {
            HostKnowsNoUsers = !appSignsIn && IsOnAzure(configuration),
            EntraClientId = EntraDirectory.ReadClientId(configuration),
        };
    }

    /// <summary>What the operator of an app on Azure should know of the settings; null for nothing. A host on one's own machine has made all keys that it
    /// takes.</summary>
    public static string? Advice(IConfiguration configuration) =>
        !IsOnAzure(configuration) || AppSignsInOf(configuration) || !string.IsNullOrWhiteSpace(configuration[DefaultRoleSetting]) ? null
        : $"Any valid function key not listed in a {RoleKeys}__… setting has the operator role. "
            + $"List the operator keys in {RoleKeys}__operator and set {DefaultRoleSetting} to reader, or set it to operator to keep "
            + "this behaviour.";

    private static bool IsOnAzure(IConfiguration configuration) => !string.IsNullOrEmpty(configuration["WEBSITE_SITE_NAME"]);

    private static bool AppSignsInOf(IConfiguration configuration) => configuration[SignInSetting]?.Trim().ToUpperInvariant() switch
    {
        null or "" or "HOST" => false,
        "APP" => true,
        var other => throw new InvalidOperationException($"The setting {SignInSetting} is '{other}'; it must be app or host."),
    };

    private static Role? DefaultOf(IConfiguration configuration)
    {
        var word = configuration[DefaultRoleSetting]?.Trim();
        if (string.IsNullOrEmpty(word))
            return Role.Operator;
        if (word.Equals("none", StringComparison.OrdinalIgnoreCase))
            return null;
        return RoleOf(word)
            ?? throw new InvalidOperationException(
                $"The setting PipelineDefaultRole is '{word}'; it must be reader, analyst, submitter, operator or none.");
    }

    private static bool Flag(IConfiguration configuration, string setting, bool usual) => configuration[setting]?.Trim().ToUpperInvariant() switch
    {
        null or "" => usual,
        "TRUE" or "1" => true,
        "FALSE" or "0" => false,
        var other => throw new InvalidOperationException($"The setting {setting} is '{other}'; it must be true or false."),
    };

    /// <summary>Orders the roles of people by what they may do.</summary>
    public static int Rank(Role role) => Array.IndexOf(s_ofPeople, role);

    /// <summary>Whether a key or a user may be called so.</summary>
    public static bool IsName(string text) => text.Length is > 0 and <= LongestName && text.All(c => char.IsLetterOrDigit(c) || c is '.' or '-' or '_' or '@');

    private static string Name(string text, string setting) => IsName(text)
        ? text
        : throw new InvalidOperationException($"The setting {setting.Replace(":", "__", StringComparison.Ordinal)} contains an invalid key name. Use only letters, digits, '.', '-', '_' and '@', and at most {LongestName} characters.");

    private static byte[] Hash(string text, string setting)
    {
        try
        {
            if (text.Length == 64)
                return Convert.FromHexString(text);
        }
        catch (FormatException)
        {
            // Said below.
        }
        // The text may be a key that somebody has put there as it is, so it is not repeated.
        throw new InvalidOperationException(
            $"The setting {setting.Replace(":", "__", StringComparison.Ordinal)} must contain comma-separated SHA-256 hashes of keys, 64 hexadecimal digits each; one has {text.Length} characters. " +
            "To compute a hash: printf %s KEY | sha256sum");
    }

    /// <summary>The role of a person that settings write so; null for another word.</summary>
    public static Role? RoleOf(string word) => s_ofPeople.Cast<Role?>().FirstOrDefault(role => Word(role!.Value).Equals(word, StringComparison.OrdinalIgnoreCase));

    /// <summary>A role as settings write it.</summary>
    public static string Word(Role role) => role.ToString().ToLowerInvariant();
}
