namespace Pipeline.Commands;

/// <summary>Files that a program or a user has made.</summary>
internal static class LocalFiles
{
    /// <summary>Opens a file. A pipe or a device counts as empty, as reading it may never end.</summary>
    public static Stream OpenRead(string path)
    {
        var file = new FileInfo(path);
        return ((FileInfo?)file.ResolveLinkTarget(returnFinalTarget: true) ?? file).Length == 0 ? new MemoryStream() : file.OpenRead();
    }

    /// <summary>Creates a file and its folder.</summary>
    public static FileStream Create(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return File.Create(path);
    }

    /// <summary>What tells whether a file has changed; the default if there is none.</summary>
    public static (long Length, DateTime Modified) StampOf(string path) =>
        new FileInfo(path) is { Exists: true } file ? (file.Length, file.LastWriteTimeUtc) : default;
}
