using System.Buffers.Binary;
using System.Text;
using Wasmtime;
using Caller = Wasmtime.Caller;
using Node = Pipeline.Embedded.Volunteer.Sandbox.ModuleDisk.Node;
using Place = Pipeline.Embedded.Volunteer.Sandbox.ModuleDisk.Place;

namespace Pipeline.Embedded.Volunteer.Sandbox;

// The calls on files. The root of a ModuleDisk is the one preopened folder, and the working folder.
internal sealed partial class WasiCalls
{
    private const int RootDescriptor = 3;
    private const int MaxOpenFiles = 128;
    private const int MaxPath = 4_096;
    private const long RightToRead = 1 << 1;
    private const long RightToWrite = 1 << 6;
    private const long AllRights = (1 << 28) - 1;
    private const int AppendFlag = 1;
    private const int MaxMissingFiles = 10;

    private readonly Dictionary<int, OpenFile> _open = [];
    private ModuleDisk _disk = null!;

    [Flags]
    private enum OpenOptions
    {
        Create = 1,
        Directory = 2,
        Exclusive = 4,
        Truncate = 8,
    }

    /// <summary>The first paths that the module tried to open, and did not find.</summary>
    public List<string> MissingFiles { get; } = [];

    /// <summary>Gives the module files. Call it after <see cref="Define"/>.</summary>
    public void DefineFiles(Linker linker, ModuleDisk disk)
    {
        _disk = disk;
        _open[RootDescriptor] = new OpenFile(disk.Root, CanRead: true, CanWrite: false);
        ModuleDisk.Open(disk.Root);
        DefineDescriptors(linker);
        DefineTransfers(linker);
        DefinePaths(linker);
    }

    private void DefineDescriptors(Linker linker)
    {
        linker.DefineFunction(Preview1, "fd_prestat_get", (Caller caller, int fd, int result) =>
            fd == RootDescriptor ? Answer(caller, memory => memory.WriteInt64(At(result), 1L << 32)) : (int)Errno.BadFile);
        linker.DefineFunction(Preview1, "fd_prestat_dir_name", (Caller caller, int fd, int to, int length) =>
            fd == RootDescriptor && length > 0 ? Answer(caller, memory => memory.WriteByte(At(to), (byte)'/')) : (int)Errno.BadFile);
        linker.DefineFunction(Preview1, "fd_close", (Caller _, int fd) => (int)(Close(fd) || IsStream(fd) ? Errno.Success : Errno.BadFile));
        linker.DefineFunction(Preview1, "fd_renumber", (Caller caller, int fd, int to) => On(caller, fd, (_, file) =>
        {
            if (!IsStream(to) && !_open.ContainsKey(to))
                return Errno.BadFile;
            _open.Remove(fd);
            Close(to);
            _open[to] = file;
            return Errno.Success;
        }));
        linker.DefineFunction(Preview1, "fd_fdstat_get", (Caller caller, int fd, int result) => IsStream(fd)
            ? Answer(caller, memory => Describe(memory, fd, At(result)))
            : On(caller, fd, (memory, file) =>
            {
                var denied = (file.CanRead ? 0 : RightToRead) | (file.CanWrite ? 0 : RightToWrite);
                return Put(memory, result, TypeOf(file.Node) | (file.Appends ? AppendFlag << 16 : 0), AllRights & ~denied, AllRights);
            }));
        linker.DefineFunction(Preview1, "fd_fdstat_set_flags", (Caller caller, int fd, int flags) => On(caller, fd, (_, file) =>
        {
            file.Appends = (flags & AppendFlag) != 0;
            return Errno.Success;
        }));
        linker.DefineFunction(Preview1, "fd_filestat_get", (Caller caller, int fd, int result) => IsStream(fd)
            ? Answer(caller, memory => StatStream(memory, result))
            : On(caller, fd, (memory, file) => Stat(memory, file.Node, result)));
        linker.DefineFunction(Preview1, "fd_filestat_set_size", (Caller caller, int fd, long length) => On(caller, fd, (_, file) =>
        {
            if (!file.CanWrite || length < 0)
                return Errno.Invalid;
            _disk.Resize(file.Node, length);
            return Errno.Success;
        }));
        // Scratch files do not outlive the run, so there is nothing to flush.
        foreach (var name in (string[])["fd_sync", "fd_datasync"])
            linker.DefineFunction(Preview1, name, (Caller caller, int fd) => On(caller, fd, (_, _) => Errno.Success));
    }

    private void DefineTransfers(Linker linker)
    {
        linker.DefineFunction(Preview1, "fd_read", (Caller caller, int fd, int parts, int count, int result) => fd == 0 && IsStream(fd)
            ? Answer(caller, memory => memory.WriteInt32(At(result), Each(memory, parts, count, Read)))
            : Transfer(caller, fd, parts, count, null, result, writes: false));
        linker.DefineFunction(Preview1, "fd_write", (Caller caller, int fd, int parts, int count, int result) => fd != 0 && IsStream(fd)
            ? Answer(caller, memory => memory.WriteInt32(At(result), Each(memory, parts, count, fd == 1 ? Write : Say)))
            : Transfer(caller, fd, parts, count, null, result, writes: true));
        linker.DefineFunction(Preview1, "fd_pread", (Caller caller, int fd, int parts, int count, long offset, int result) =>
            Transfer(caller, fd, parts, count, offset, result, writes: false));
        linker.DefineFunction(Preview1, "fd_pwrite", (Caller caller, int fd, int parts, int count, long offset, int result) =>
            Transfer(caller, fd, parts, count, offset, result, writes: true));
        linker.DefineFunction(Preview1, "fd_seek", (Caller caller, int fd, long offset, int whence, int result) =>
            Seek(caller, fd, offset, whence, result));
        linker.DefineFunction(Preview1, "fd_tell", (Caller caller, int fd, int result) => Seek(caller, fd, 0, 1, result));
        linker.DefineFunction(Preview1, "fd_readdir", (Caller caller, int fd, int to, int length, long cookie, int result) =>
            On(caller, fd, (memory, file) =>
            {
                if (!file.Node.IsFolder)
                    return Errno.NotDirectory;
                memory.WriteInt32(At(result), List(file, cookie, memory.GetSpan(At(to), length)));
                return Errno.Success;
            }));
    }

    private void DefinePaths(Linker linker)
    {
        linker.DefineFunction(Preview1, "path_open",
            (Caller caller, int fd, int _, int path, int length, int options, long rights, long _, int flags, int result) =>
            {
                var error = OnPath(
                    caller, fd, path, length, (memory, place) => Open(memory, place, (OpenOptions)options, rights, flags, result));
                if (error == (int)Errno.NoEntry)
                    NoteMissing(Encoding.UTF8.GetString(MemoryOf(caller).GetSpan(At(path), length)));
                return error;
            });
        linker.DefineFunction(Preview1, "path_filestat_get", (Caller caller, int fd, int _, int path, int length, int result) =>
            OnPath(caller, fd, path, length, (memory, place) => place.Node is { } node ? Stat(memory, node, result) : Errno.NoEntry));
        linker.DefineFunction(Preview1, "path_readlink", (Caller caller, int fd, int path, int length, int _, int _, int _) =>
            OnPath(caller, fd, path, length, (_, place) => place.Node is null ? Errno.NoEntry : Errno.Invalid));
        linker.DefineFunction(Preview1, "path_create_directory", (Caller caller, int fd, int path, int length) =>
            OnPath(caller, fd, path, length, (_, place) =>
            {
                if (place.Node is not null || place.Folder.IsReadOnly)
                    return place.Node is null ? Errno.ReadOnly : Errno.Exists;
                _disk.Create(place.Folder, place.Name, isFolder: true);
                return Errno.Success;
            }));
        linker.DefineFunction(Preview1, "path_remove_directory", (Caller caller, int fd, int path, int length) =>
            OnPath(caller, fd, path, length, (_, place) => _disk.Remove(place, isFolder: true)));
        linker.DefineFunction(Preview1, "path_unlink_file", (Caller caller, int fd, int path, int length) =>
            OnPath(caller, fd, path, length, (_, place) => _disk.Remove(place, isFolder: false)));
        linker.DefineFunction(Preview1, "path_rename", (Caller caller, int fd, int path, int length, int toFd, int toPath, int toLength) =>
            OnPath(caller, fd, path, length, (memory, from) => OnPath(memory, toFd, toPath, toLength, (_, to) =>
            {
                var error = _disk.Rename(from, to);
                if (error == Errno.Success)
                    SaveIfCheckpoint(from.Node!);
                return error;
            })));
    }

    private void NoteMissing(string path)
    {
        if (path != _checkpointName && MissingFiles.Count < MaxMissingFiles && !MissingFiles.Contains(path))
            MissingFiles.Add(path);
    }

    private bool IsStream(int fd) => fd is >= 0 and <= 2 && !_open.ContainsKey(fd);

    private int On(Caller caller, int fd, Func<Memory, OpenFile, Errno> call) =>
        (int)(_open.TryGetValue(fd, out var file) ? call(MemoryOf(caller), file) : Errno.BadFile);

    private int OnPath(Caller caller, int fd, int path, int length, Func<Memory, Place, Errno> call) =>
        (int)OnPath(MemoryOf(caller), fd, path, length, call);

    private Errno OnPath(Memory memory, int fd, int path, int length, Func<Memory, Place, Errno> call)
    {
        if (!_open.TryGetValue(fd, out var folder))
            return Errno.BadFile;
        if ((uint)length > MaxPath)
            return Errno.NameTooLong;
        var error = ModuleDisk.Resolve(folder.Node, Encoding.UTF8.GetString(memory.GetSpan(At(path), length)), out var place);
        return error == Errno.Success ? call(memory, place) : error;
    }

    private Errno Open(Memory memory, Place place, OpenOptions options, long rights, int flags, int result)
    {
        var (reads, writes, truncates) = ((rights & RightToRead) != 0, (rights & RightToWrite) != 0, options.HasFlag(OpenOptions.Truncate));
        var error = place.Node switch
        {
            _ when _open.Count >= MaxOpenFiles => Errno.TooManyOpenFiles,
            null when !options.HasFlag(OpenOptions.Create) || options.HasFlag(OpenOptions.Directory) => Errno.NoEntry,
            null => place.Folder.IsReadOnly ? Errno.ReadOnly : Errno.Success,
            _ when options.HasFlag(OpenOptions.Create | OpenOptions.Exclusive) => Errno.Exists,
            { IsFolder: true } => writes || truncates ? Errno.IsDirectory : Errno.Success,
            _ when options.HasFlag(OpenOptions.Directory) => Errno.NotDirectory,
            { IsReadOnly: true } when writes || truncates => Errno.ReadOnly,
            _ => Errno.Success,
        };
        if (error != Errno.Success)
            return error;
        var node = place.Node ?? _disk.Create(place.Folder, place.Name, isFolder: false);
        ModuleDisk.Open(node);
        if (truncates)
            _disk.Resize(node, 0);
        else if (reads)
            ResumeIfCheckpoint(node);
        var fd = Enumerable.Range(RootDescriptor + 1, MaxOpenFiles).First(free => !_open.ContainsKey(free));
        _open[fd] = new OpenFile(node, reads, writes) { Appends = (flags & AppendFlag) != 0 };
        memory.WriteInt32(At(result), fd);
        return Errno.Success;
    }

    private bool Close(int fd)
    {
        if (!_open.Remove(fd, out var file))
            return false;
        if (file.CanWrite)
            SaveIfCheckpoint(file.Node);
        _disk.Close(file.Node);
        return true;
    }

    private int Transfer(
        Caller caller, int fd, int parts, int count, long? offset, int result, bool writes) => On(caller, fd, (memory, file) =>
    {
        if (file.Node.IsFolder || offset < 0)
            return file.Node.IsFolder ? Errno.IsDirectory : Errno.Invalid;
        if (!(writes ? file.CanWrite : file.CanRead))
            return Errno.BadFile;
        var position = offset ?? (writes && file.Appends ? file.Node.Length : file.Position);
        memory.WriteInt32(At(result), Each(memory, parts, count, (_, address, length) =>
        {
            var bytes = memory.GetSpan(address, length);
            var done = writes ? _disk.Write(file.Node, bytes, position) : ModuleDisk.Read(file.Node, bytes, position);
            position += done;
            return done;
        }));
        if (offset is null)
            file.Position = position;
        return Errno.Success;
    });

    private int Seek(Caller caller, int fd, long offset, int whence, int result) => IsStream(fd)
        ? (int)Errno.IllegalSeek
        : On(caller, fd, (memory, file) =>
        {
            var position = whence switch { 0 => offset, 1 => file.Position + offset, 2 => file.Node.Length + offset, _ => -1 };
            return position < 0 ? Errno.Invalid : Put(memory, result, file.Position = position);
        });

    // Each entry is a header and a name; the last may be cut off. Names are fixed at the start, as programs delete while they list.
    private static int List(OpenFile folder, long cookie, Span<byte> to)
    {
        if (cookie == 0 || folder.Names is null)
            folder.Names = [.. folder.Node.Children!.Keys];
        var used = 0;
        for (var i = Math.Clamp(cookie, 0, folder.Names.Length); i < folder.Names.Length && used < to.Length; i++)
        {
            if (!folder.Node.Children!.TryGetValue(folder.Names[i], out var node))
                continue;
            byte[] entry = [.. new byte[24], .. Encoding.UTF8.GetBytes(folder.Names[i])];
            BinaryPrimitives.WriteInt64LittleEndian(entry, i + 1);
            BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(8), node.Inode);
            BinaryPrimitives.WriteInt32LittleEndian(entry.AsSpan(16), entry.Length - 24);
            entry[20] = (byte)TypeOf(node);
            var length = Math.Min(entry.Length, to.Length - used);
            entry.AsSpan(0, length).CopyTo(to[used..]);
            used += length;
        }
        return used;
    }

    // Device, inode, type, links, size and three times, which are the same on every host.
    private static Errno Stat(Memory memory, Node node, int result) =>
        Put(memory, result, 1, node.Inode, TypeOf(node), 1, node.Length, 0, 0, 0);

    private static int TypeOf(Node node) => node.IsFolder ? 3 : 4;

    private static Errno Put(Memory memory, int address, params ReadOnlySpan<long> values)
    {
        for (var i = 0; i < values.Length; i++)
            memory.WriteInt64(At(address) + (i * sizeof(long)), values[i]);
        return Errno.Success;
    }

    private sealed record OpenFile(Node Node, bool CanRead, bool CanWrite)
    {
        public long Position { get; set; }

        public bool Appends { get; set; }

        public string[]? Names { get; set; }
    }
}
