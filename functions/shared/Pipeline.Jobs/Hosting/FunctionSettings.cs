using Microsoft.Extensions.Configuration;

namespace Pipeline.Jobs;

/// <summary>The settings that the Functions host has for each function.</summary>
internal static class FunctionSettings
{
    /// <summary>
    /// Whether <c>AzureWebJobs.NAME.Disabled</c> is set. Linux hosts replace its dots with underscores, and the local runtime also takes
    /// two of those for a dot.
    /// </summary>
    public static bool IsDisabled(IConfiguration configuration, string function) => "._:".Any(separator =>
        configuration[$"AzureWebJobs{separator}{function}{separator}Disabled"]?.Trim().ToUpperInvariant() is "TRUE" or "1");
}
