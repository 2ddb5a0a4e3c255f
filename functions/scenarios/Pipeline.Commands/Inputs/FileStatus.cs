namespace Pipeline.Commands;

/// <summary>The status of a file. Its inode and change time show what size and modification time miss, such as a rename.</summary>
internal readonly record struct FileStatus(long Inode, int TypeAndMode, long Length, long Modified, long Changed, long Accessed)
{
    public const int FileType = 0x8000;
    public const int FolderType = 0x4000;
    public const int LinkType = 0xA000;

    private const int TypeMask = 0xF000;

    private static readonly EnumerationOptions s_all = new() { AttributesToSkip = 0 };

    public bool IsFile => (TypeAndMode & TypeMask) == FileType;

    public bool IsFolder => (TypeAndMode & TypeMask) == FolderType;

    public bool IsLink => (TypeAndMode & TypeMask) == LinkType;

    /// <summary>The status of a path, without following a link; the default if there is nothing.</summary>
    public static FileStatus Read(string path)
    {
        if (OperatingSystem.IsWindows())
            return WindowsFileStatus.Read(path);
        return OperatingSystem.IsLinux() ? UnixFileStatus.ReadOnLinux(path) : UnixFileStatus.ReadThroughRuntime(path);
    }

    /// <summary>All that is below a folder, by relative path. Those of folders end with a slash.</summary>
    public static Dictionary<string, FileStatus> Scan(string root)
    {
        var found = new Dictionary<string, FileStatus>();
        var folders = new Stack<string>([""]);
        while (folders.TryPop(out var folder))
        {
            foreach (var entry in List(Path.Combine(root, folder)))
            {
                var status = Read(entry);
                var path = folder + Path.GetFileName(entry) + (status.IsFolder ? "/" : "");
                found[path] = status;
                if (status.IsFolder)
                    folders.Push(path);
            }
        }
        return found;
    }

    /// <summary>Whether it is unchanged. A folder's entries do not count.</summary>
    public bool IsSame(FileStatus other) =>
        IsFolder ? TypeAndMode == other.TypeAndMode : TypeAndMode != 0 && this == other with { Accessed = Accessed };

    private static string[] List(string folder)
    {
        try
        {
            return Directory.GetFileSystemEntries(folder, "*", s_all);
        }
        catch (DirectoryNotFoundException)
        {
            return []; // The program has just removed it.
        }
    }
}
