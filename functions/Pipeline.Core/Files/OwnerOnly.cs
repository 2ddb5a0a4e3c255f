namespace Pipeline;

/// <summary>Keeps files from other users of a Unix machine. On Windows, files inherit the permissions of their folder.</summary>
internal static class OwnerOnly
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>Creates a new file with mode 0600.</summary>
    public static FileStream CreateFile(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, Share = FileShare.None };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        return new FileStream(path, options);
    }

    /// <summary>Removes the permissions of group and others from a file or folder, if it exists and this user may change it.</summary>
    /// <returns>Whether it had any.</returns>
    public static bool Restrict(string path)
    {
        if (OperatingSystem.IsWindows() || !Path.Exists(path)) return false;
        try
        {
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
