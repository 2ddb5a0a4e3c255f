using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Pipeline;

/// <summary>The file operations of Windows that .NET lacks.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsFile
{
    private const uint DeleteAccess = 0x00010000;
    private const uint OpenReparsePoint = 0x00200000;
    private const int FileRenameInfoEx = 22;
    private const uint ReplaceIfExists = 1;
    private const uint PosixSemantics = 2;
    private const uint SetSparse = 0x000900C4;

    /// <summary>Renames a file over another even if that is open, which <c>MoveFileEx</c> cannot.</summary>
    /// <returns>False if that fails for any reason. FAT and network shares lack this operation, and it cannot cross volumes.</returns>
    public static bool TryReplace(string from, string to)
    {
        using var file = CreateFileW(Extended(from), DeleteAccess, PortableFile.WithAll, 0, FileMode.Open, OpenReparsePoint, 0);
        if (file.IsInvalid) return false;
        var info = RenameInfo(Extended(to));
        return SetFileInformationByHandle(file, FileRenameInfoEx, info, info.Length);
    }

    /// <summary>Creates an empty file, and marks it as sparse where the file system supports that.</summary>
    public static void CreateSparse(string path)
    {
        using var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write);
        _ = DeviceIoControl(file, SetSparse, 0, 0, 0, 0, out _, 0);
    }

    // FILE_RENAME_INFO has the flags, a folder's handle, the name's length in bytes, and the name with a terminating zero.
    private static byte[] RenameInfo(string target)
    {
        var name = Encoding.Unicode.GetBytes(target);
        var lengthAt = 2 * IntPtr.Size;
        var info = new byte[lengthAt + sizeof(int) + name.Length + IntPtr.Size];
        BinaryPrimitives.WriteUInt32LittleEndian(info, ReplaceIfExists | PosixSemantics);
        BinaryPrimitives.WriteInt32LittleEndian(info.AsSpan(lengthAt), name.Length);
        name.CopyTo(info, lengthAt + sizeof(int));
        return info;
    }

    // Without this prefix, a path may have only 260 characters.
    private static string Extended(string path)
    {
        var full = Path.GetFullPath(path);
        if (full.StartsWith(@"\\?\", StringComparison.Ordinal) || full.StartsWith(@"\\.\", StringComparison.Ordinal)) return full;
        return full.StartsWith(@"\\", StringComparison.Ordinal) ? $@"\\?\UNC\{full[2..]}" : $@"\\?\{full}";
    }

#pragma warning disable SYSLIB1054 // Source generation would need unsafe code.
    [DllImport("kernel32", CharSet = CharSet.Unicode, ExactSpelling = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern SafeFileHandle CreateFileW(
        string path, uint access, FileShare share, nint security, FileMode mode, uint flags, nint template);

    [DllImport("kernel32", ExactSpelling = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool SetFileInformationByHandle(SafeFileHandle file, int infoClass, byte[] info, int length);

    [DllImport("kernel32", ExactSpelling = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool DeviceIoControl(
        SafeFileHandle file, uint code, nint input, int inputLength, nint output, int outputLength, out int returned, nint overlapped);
#pragma warning restore SYSLIB1054
}
