namespace Pipeline.Commands;

/// <summary>Files that a program or a user has made.</summary>
internal static class LocalFiles
{
    /// <summary>The bits of a mode that travel: no setuid, setgid or sticky bit.</summary>
    public const UnixFileMode Permissions = (UnixFileMode)0b111_111_111;

    // Windows has no modes, and any of its files may be a program.
    private const UnixFileMode WindowsMode = (UnixFileMode)0b111_101_101;
    private const int ReadAccess = 4;

    public static UnixFileMode ModeOf(FileInfo file) => OperatingSystem.IsWindows() ? WindowsMode : file.UnixFileMode & Permissions;

    /// <summary>Whether this user may read a file or a folder. On Windows, only an attempt shows that.</summary>
    public static bool IsReadable(string path) => OperatingSystem.IsWindows() || Posix.Access(path, ReadAccess) == 0;

    /// <summary>Opens a file. A pipe or a device counts as empty, as reading it may never end.</summary>
    public static Stream OpenRead(string path) =>
        Resolve(path).Length == 0 ? new MemoryStream() : PortableFile.OpenRead(path);

    /// <summary>A file, or the one that it links to.</summary>
    public static FileInfo Resolve(string path)
    {
        var file = new FileInfo(path);
        return file.LinkTarget is null ? file : (FileInfo)file.ResolveLinkTarget(returnFinalTarget: true)!;
    }

    /// <summary>Creates a file and its folder.</summary>
    public static FileStream Create(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return File.Create(path);
    }

    /// <summary>Deletes a file, a link or an empty folder, if it exists. The path of a folder ends with a slash.</summary>
    public static void Delete(string path)
    {
        if (!path.EndsWith('/') && Path.Exists(path))
            PortableFile.Delete(path);
        else if (Directory.Exists(path) && !Directory.EnumerateFileSystemEntries(path).Any())
            Directory.Delete(path);
    }

    public static void SetMetadata(string path, UnixFileMode? mode, DateTime modified)
    {
        File.SetLastWriteTimeUtc(path, modified);
        if (mode is not null && !OperatingSystem.IsWindows())
            File.SetUnixFileMode(path, mode.Value & Permissions);
    }

    /// <summary>A file's size and modification time; empty if there is none.</summary>
    public static string VersionOf(string path) =>
        FileStatus.Read(RealPath.Of(path) ?? path) is { IsFile: true } file ? $"{file.Length}@{file.Modified}" : "";

    /// <summary>The folders that a relative path lies in.</summary>
    public static IEnumerable<string> Ancestors(string path) => path.Index().Where(c => c.Item == '/').Select(c => path[..c.Index]);

    /// <summary>Whether a link stays within the folder. It may go up only at its start, as a later name may be a link itself.</summary>
    public static bool IsInnerLink(string path, string target)
    {
        var names = FileGlob.Normalize(target).Split('/');
        var up = names.TakeWhile(name => name == "..").Count();
        return target is [not '/', ..] && up <= path.AsSpan().Count('/') && !names.Skip(up).Contains("..");
    }
}
