namespace Pipeline.Commands;

/// <summary>Reads a <see cref="FileStatus"/> on Windows.</summary>
internal static class WindowsFileStatus
{
    private const uint ReadAttributes = 0x80;
    private const int FoldersToo = 0x0200_0000;
    private const int NoFollow = 0x0020_0000;
    private const int BasicInformation = 0;

    public static unsafe FileStatus Read(string path)
    {
        using var file = Kernel32.CreateFile(
            Extended(path), ReadAttributes, FileShare.ReadWrite | FileShare.Delete, 0, FileMode.Open, FoldersToo | NoFollow, 0);
        // BY_HANDLE_FILE_INFORMATION, and FILE_BASIC_INFO with the times of creation, access, write and change.
        Span<uint> fields = stackalloc uint[13];
        Span<long> times = stackalloc long[5];
        if (file.IsInvalid || Kernel32.GetFileInformationByHandle(file, fields) == 0
            || Kernel32.GetFileInformationByHandleEx(file, BasicInformation, times, times.Length * sizeof(long)) == 0)
            return default;
        return new FileStatus(
            Inode: Join(fields[11..]), TypeAndMode: TypeOf(path, (FileAttributes)fields[0]), Length: Join(fields[8..]),
            Modified: times[2], Changed: times[3], Accessed: times[1]);
    }

    // Only this form may have more than 260 characters.
    private static string Extended(string path) => Path.GetFullPath(path) switch
    {
        ['\\', '\\', '?' or '.', '\\', ..] device => device,
        ['\\', '\\', .. var share] => $@"\\?\UNC\{share}",
        var local => $@"\\?\{local}",
    };

    private static long Join(ReadOnlySpan<uint> highAndLow) => ((long)highAndLow[0] << 32) | highAndLow[1];

    // Files in OneDrive are reparse points too, but have no target.
    private static int TypeOf(string path, FileAttributes attributes)
    {
        if (attributes.HasFlag(FileAttributes.ReparsePoint) && new FileInfo(path).LinkTarget is not null)
            return FileStatus.LinkType;
        return attributes.HasFlag(FileAttributes.Directory) ? FileStatus.FolderType : FileStatus.FileType;
    }
}
