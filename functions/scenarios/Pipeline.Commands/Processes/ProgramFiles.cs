namespace Pipeline.Commands;

/// <summary>Finds the file that a program's name stands for.</summary>
internal static class ProgramFiles
{
    // PATHEXT also lists scripts such as .js, which only a shell can start.
    private static readonly string[] s_windowsExtensions = [".com", ".exe", ".bat", ".cmd"];

    /// <summary>Searches the folders of a PATH. Relative ones do not count.</summary>
    public static string? Search(string program, string path, string? pathExt)
    {
        if (Path.IsPathRooted(program))
            return Complete(program, pathExt);
        var folders = path.Split(Path.PathSeparator).Select(folder => OperatingSystem.IsWindows() ? folder.Trim('"') : folder);
        return folders.Where(Path.IsPathFullyQualified).Select(folder => Complete(Path.Combine(folder, program), pathExt))
            .FirstOrDefault(file => file is not null);
    }

    /// <summary>The file at a path; null if there is none. On Windows, the path may lack an extension of PATHEXT.</summary>
    public static string? Complete(string path, string? pathExt)
    {
        if (!OperatingSystem.IsWindows())
            return File.Exists(path) ? path : null;
        // Beside npm.cmd lies npm, a script for Unix shells.
        IEnumerable<string> asWritten = Path.HasExtension(path) ? [path] : [];
        var extensions = (pathExt?.ToLowerInvariant().Split(';') ?? s_windowsExtensions).Intersect(s_windowsExtensions);
        return asWritten.Concat(extensions.Select(extension => path + extension)).FirstOrDefault(File.Exists);
    }
}
