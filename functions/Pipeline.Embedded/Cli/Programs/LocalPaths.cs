using Pipeline.Commands;

namespace Pipeline.Embedded.Cli.Programs;

/// <summary>Turns the paths that a user types on this machine into those of a spec, which have slashes on every system.</summary>
internal static class LocalPaths
{
    public static string WithSlashes(string path) => path.Replace(Path.DirectorySeparatorChar, '/');

    /// <summary>The name of a program. On Windows, <c>.\align</c> becomes <c>./align.exe</c> if that is the file in the folder.</summary>
    public static string OfProgram(string program, string folder)
    {
        var path = WithSlashes(program);
        if (!CommandSpec.IsProgramFile(path))
            return program;
        var typed = Path.Combine(folder, path);
        return File.Exists(typed) || ProgramFiles.Complete(typed, pathExt: null) is not { } file ? path : path + file[typed.Length..];
    }

    /// <summary>Whether a text is the relative path of a file in a folder, in the spelling that a glob matches.</summary>
    public static bool IsFileIn(string folder, string path) => FileGlob.Fault(path) is null && !WindowsNames.IsInvalidHere(path)
        && File.Exists(Path.Combine(folder, path)) && FileGlob.IsSpelledAsOnDisk(folder, path);
}
