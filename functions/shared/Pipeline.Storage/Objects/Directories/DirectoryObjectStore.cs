using System.Globalization;

namespace Pipeline.Storage;

/// <summary>
/// Objects as ordinary files: <c>{root}/{container}/{path}</c>. Files put there by other means are objects too. Any number of
/// threads, stores and processes may share a root on one machine.
/// </summary>
/// <remarks>
/// <para>A write goes to a temporary file, is flushed to the disk and renamed into place. <c>{root}/.store</c> holds the
/// temporary files and the locks; no container can have that name.</para>
/// <para>Unlike Blob storage, a file system has no object below another (<c>a</c> and <c>a/b</c>). Some file systems take names that
/// differ only in case for one. There, an object is still found only by its exact name, and writing a second spelling fails.</para>
/// </remarks>
public sealed class DirectoryObjectStore : IObjectStore, IFolderStore, ICopyingStore, IConditionalDeletes
{
    // Of the store itself; no container can have that name.
    private const string Private = ".store";

    // Each read and write of a file passes to another thread.
    private const int CopyBufferLength = 1 << 20;

    private readonly TimeProvider _time;
    private readonly TemporaryFiles _temporary;
    private readonly FileLocks _locks;
    private readonly RestoredFiles _restored;
    private volatile bool _wasThere;
    private bool? _ignoresCase = OperatingSystem.IsLinux() ? null : true;

    /// <summary>Creates a store over a directory, which need not exist yet.</summary>
    /// <param name="root">The directory.</param>
    /// <param name="timeProvider">The clock that stamps versions; by default the system's.</param>
    public DirectoryObjectStore(string root, TimeProvider? timeProvider = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(root);
        Root = Path.GetFullPath(root);
        _time = timeProvider ?? TimeProvider.System;
        _temporary = new TemporaryFiles(Path.Combine(Root, Private, "temp"), _time);
        _locks = new FileLocks(Path.Combine(Root, Private, "locks"));
        _restored = new RestoredFiles(Root);
    }

    /// <summary>The directory, as a full path.</summary>
    public string Root { get; }

    /// <summary>Whether the store was there and is no more, even if an empty folder has taken its place.</summary>
    internal bool IsAway => _wasThere && !File.Exists(Mark);

    /// <summary>Whether the directory itself is the container, whatever that is called.</summary>
    internal bool IsOneContainer { get; init; }

    /// <summary>Whether any path may be a <see cref="ForeignName"/>, as behind a connection.</summary>
    internal bool HasForeignNames { get; init; }

    /// <summary>Makes a temporary file's stream; tests put a full disk here.</summary>
    internal Func<string, Stream> CreateFile { get; init; } =
        file => new FileStream(file, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0);

    /// <inheritdoc/>
    public Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var found = Find(container, path, FileOf(container, path));
        if (found is null) EnsureThere(container, path);
        return Task.FromResult(found);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, CancellationToken ct) =>
        ListAsync(container, prefix, isSorted: true, ct);

    private IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, bool isSorted, CancellationToken ct)
    {
        ObjectName.CheckContainer(container);
        if (!IsForeign(container, prefix is [.. var folder, '/'] ? folder : prefix)) ObjectName.CheckPrefix(prefix);
        return List(container, prefix, isSorted, ct).ToAsyncEnumerable();
    }

    /// <inheritdoc/>
    public Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var file = FileOf(container, path);
        var content = Open<Stream>(container, path, file, static f => PortableFile.OpenRead(f, options: FileOptions.Asynchronous));
        return Task.FromResult(content);
    }

    /// <inheritdoc/>
    public async Task<int> ReadRangeAsync(
        string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        ct.ThrowIfCancellationRequested();
        var file = FileOf(container, path);
        using var handle = Open(container, path, file, static f => PortableFile.OpenReadHandle(f, FileOptions.Asynchronous));

        // The handle stays on one version whatever is renamed over the path, so this check holds for what is read below.
        if (ifMatch is not null
            && Version(container, path, File.GetLastWriteTimeUtc(handle), RandomAccess.GetLength(handle)).ETag != ifMatch)
            throw ConditionFailedException.Changed(container, path);

        var done = 0;
        try
        {
            while (done < buffer.Length && await RandomAccess.ReadAsync(handle, buffer[done..], offset + done, ct) is > 0 and var read)
                done += read;
        }
        catch (IOException e) when (Unavailable(e, container, path, "read") is { } unavailable)
        {
            throw unavailable;
        }

        return done;
    }

    /// <inheritdoc/>
    public async Task<ObjectInfo> WriteAsync(
        string container, string path, Stream content, WriteCondition condition, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(content);
        var file = FileOf(container, path);
        // A condition that fails already need not wait for the upload.
        Check(condition, container, path, Find(container, path, file));
        // What is written while a disk is not mounted would lie beneath it.
        EnsureThere(container, path);
        try
        {
            using var temporary = _temporary.Reserve();
            if (!_wasThere) new FileStream(Mark, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0).Dispose();
            var stream = SecretObjects.Containers.Contains(container) ? OwnerOnly.CreateFile(temporary.Path) : CreateFile(temporary.Path);
            await using (stream.ConfigureAwait(false))
            {
                await content.CopyToAsync(stream, CopyBufferLength, ct);
                if (stream is FileStream onDisk) onDisk.Flush(flushToDisk: true);
            }

            using (await _locks.AcquireAsync($"{container}/{path}", ct))
                return Commit(temporary.Path, container, path, file, condition);
        }
        catch (IOException e) when (StorageFullException.IsDiskFull(e))
        {
            throw new StorageFullException($"'{path}' in container '{container}'", $"the disk of '{Root}'", e);
        }
        catch (Exception e) when (Unavailable(e, container, path, "written") is { } unavailable)
        {
            throw unavailable;
        }
    }

    /// <inheritdoc/>
    public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) => DeleteAsync(container, path, null, ct);

    Task<bool> IConditionalDeletes.DeleteIfMatchAsync(string container, string path, string etag, CancellationToken ct) =>
        DeleteAsync(container, path, etag, ct);

    private async Task<bool> DeleteAsync(string container, string path, string? etag, CancellationToken ct)
    {
        var file = FileOf(container, path);
        if (!Exists(container, path, file))
        {
            EnsureThere(container, path);
            return false;
        }

        try
        {
            using (await _locks.AcquireAsync($"{container}/{path}", ct))
            {
                if (!File.Exists(file) || (etag is not null && (await FindAsync(container, path, ct))?.ETag != etag)) return false;
                PortableFile.Delete(file);
                DurableFolder.Flush(Path.GetDirectoryName(file)!);
                DurableFolder.RemoveEmpty(Path.GetDirectoryName(file)!, upTo: Path.Combine(Root, container));
                return true;
            }
        }
        catch (Exception e) when (Unavailable(e, container, path, "deleted") is { } unavailable)
        {
            throw unavailable;
        }
    }

    /// <inheritdoc/>
    public string? LocalPath(string container, string path)
    {
        var file = FileOf(container, path);
        return Exists(container, path, file) ? file : null;
    }

    /// <summary>Runs an action during which no process changes an object: writes and deletions wait, reads continue.</summary>
    internal Task FreezeAsync(Action action, CancellationToken ct) => _locks.HoldAllAsync(action, ct);

    Task<List<string>> IFolderStore.ListFoldersAsync(string container, string prefix, CancellationToken ct)
    {
        ObjectName.CheckContainer(container);
        EnsureThere(container, prefix);
        try
        {
            return Task.FromResult(DirectoryListing.Folders(FolderOf(container), prefix));
        }
        catch (Exception e) when (Unavailable(e, container, prefix, "listed") is { } unavailable)
        {
            throw unavailable;
        }
    }

    Task<bool> IFolderStore.HasObjectsAsync(string container, string folder, CancellationToken ct) =>
        ListAsync(container, folder, isSorted: false, ct).AnyAsync(ct).AsTask();

    async Task<bool> ICopyingStore.TryCopyAsync(string container, string source, string target, CancellationToken ct)
    {
        var (from, to) = (FileOf(container, source), FileOf(container, target));
        if (!Exists(container, source, from) || new FileInfo(from).LinkTarget is not null) return false;
        using var temporary = _temporary.Reserve();
        if (!DurableFolder.TryLink(from, temporary.Path)) return false;
        using (await _locks.AcquireAsync($"{container}/{target}", ct))
            Commit(temporary.Path, container, target, to, WriteCondition.None, isLink: true);
        return true;
    }

    private IEnumerable<ObjectInfo> List(string container, string prefix, bool isSorted, CancellationToken ct)
    {
        EnsureThere(container, prefix);
        if (FindConflict(container, prefix[..(prefix.LastIndexOf('/') + 1)]) is not null) yield break;
        using var files = DirectoryListing.Files(FolderOf(container), prefix, ct, isSorted).GetEnumerator();
        while (true)
        {
            try
            {
                if (!files.MoveNext()) yield break;
            }
            catch (Exception e) when (Unavailable(e, container, prefix, "listed") is { } unavailable)
            {
                throw unavailable;
            }

            if (InfoOf(container, files.Current.Path, files.Current.File) is { } info) yield return info;
        }
    }

    // Every store that was written to has a mark. Where it was and is no more, the disk is away, and its objects are not gone. A folder alone would not
    // do: one that is not mounted may be made again by what was under way.
    private void EnsureThere(string container, string path)
    {
        // Read first: a concurrent first write may create the mark just after it was looked for.
        var wasThere = _wasThere;
        if (File.Exists(Mark)) _wasThere = true;
        else if (wasThere) throw Unavailable(null, container, path, "found")!;
    }

    private string Mark => Path.Combine(Root, Private, "here");

    // Null where it is something else that went wrong.
    private StorageException? Unavailable(Exception? exception, string container, string path, string what)
    {
        var reason = exception switch
        {
            null => "no longer exists. Reconnect its disk, or restart the app to start with an empty store.",
            _ when SharingRetry.IsTransient(exception) =>
                "denies access to it. Close the program that has the file open, or grant this user read and write permission.",
            UnauthorizedAccessException => "is not accessible. Grant this user read and write permission.",
            IOException e when DurableFolder.IsReadOnly(e) => "is read-only. Make it writable.",
            IOException e when DurableFolder.IsAway(e) => "is unavailable. Reconnect its disk.",
            _ => null,
        };
        return reason is null ? null : new StorageException(
            $"'{path}' in container '{container}' could not be {what}: the folder '{Root}' {reason}", exception)
        {
            IsTransient = true,
            IsUnavailable = true,
        };
    }

    private string FileOf(string container, string path)
    {
        ObjectName.CheckContainer(container);
        if (!IsForeign(container, path)) ObjectName.CheckPath(path);
        return Path.Combine(FolderOf(container), path.Replace('/', Path.DirectorySeparatorChar));
    }

    private bool IsForeign(string container, string path) =>
        (HasForeignNames || ForeignName.IsAllowedAt(container, path)) && ForeignName.IsFile(path);

    /// <summary>The folder of a container.</summary>
    internal string FolderOf(string container) => IsOneContainer ? Root : Path.Combine(Root, container);

    private ObjectInfo Commit(string temporary, string container, string path, string file, WriteCondition condition, bool isLink = false)
    {
        CheckSpelling(container, path);
        if (Directory.Exists(file))
            throw new InvalidObjectNameException(IsOneContainer ? $"'{path}' is a folder. Choose another name for the file."
                : $"'{path}' is not a valid object name in container '{container}': it is a folder that contains objects.");

        while (true)
        {
            MakeFolder(container, path, Path.GetDirectoryName(file)!);
            var previous = Find(container, path, file);
            Check(condition, container, path, previous);
            // A link shares its time with its source.
            if (!isLink) Stamp(temporary, previous);
            var written = InfoOf(container, path, new FileInfo(temporary))!;
            try
            {
                // Other programs that write to a table's log know nothing of our locks: the file system decides who was first.
                if (!condition.MustBeAbsent)
                    DurableFolder.Rename(temporary, file);
                else if (!DurableFolder.TryMoveNew(temporary, file))
                    throw ConditionFailedException.Of(condition, container, path);
            }
            catch (DirectoryNotFoundException)
            {
                // Between its making and the renaming, the folder can go with the last object of another writer: made again.
                continue;
            }
            catch (CrossDeviceException e)
            {
                throw new StorageException(e.Message, e);
            }

            if (previous is null) ConfirmSpelling(container, path, file);
            DurableFolder.Flush(Path.GetDirectoryName(file)!);
            // The disk may have gone since the write began: then the object lies beneath it, and nobody will find it.
            EnsureThere(container, path);
            return written;
        }
    }

    // Linux can mount such file systems too. The first write creates the mark by which they are recognized.
    private bool IgnoresCase()
    {
        if (_ignoresCase is null && File.Exists(Mark)) _ignoresCase = File.Exists(Path.Combine(Root, Private, "HERE"));
        return _ignoresCase == true;
    }

    private NameConflict? FindConflict(string container, string path) =>
        IgnoresCase() ? ExactNames.FindConflict(FolderOf(container), path) : null;

    private void CheckSpelling(string container, string path)
    {
        if (container == DatasetFolders.Container && IgnoresCase()) ExactNames.RemoveDeletedTwin(FolderOf(container), path);
        if (FindConflict(container, path) is not { } conflict) return;
        // Folders without files are no objects, so they take no name.
        if (!DurableFolder.TryRemoveEmptyTree(conflict.Entry)) throw conflict.ToException(container, path);
    }

    // A file that the file system has stored under another name could not be found again.
    private void ConfirmSpelling(string container, string path, string file)
    {
        if (!IgnoresCase()) return;
        ExactNames.Add(file);
        if (FindConflict(container, path) is not { } conflict) return;
        PortableFile.Delete(file);
        DurableFolder.RemoveEmpty(Path.GetDirectoryName(file)!, upTo: FolderOf(container));
        throw conflict.ToException(container, path);
    }

    private void MakeFolder(string container, string path, string folder)
    {
        try
        {
            if (IgnoresCase() && ExactNames.CreateFolders(FolderOf(container), path[..(path.LastIndexOf('/') + 1)]) is { } conflict)
                throw conflict.ToException(container, path);
            DurableFolder.Create(folder);
            if (SecretObjects.Containers.Contains(container)) OwnerOnly.Restrict(FolderOf(container));
        }
        catch (IOException e) when (!StorageFullException.IsDiskFull(e) && !Directory.Exists(folder))
        {
            var parent = Path.GetDirectoryName(path.Replace('/', Path.DirectorySeparatorChar));
            for (; !string.IsNullOrEmpty(parent); parent = Path.GetDirectoryName(parent))
            {
                if (File.Exists(Path.Combine(Root, container, parent)))
                    throw new InvalidObjectNameException(
                        $"'{path}' is not a valid object name in container '{container}': '{parent}' is an object, not a folder.");
            }

            throw;
        }
    }

    // A version's name is its time and length. Time alone is not enough: two writes can share a tick of the clock, and the
    // clock can be set back. So each version is stamped later than the one that it replaces, under the object's lock.
    private void Stamp(string temporary, ObjectInfo? previous)
    {
        var stamp = _time.GetUtcNow().UtcDateTime;
        var floor = previous?.LastModified.UtcDateTime ?? DateTime.MinValue;
        if (stamp <= floor) stamp = floor.AddTicks(1);
        // Some file systems round to microseconds or even seconds: step further until the new time is kept as a later one.
        for (var step = TimeSpan.FromMicroseconds(1); ; step *= 10)
        {
            File.SetLastWriteTimeUtc(temporary, stamp);
            if (previous is null || File.GetLastWriteTimeUtc(temporary) > floor || step > TimeSpan.FromMinutes(1)) return;
            stamp = floor + step;
        }
    }

    private static void Check(WriteCondition condition, string container, string path, ObjectInfo? current)
    {
        var holds = condition.MustBeAbsent
            ? current is null
            : condition.ETag is null || condition.ETag == current?.ETag;
        if (!holds) throw ConditionFailedException.Of(condition, container, path);
    }

    private ObjectInfo? Find(string container, string path, string file) =>
        InfoOf(container, path, new FileInfo(file)) is { } info && FindConflict(container, path) is null ? info : null;

    private bool Exists(string container, string path, string file) => File.Exists(file) && FindConflict(container, path) is null;

    private ObjectInfo? InfoOf(string container, string path, FileInfo file)
    {
        try
        {
            if (file.LinkTarget is not null) file = file.ResolveLinkTarget(returnFinalTarget: true) as FileInfo ?? file;
            return file.Exists ? Version(container, path, file.LastWriteTimeUtc, file.Length) : null;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    private ObjectInfo Version(string container, string path, DateTime modified, long length) => _restored.Apply(
        new ObjectInfo(container, path, length, string.Create(CultureInfo.InvariantCulture, $"{modified.Ticks:x}-{length:x}"), modified));

    private T Open<T>(string container, string path, string file, Func<string, T> open)
    {
        try
        {
            return FindConflict(container, path) is null ? open(file) : throw new FileNotFoundException();
        }
        // Not found is not found, even if the file appears before one can look again.
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException || (e is UnauthorizedAccessException or IOException && !File.Exists(file)))
        {
            EnsureThere(container, path);
            throw new ObjectNotFoundException(container, path, e);
        }
        catch (Exception e) when (Unavailable(e, container, path, "read") is { } unavailable)
        {
            throw unavailable;
        }
    }
}
