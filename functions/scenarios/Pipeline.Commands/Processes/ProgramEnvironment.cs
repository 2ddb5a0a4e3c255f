namespace Pipeline.Commands;

/// <summary>The environment variables of programs.</summary>
internal static class ProgramEnvironment
{
    private static readonly string[] s_inherited =
        ["PATH", "HOME", "LANG", "LC_ALL", "TZ", "TMPDIR", "LD_LIBRARY_PATH", "CUDA_VISIBLE_DEVICES"];

    // Without them, programs find no system libraries, no temporary folder and no profile.
    private static readonly string[] s_inheritedOnWindows =
    [
        "SystemRoot", "SystemDrive", "windir", "ComSpec", "PATHEXT", "TEMP", "TMP", "USERNAME", "USERPROFILE", "HOMEDRIVE", "HOMEPATH",
        "APPDATA", "LOCALAPPDATA", "ProgramData", "ProgramFiles", "ProgramFiles(x86)", "ProgramW6432", "CommonProgramFiles",
        "OS", "NUMBER_OF_PROCESSORS", "PROCESSOR_ARCHITECTURE",
    ];

    /// <summary>How this machine compares the names of variables.</summary>
    public static StringComparer Names => OperatingSystem.IsWindows() ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;

    /// <summary>A few harmless variables of the app.</summary>
    public static Dictionary<string, string> Minimal()
    {
        var environment = new Dictionary<string, string>(Names) { ["PYTHONUNBUFFERED"] = "1" };
        foreach (var name in s_inherited.Concat(InheritedHere()))
        {
            if (Environment.GetEnvironmentVariable(name) is { } value)
                environment[name] = value;
        }
        return environment;
    }

    /// <summary>Collects variables. Of those with the same name, the last counts.</summary>
    public static Dictionary<string, string> Merge(IEnumerable<KeyValuePair<string, string>> variables)
    {
        var environment = new Dictionary<string, string>(Names);
        foreach (var (name, value) in variables)
            environment[name] = value;
        return environment;
    }

    public static string? ValueOf(string name, IReadOnlyDictionary<string, string>? variables) =>
        variables?.FirstOrDefault(variable => Names.Equals(variable.Key, name)).Value;

    private static string[] InheritedHere()
    {
        if (OperatingSystem.IsWindows())
            return s_inheritedOnWindows;
        return OperatingSystem.IsMacOS() ? ["DYLD_LIBRARY_PATH"] : [];
    }
}
