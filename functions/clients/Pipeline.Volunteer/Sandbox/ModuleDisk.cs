using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Pipeline.Grid.Applications.Modules;

namespace Pipeline.Embedded.Volunteer.Sandbox;

/// <summary>
/// A module's file system. Names and folders exist only in memory, and the content of a scratch file lies in a host file named by a
/// counter. So nothing that a module says becomes part of a host path, there are no links, and every operating system behaves alike.
/// </summary>
internal sealed class ModuleDisk : IDisposable
{
    private const int MaxNodes = 10_000;
    private const int MaxName = 255;

    private readonly long _maxBytes;
    private readonly string _folder;
    private readonly HashSet<Node> _nodes = [];
    private long _lastInode;
    private long _used;

    public ModuleDisk(ModuleTask task)
    {
        var unit = task.Unit;
        _maxBytes = task.DiskBytes;
        _folder = task.ScratchFolder ?? throw new InvalidDataException("The task has no scratch folder.");
        // A process that was killed has left its files.
        Clear();
        Directory.CreateDirectory(_folder);
        _used = task.InputBytes + task.SharedFilePaths.Values.Sum(path => new FileInfo(path).Length);
        Root = new Node(++_lastInode) { Children = new(StringComparer.Ordinal) };
        Create(Root, ModuleFiles.TempFolder, isFolder: true);
        if (unit.Files!.Outputs is { } outputs)
            Create(Root, outputs, isFolder: true);
        foreach (var shared in unit.Files.Shared)
        {
            var path = task.SharedFilePaths.GetValueOrDefault(shared)
                ?? throw new InvalidDataException($"The work unit is missing its file '{shared}'.");
            Add(Root, ModuleFiles.NameOf(shared),
                new Node(++_lastInode) { IsReadOnly = true, HostPath = path, Length = new FileInfo(path).Length });
        }
        if (unit.Files.Input is not { } input)
            return;
        var inputs = Add(Root, ModuleFiles.InputFolder,
            new Node(++_lastInode) { IsReadOnly = true, Children = new(StringComparer.Ordinal) });
        AddInput(input, unit.StandardInput);
        if (unit.Files.Mates is { } mates)
            AddInput(mates.Path, unit.Input[mates.Offset..]);

        void AddInput(string path, ReadOnlyMemory<byte> content) =>
            Add(inputs, ModuleFiles.NameOf(path), new Node(++_lastInode) { IsReadOnly = true, Content = content, Length = content.Length });
    }

    public Node Root { get; }

    /// <summary>The files below a folder of the root, in the same order on every host.</summary>
    public IEnumerable<(string Path, long Length, Func<byte[]> Read)> FilesOf(string folder)
    {
        var pending = new Stack<(string Path, Node? Node)>([(folder, Root.Children!.GetValueOrDefault(folder))]);
        while (pending.TryPop(out var next))
        {
            foreach (var (name, child) in next.Node?.Children?.Reverse() ?? [])
                pending.Push(($"{next.Path}/{name}", child));
            if (next.Node is { IsFolder: false } file)
                yield return (next.Path, file.Length, () => ReadAll(file));
        }

        byte[] ReadAll(Node file)
        {
            var content = new byte[file.Length];
            Open(file);
            Read(file, content, 0);
            Close(file);
            return content;
        }
    }

    /// <summary>Follows a path from a folder. Its last part need not exist.</summary>
    public static Errno Resolve(Node from, string path, out Place place)
    {
        place = new Place(from, ".", from);
        if (path.StartsWith('/'))
            return Errno.NotCapable;
        if (path.Length == 0 || (from.Parent is null && from.Inode != 1))
            return Errno.NoEntry;
        foreach (var name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (place.Node is not { Children: { } children } folder)
                return place.Node is null ? Errno.NoEntry : Errno.NotDirectory;
            if (name.Length > MaxName)
                return Errno.NameTooLong;
            if (name == ".." && folder.Parent is null)
                return Errno.NotCapable;
            place = new Place(folder, name, name switch { "." => folder, ".." => folder.Parent, _ => children.GetValueOrDefault(name) });
        }
        return path.EndsWith('/') && place.Node is { Children: null } ? Errno.NotDirectory : Errno.Success;
    }

    /// <exception cref="InvalidDataException">There are too many files.</exception>
    public Node Create(Node folder, string name, bool isFolder)
    {
        if (_nodes.Count >= MaxNodes)
            throw new InvalidDataException($"The module exceeded the limit of {MaxNodes} files and folders.");
        var inode = ++_lastInode;
        return Add(folder, name, isFolder
            ? new Node(inode) { Children = new(StringComparer.Ordinal) }
            : new Node(inode) { HostPath = Path.Combine(_folder, inode.ToString(CultureInfo.InvariantCulture)) });
    }

    public Errno Remove(Place place, bool isFolder)
    {
        if (place.Node is not { } node)
            return Errno.NoEntry;
        if (node.IsFolder != isFolder)
            return isFolder ? Errno.NotDirectory : Errno.IsDirectory;
        if (place.IsDots || node.IsReadOnly)
            return place.IsDots ? Errno.Invalid : Errno.ReadOnly;
        if (node.Children is { Count: > 0 })
            return Errno.NotEmpty;
        place.Folder.Children!.Remove(place.Name);
        node.Parent = null;
        Release(node);
        return Errno.Success;
    }

    public Errno Rename(Place from, Place to)
    {
        if (from.Node is not { } node)
            return Errno.NoEntry;
        if (node.IsReadOnly || to.Folder.IsReadOnly)
            return Errno.ReadOnly;
        if (from.IsDots || to.IsDots)
            return Errno.Invalid;
        for (var above = to.Folder; above is not null; above = above.Parent)
        {
            if (above == node)
                return Errno.Invalid;
        }
        if (to.Node is not null && to.Node != node && Remove(to, node.IsFolder) is not Errno.Success and var error)
            return error;
        from.Folder.Children!.Remove(from.Name);
        Add(to.Folder, to.Name, node);
        return Errno.Success;
    }

    public static void Open(Node node)
    {
        node.Opened++;
        if (node.HostPath is { } path)
        {
            node.Handle ??= node.IsReadOnly ? PortableFile.OpenReadHandle(path)
            : File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, PortableFile.WithAll);
        }
    }

    public void Close(Node node)
    {
        node.Opened--;
        Release(node);
    }

    /// <summary>Reads from an open file.</summary>
    public static int Read(Node node, Span<byte> to, long position)
    {
        if (position >= node.Length)
            return 0;
        to = to[..(int)Math.Min(to.Length, node.Length - position)];
        if (node.Handle is null)
        {
            node.Content.Span.Slice((int)position, to.Length).CopyTo(to);
            return to.Length;
        }
        // Short reads would differ between hosts.
        for (var done = 0; done < to.Length;)
        {
            var read = RandomAccess.Read(node.Handle, to[done..], position + done);
            done += read > 0 ? read : throw new IOException("A file of the module was changed on this host.");
        }
        return to.Length;
    }

    /// <summary>Writes to an open scratch file.</summary>
    public int Write(Node node, ReadOnlySpan<byte> from, long position)
    {
        if (from.IsEmpty)
            return 0;
        var length = Math.Max(node.Length, long.CreateSaturating((Int128)position + from.Length));
        Charge(length - node.Length);
        RandomAccess.Write(node.Handle!, from, position);
        node.Length = length;
        return from.Length;
    }

    /// <summary>Shortens or extends an open scratch file.</summary>
    public void Resize(Node node, long length)
    {
        Charge(length - node.Length);
        RandomAccess.SetLength(node.Handle!, length);
        node.Length = length;
    }

    /// <summary>Counts bytes against the task's bound. Exceeding it ends the module, as programs often ignore a failed write.</summary>
    /// <exception cref="InvalidDataException">They do not fit.</exception>
    public void Charge(long bytes)
    {
        if (bytes > 0 && bytes > _maxBytes - _used)
            throw new InvalidDataException($"The module exceeded its diskBound of {ByteSize.Format(_maxBytes)}.");
        _used += bytes;
    }

    public void Dispose()
    {
        foreach (var node in _nodes)
            node.Handle?.Dispose();
        Clear();
    }

    private void Clear()
    {
        if (Directory.Exists(_folder))
            PortableFile.DeleteFolder(_folder);
    }

    private Node Add(Node folder, string name, Node node)
    {
        _nodes.Add(node);
        node.Parent = folder;
        return folder.Children![name] = node;
    }

    // A removed file takes up room until it is closed.
    private void Release(Node node)
    {
        if (node.Opened > 0)
            return;
        node.Handle?.Dispose();
        node.Handle = null;
        if (node.Parent is not null || node.IsReadOnly || !_nodes.Remove(node) || node.HostPath is null)
            return;
        PortableFile.Delete(node.HostPath);
        _used -= node.Length;
    }

    /// <summary>Where a path leads: a name in a folder, and what is there.</summary>
    internal readonly record struct Place(Node Folder, string Name, Node? Node)
    {
        public bool IsDots => Name is "." or "..";
    }

    /// <summary>A file or a folder.</summary>
    internal sealed class Node(long inode)
    {
        public long Inode => inode;

        /// <summary>Null for the root, and after removal.</summary>
        public Node? Parent { get; set; }

        public SortedList<string, Node>? Children { get; init; }

        public bool IsFolder => Children is not null;

        public bool IsReadOnly { get; init; }

        public string? HostPath { get; init; }

        /// <summary>The bytes of a file without a host file.</summary>
        public ReadOnlyMemory<byte> Content { get; init; }

        public long Length { get; set; }

        public int Opened { get; set; }

        public SafeFileHandle? Handle { get; set; }
    }
}
