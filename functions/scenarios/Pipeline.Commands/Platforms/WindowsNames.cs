using System.Buffers;
using System.Text.RegularExpressions;

namespace Pipeline.Commands;

/// <summary>The file names that Windows rejects, changes, or takes for a device.</summary>
internal static partial class WindowsNames
{
    private static readonly SearchValues<char> s_forbidden =
        SearchValues.Create([.. "<>:\"\\|?*", .. Enumerable.Range(0, ' ').Select(code => (char)code)]);

    /// <summary>Why a relative path with slashes is not valid on Windows; null if it is.</summary>
    public static string? FindError(string path)
    {
        var reason = FileGlob.Normalize(path).Split('/').Select(ReasonAgainst).FirstOrDefault(found => found is not null);
        return reason is null ? null : $"'{path}' is not a valid path on Windows, {reason}.";
    }

    /// <summary>Whether this machine would take a relative path for another one, or reject it.</summary>
    public static bool IsInvalidHere(string path) => OperatingSystem.IsWindows() && FindError(path) is not null;

    private static string? ReasonAgainst(string name)
    {
        if (name.AsSpan().ContainsAny(s_forbidden))
            return "where a name cannot contain < > : \" \\ | ? * or a control character";
        if (name is [.., '.' or ' '])
            return "where a name cannot end in a dot or a space";
        return Device().IsMatch(name) ? $"where '{name}' is the name of a device" : null;
    }

    [GeneratedRegex(@"^(CON|PRN|AUX|NUL|CONIN\$|CONOUT\$|(COM|LPT)[1-9¹²³]) *(\.|\z)", RegexOptions.IgnoreCase)]
    private static partial Regex Device();
}
