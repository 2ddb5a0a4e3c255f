namespace Pipeline;

/// <summary>Keeps files from the other users of a machine: by their mode on Unix, and by their access list on Windows.</summary>
internal static class OwnerOnly
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const UnixFileMode Others = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    /// <summary>Opens a file for writing. If it is created, only this user has access to it.</summary>
    public static FileStream CreateFile(string path, FileMode mode = FileMode.CreateNew, FileShare share = FileShare.None)
    {
        if (OperatingSystem.IsWindows()) return WindowsAccessList.CreateFile(path, mode, share);
        const UnixFileMode ReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.ReadWrite, Share = share, UnixCreateMode = ReadWrite };
        return new FileStream(path, options);
    }

    /// <summary>Creates a folder to which only this user has access, unless it exists.</summary>
    public static void CreateFolder(string path)
    {
        if (OperatingSystem.IsWindows()) WindowsAccessList.CreateFolder(path);
        else Directory.CreateDirectory(path, Owner);
    }

    /// <summary>Whether no other user, administrators aside, can read or change a file or folder.</summary>
    public static bool IsPrivate(string path) =>
        OperatingSystem.IsWindows() ? WindowsAccessList.IsPrivate(path) : (File.GetUnixFileMode(path) & Others) == 0;

    /// <summary>Removes the permissions of other users from a file or folder, if it exists and this user may change it.</summary>
    /// <returns>Whether it had any.</returns>
    public static bool Restrict(string path)
    {
        if (!Path.Exists(path)) return false;
        try
        {
            if (OperatingSystem.IsWindows()) return WindowsAccessList.Restrict(path);
            var mode = File.GetUnixFileMode(path);
            if ((mode & ~Owner) == 0) return false;
            File.SetUnixFileMode(path, mode & Owner);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // A read-only mount, another user's file, or a file system without modes.
        }
    }
}
