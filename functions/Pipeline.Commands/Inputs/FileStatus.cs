using System.Runtime.InteropServices;

namespace Pipeline.Commands;

/// <summary>What Linux knows of a file. Its inode and change time show what size and modification time miss, such as a rename.</summary>
internal readonly partial record struct FileStatus(long Inode, int TypeAndMode, long Length, long Modified, long Changed, long Accessed)
{
    private const int TypeMask = 0xF000;
    private const int CurrentFolder = -100;
    private const int NoFollow = 0x100;
    private const uint BasicFields = 0x7FF;

    private static readonly EnumerationOptions s_all = new() { AttributesToSkip = 0 };

    public bool IsFile => (TypeAndMode & TypeMask) == 0x8000;

    public bool IsFolder => (TypeAndMode & TypeMask) == 0x4000;

    public bool IsLink => (TypeAndMode & TypeMask) == 0xA000;

    /// <summary>The status of a path, without following a link; the default if there is nothing.</summary>
    public static FileStatus Read(string path)
    {
        // struct statx has the same layout on all architectures.
        Span<byte> fields = stackalloc byte[256];
        if (Statx(CurrentFolder, path, NoFollow, BasicFields, fields) != 0)
            return default;
        return new FileStatus(
            Inode: BitConverter.ToInt64(fields[32..]), TypeAndMode: BitConverter.ToUInt16(fields[28..]),
            Length: BitConverter.ToInt64(fields[40..]), Modified: Nanoseconds(fields[112..]), Changed: Nanoseconds(fields[96..]),
            Accessed: Nanoseconds(fields[64..]));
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

    private static long Nanoseconds(ReadOnlySpan<byte> time) =>
        unchecked((BitConverter.ToInt64(time) * 1_000_000_000) + BitConverter.ToUInt32(time[8..]));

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

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Statx(int folder, string path, int flags, uint mask, Span<byte> fields);
}
