using System.Runtime.InteropServices;

namespace Pipeline;

/// <summary>Changes to folders that outlive a loss of power. .NET can flush files, but not the folders that name them.</summary>
internal static class DurableFolder
{
    private const int NoEntry = 2;
    private const int Exists = 17;
    private const int CrossDevice = 18;
    private const int InvalidArgument = 22;
    private const int MostAttempts = 100;

    /// <summary>Makes a folder and those above it.</summary>
    public static void Create(string folder)
    {
        for (var attempt = 1; !Directory.Exists(folder); attempt++)
        {
            var parent = Path.GetDirectoryName(folder);
            if (parent is not null) Create(parent);
            try
            {
                Directory.CreateDirectory(folder);
                if (parent is not null) Flush(parent);
                return;
            }
            catch (Exception e) when (attempt < MostAttempts && WasRemoved(e))
            {
                // The folder above went with the last file of another writer.
            }
        }
    }

    /// <summary>Puts a file in the place of another at once.</summary>
    /// <exception cref="DirectoryNotFoundException">The target's folder is gone.</exception>
    /// <exception cref="CrossDeviceException">The two are on different file systems.</exception>
    public static void Rename(string from, string to)
    {
        // Not File.Move on Unix: between file systems that copies, and readers would see half a file.
        if (OperatingSystem.IsWindows())
            Move(PortableFile.Replace, from, to);
        else if (rename(from, to) != 0)
            throw Failure(from, to, Marshal.GetLastPInvokeError());
    }

    /// <summary>Gives a file another name, on the same file system, that no file has.</summary>
    /// <returns>False where a file has it: of several that move there at once, one succeeds.</returns>
    /// <exception cref="DirectoryNotFoundException">The target's folder is gone.</exception>
    /// <exception cref="CrossDeviceException">The two are on different file systems.</exception>
    public static bool TryMoveNew(string from, string to)
    {
        // On Unix, File.Move looks for the target before it renames: two processes can both succeed. A link cannot replace a file.
        if (!OperatingSystem.IsWindows())
        {
            if (link(from, to) == 0)
            {
                PortableFile.Delete(from);
                return true;
            }

            var error = Marshal.GetLastPInvokeError();
            if (error == Exists) return false;
            if (error is NoEntry or CrossDevice) throw Failure(from, to, error);
        }

        // Windows, or a file system without links.
        try
        {
            Move(PortableFile.Move, from, to);
            return true;
        }
        catch (IOException) when (File.Exists(to))
        {
            return false;
        }
    }

    /// <summary>Gives a file a second name with a hard link.</summary>
    /// <returns>False on Windows, across file systems, on those without links, and if the file is gone.</returns>
    public static bool TryLink(string file, string name) => !OperatingSystem.IsWindows() && link(file, name) == 0;

    /// <summary>Removes a folder and those above it, as far as they are empty.</summary>
    public static void RemoveEmpty(string folder, string upTo)
    {
        try
        {
            for (; folder.Length > upTo.Length; folder = Path.GetDirectoryName(folder)!)
            {
                if (File.GetAttributes(folder).HasFlag(FileAttributes.ReparsePoint)) return;
                Directory.Delete(folder);
            }
        }
        catch (Exception e) when (e is IOException || SharingRetry.IsTransient(e))
        {
            // Not empty, or another has removed it: either way there is no more to do.
        }
    }

    /// <summary>Removes a folder that has only folders in it, at any depth.</summary>
    /// <returns>False if it is a file or a link, or has one in it.</returns>
    public static bool TryRemoveEmptyTree(string folder)
    {
        Nesting.EnsureStack();
        try
        {
            if (new DirectoryInfo(folder) is not { Exists: true, LinkTarget: null }) return false;
            if (!Directory.EnumerateFileSystemEntries(folder).All(TryRemoveEmptyTree)) return false;
            Directory.Delete(folder);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Flushes a folder's own entries to the disk. Windows does so by itself.</summary>
    public static void Flush(string folder)
    {
        if (OperatingSystem.IsWindows()) return;
        var descriptor = open(folder, 0);
        var error = descriptor < 0 || fsync(descriptor) != 0 ? Marshal.GetLastPInvokeError() : 0;
        if (descriptor >= 0) _ = close(descriptor);
        ThrowIfFlushFailed(folder, error);
    }

    /// <summary>Throws for the <c>errno</c> of a flush, unless the folder is gone or its file system cannot flush folders at all.</summary>
    internal static void ThrowIfFlushFailed(string folder, int error)
    {
        if (error is not (0 or NoEntry or InvalidArgument) && error != (OperatingSystem.IsMacOS() ? 45 : 95)) // ENOTSUP
            throw new IOException($"Cannot flush the folder '{folder}' to disk: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    /// <summary>Whether a file system takes no changes.</summary>
    public static bool IsReadOnly(IOException exception) => OperatingSystem.IsWindows() ? (uint)exception.HResult is 0x80070013 : exception.HResult == 30;

    /// <summary>Whether a disk has failed or does not answer: EIO, ENXIO, ENODEV, ESTALE and what networks say, as Linux and macOS number them.</summary>
    public static bool IsAway(IOException exception) => OperatingSystem.IsWindows()
        ? (uint)exception.HResult is 0x80070015 or 0x80070035 or 0x80070037 or 0x80070040 or 0x8007045D
        : exception.HResult is 5 or 6 or 19 || exception.HResult is var code && (OperatingSystem.IsMacOS() ? code is 60 or 64 or 65 or 70 : code is 107 or 110 or 112 or 113 or 116);

    // Windows denies access to a folder while it is being removed.
    private static bool WasRemoved(Exception error) =>
        error is DirectoryNotFoundException or FileNotFoundException || SharingRetry.IsTransient(error);

    // A folder that disappears during the move can be reported as a missing file.
    private static void Move(Action<string, string> move, string from, string to)
    {
        try
        {
            move(from, to);
        }
        catch (FileNotFoundException) when (File.Exists(from))
        {
            throw Failure(from, to, NoEntry);
        }
    }

    private static IOException Failure(string from, string to, int error) => error switch
    {
        NoEntry when File.Exists(from) => new DirectoryNotFoundException($"The folder of '{to}' no longer exists."),
        CrossDevice => new CrossDeviceException(
            $"'{to}' is on a different file system from '{from}', so it cannot be replaced atomically. " +
            "Keep the whole store on one file system: writable folders must not contain links or mounts to others."),
        _ => new IOException($"'{from}' cannot be renamed to '{to}': {Marshal.GetPInvokeErrorMessage(error)}", error),
    };

#pragma warning disable IDE1006, SYSLIB1054, CA5392 // The names are those of the C library; source generation would need unsafe code.
    [DllImport("libc", SetLastError = true)]
    private static extern int rename(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string from, [MarshalAs(UnmanagedType.LPUTF8Str)] string to);

    [DllImport("libc", SetLastError = true)]
    private static extern int link(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string from, [MarshalAs(UnmanagedType.LPUTF8Str)] string to);

    [DllImport("libc", SetLastError = true)]
    private static extern int open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", SetLastError = true)]
    private static extern int fsync(int descriptor);

    [DllImport("libc", SetLastError = true)]
    private static extern int close(int descriptor);
#pragma warning restore IDE1006, SYSLIB1054, CA5392
}
