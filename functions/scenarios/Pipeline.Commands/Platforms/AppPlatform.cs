namespace Pipeline.Commands;

/// <summary>An operating system on which an app runs programs, and which jobs it rejects.</summary>
/// <param name="Name">Its name in messages, and in <see cref="SnapshotSettings.Platform"/>.</param>
internal sealed record AppPlatform(string Name)
{
    public static AppPlatform Linux { get; } = new("Linux");

    public static AppPlatform MacOS { get; } = new("macOS");

    public static AppPlatform Windows { get; } = new("Windows");

    public static AppPlatform Current { get; } = Detect();

    /// <summary>The platform that an app has reported. One that reports none runs programs only on Linux.</summary>
    public static AppPlatform Of(SnapshotSettings settings) => settings.Platform is { } name ? new AppPlatform(name) : Linux;

    /// <summary>Why a job cannot run on this platform; null if it can.</summary>
    public SpecFault? FindSpecError(CommandSpec spec)
    {
        if (spec.Gang is not null && this != Linux)
        {
            return new SpecFault("/gang", $"A gang needs an app on Linux, and this app runs on {Name}. "
                + "Send the job to one with --url, or run mpiexec or torchrun as a single program.");
        }
        var twins = spec.Env.Keys.GroupBy(name => name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(names => names.Count() > 1);
        return this == Windows && twins is not null
            ? new SpecFault("/env", $"{string.Join(" and ", twins)} are one variable on Windows. Set only one of them.")
            : null;
    }

    /// <summary>Why a working folder on this platform cannot hold some files, folders and links; null if it can.</summary>
    /// <param name="paths">Their relative paths.</param>
    /// <param name="links">The paths of the links among them.</param>
    public string? FindPathError(IReadOnlyCollection<string> paths, IReadOnlyCollection<string> links)
    {
        if (this == Linux)
            return null;
        if (this == Windows && links.Count > 0)
            return $"An app on Windows creates no symbolic links. Replace them by files, or leave them out: {NameList.Format(links)}.";
        if (this == Windows && paths.Select(WindowsNames.FindError).FirstOrDefault(error => error is not null) is { } invalid)
            return $"{invalid} Rename it, or leave it out.";
        var claims = new PathClaims(name => name.ToUpperInvariant());
        return claims.AddAll(paths) is { } conflict ? $"{conflict} on {Name}. Rename one, or leave it out." : null;
    }

    private static AppPlatform Detect()
    {
        if (OperatingSystem.IsWindows())
            return Windows;
        return OperatingSystem.IsMacOS() ? MacOS : Linux;
    }
}
