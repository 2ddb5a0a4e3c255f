namespace Pipeline;

/// <summary>Detects Key Vault references that Azure could not resolve. The app then gets the reference's own text, which is
/// no secret.</summary>
internal static class KeyVaultReference
{
    /// <summary>How to fix one.</summary>
    public const string Advice =
        "Give the app's identity the role Key Vault Secrets User on the vault, check the secret's name, and restart the app.";

    /// <summary>Whether a setting's value is a reference.</summary>
    public static bool IsUnresolved(string? value) =>
        value.AsSpan().TrimStart().StartsWith("@Microsoft.KeyVault(", StringComparison.OrdinalIgnoreCase);

    /// <summary>The error for a setting whose value is a reference; null for any other value.</summary>
    public static string? Error(string setting, string? value) => IsUnresolved(value) ? $"{Describe(setting)} {Advice}" : null;

    /// <summary>The error without the advice.</summary>
    public static string Describe(string setting) =>
        $"The setting {setting.Replace(":", "__", StringComparison.Ordinal)} is an unresolved Key Vault reference.";
}
