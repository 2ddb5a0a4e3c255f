using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Pipeline.Commands;

/// <summary>A call of <c>posix_spawn</c> for a process in a session of its own, with all signals unblocked and at their defaults.</summary>
internal sealed partial class SpawnRequest : IDisposable
{
    // The structures are opaque. The largest has 336 bytes in glibc and musl; on macOS, each is one pointer.
    private const int StructureSize = 1_024;
    private const int SignalSetSize = 128;
    private const short SetSignalDefaults = 0x04;
    private const short SetSignalMask = 0x08;
    private const int ReadOnly = 0;
    private const int ReadWriteForAll = 0b110_110_110;

    private static readonly int s_setSession = OperatingSystem.IsMacOS() ? 0x400 : 0x80;
    private static readonly int s_writeCreateTruncate = OperatingSystem.IsMacOS() ? 0x601 : 0x241;

    private readonly nint _actions = Marshal.AllocHGlobal(StructureSize);
    private readonly nint _attributes = Marshal.AllocHGlobal(StructureSize);

    public SpawnRequest(string folder)
    {
        Check(InitActions(_actions));
        Check(InitAttributes(_attributes));
        Span<byte> signals = stackalloc byte[SignalSetSize];
        signals.Clear();
        Check(SetMask(_attributes, signals));
        signals.Fill(byte.MaxValue);
        Check(SetDefaults(_attributes, signals));
        Check(SetFlags(_attributes, (short)(SetSignalDefaults | SetSignalMask | s_setSession)));
        Check(AddChangeDirectory(_actions, folder));
    }

    public void Open(int descriptor, string path) =>
        Check(AddOpen(_actions, descriptor, path, descriptor == 0 ? ReadOnly : s_writeCreateTruncate, ReadWriteForAll));

    public void Connect(int descriptor, SafeHandle handle) => Check(AddDuplicate(_actions, (int)handle.DangerousGetHandle(), descriptor));

    /// <returns>The process id.</returns>
    /// <exception cref="Win32Exception">The folder or a file cannot be opened, or the system is out of resources.</exception>
    public int Start(IReadOnlyList<string> command, IEnumerable<string> environment)
    {
        string?[] variables = [.. environment, null];
        if (Spawn(out var id, command[0], _actions, _attributes, [.. command, null], variables) == 0)
            return id;
        // As in a terminal, the shell runs a script that lacks "#!", or says what is wrong and exits with 126 or 127.
        Check(Spawn(out id, Posix.Shell, _actions, _attributes, ["sh", "-c", "exec \"$@\"", "sh", .. command, null], variables));
        return id;
    }

    public void Dispose()
    {
        _ = DestroyActions(_actions);
        _ = DestroyAttributes(_attributes);
        Marshal.FreeHGlobal(_actions);
        Marshal.FreeHGlobal(_attributes);
    }

    private static void Check(int error)
    {
        if (error != 0)
            throw new Win32Exception(error);
    }

    [LibraryImport("libc", EntryPoint = "posix_spawn", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Spawn(out int id, string path, nint actions, nint attributes, string?[] arguments, string?[] variables);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_init")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int InitActions(nint actions);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_destroy")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int DestroyActions(nint actions);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_addchdir_np", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int AddChangeDirectory(nint actions, string path);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_addopen", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int AddOpen(nint actions, int descriptor, string path, int flags, int mode);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_adddup2")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int AddDuplicate(nint actions, int source, int target);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_init")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int InitAttributes(nint attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_destroy")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int DestroyAttributes(nint attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setflags")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetFlags(nint attributes, short flags);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setsigmask")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetMask(nint attributes, ReadOnlySpan<byte> signals);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setsigdefault")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetDefaults(nint attributes, ReadOnlySpan<byte> signals);
}
