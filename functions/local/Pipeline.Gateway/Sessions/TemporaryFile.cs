namespace Pipeline.Gateway;

/// <summary>Files for results, which only this user can read.</summary>
internal static class TemporaryFile
{
    /// <summary>Creates an empty one.</summary>
    public static FileStream Create() => Open(Path.GetTempFileName());

    /// <summary>Opens a file so that it does not outlive the stream, or the process.</summary>
    public static FileStream Open(string path)
    {
        var file = new FileStream(
            path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 0,
            OperatingSystem.IsWindows() ? FileOptions.DeleteOnClose : FileOptions.None);
        if (!OperatingSystem.IsWindows()) PortableFile.Delete(path);
        return file;
    }
}
