using System.Runtime.InteropServices;

namespace Pipeline.Commands;

/// <summary>Reads a <see cref="FileStatus"/> on Linux and macOS.</summary>
internal static partial class UnixFileStatus
{
    private const int CurrentFolder = -100;
    private const int NoFollow = 0x100;
    private const uint BasicFields = 0x7FF;

    public static FileStatus ReadOnLinux(string path)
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

    /// <summary>Calls the runtime's own wrapper of <c>lstat</c>, whose result has one layout on every Unix.</summary>
    public static FileStatus ReadThroughRuntime(string path)
    {
        Span<byte> fields = stackalloc byte[256];
        if (LStat(path, fields) != 0)
            return default;
        return new FileStatus(
            Inode: BitConverter.ToInt64(fields[104..]), TypeAndMode: BitConverter.ToInt32(fields[4..]),
            Length: BitConverter.ToInt64(fields[16..]), Modified: Nanoseconds(fields[40..]), Changed: Nanoseconds(fields[56..]),
            Accessed: Nanoseconds(fields[24..]));
    }

    private static long Nanoseconds(ReadOnlySpan<byte> time) =>
        unchecked((BitConverter.ToInt64(time) * 1_000_000_000) + BitConverter.ToUInt32(time[8..]));

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Statx(int folder, string path, int flags, uint mask, Span<byte> fields);

    [LibraryImport("libSystem.Native", EntryPoint = "SystemNative_LStat", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int LStat(string path, Span<byte> fields);
}
