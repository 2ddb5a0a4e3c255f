namespace Pipeline;

/// <summary>
/// The folder for all temporary files of a process, in which it holds a file open. A process that was killed leaves its folder behind;
/// the next one sees by that file that nobody uses it any more, and removes it.
/// </summary>
internal sealed class ProcessFolder(string parent, TimeProvider? time = null) : IDisposable
{
    private const string LockFile = ".in-use";

    // Time for a starting process to open its file.
    private static readonly TimeSpan s_grace = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private FileStream? _inUse;
    private string? _path;
    private int _children;

    static ProcessFolder() => AppDomain.CurrentDomain.ProcessExit += (_, _) =>
    {
        Shared.Remove();
        Short.Remove();
    };

    /// <summary>That of this process, in the system's temporary folder.</summary>
    public static ProcessFolder Shared { get; } = new(Path.GetTempPath());

    /// <summary>A second one with short paths, in which programs may put Unix sockets. A socket's path has at most 103 bytes.</summary>
    public static ProcessFolder Short { get; } = new(Path.GetTempPath()) { IsShort = true };

    public string Parent => parent;

    private bool IsShort { get; init; }

    private string Prefix => IsShort ? "pipetmp-" : "pipeline-tasks-";

    /// <summary>Removes a folder and all in it, as far as that is possible now.</summary>
    public static void Delete(string folder)
    {
        try
        {
            PortableFile.DeleteFolder(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It is gone, or another program looks into it (Windows). Then it goes with the leftovers at the next start.
        }
    }

    /// <summary>Makes an empty folder. The first call also removes what killed processes left.</summary>
    public string CreateChild()
    {
        var name = IsShort ? $"{Interlocked.Increment(ref _children):x}" : Guid.NewGuid().ToString("N");
        return Directory.CreateDirectory(Path.Combine(Open(), name)).FullName;
    }

    /// <summary>Removes the folder with all tasks' folders in it.</summary>
    public void Remove()
    {
        Dispose();
        if (_path is not null) Delete(_path);
    }

    public void Dispose() => _inUse?.Dispose();

    // Made when it is first needed; and again where somebody has tidied the temporary folder up, as some systems do by themselves.
    private string Open()
    {
        lock (_gate)
        {
            if (_path is null || !File.Exists(Path.Combine(_path, LockFile)))
            {
                _inUse?.Dispose();
                RemoveLeftovers((time ?? TimeProvider.System).GetUtcNow());
                (_path, _inUse) = Make();
            }

            return _path;
        }
    }

    private (string Path, FileStream InUse) Make()
    {
        for (var attempt = 1; ; attempt++)
        {
            var path = Path.Combine(parent, Prefix + Guid.NewGuid().ToString("N")[..(IsShort ? 6 : 32)]);
            OwnerOnly.CreateFolder(path);
            try
            {
                return (path, Hold(path, FileMode.CreateNew));
            }
            catch (IOException) when (attempt < 10)
            {
                // In the moment between the file's making and its locking, another process that starts took the folder for a
                // leftover. It is that one's now, to be removed.
            }
        }
    }

    private void RemoveLeftovers(DateTimeOffset now)
    {
        foreach (var folder in Directory.EnumerateDirectories(parent, Prefix + "*"))
        {
            try
            {
                if (now - Directory.GetLastWriteTimeUtc(folder) < s_grace && !File.Exists(Path.Combine(folder, LockFile))) continue;
                // Fails while its process lives.
                using var inUse = Hold(folder, FileMode.OpenOrCreate);
                // Windows cannot delete a folder with an open file in it.
                if (OperatingSystem.IsWindows()) inUse.Dispose();
                PortableFile.DeleteFolder(folder);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
            }
        }
    }

    private static FileStream Hold(string folder, FileMode mode) =>
        new(Path.Combine(folder, LockFile), mode, FileAccess.ReadWrite, FileShare.None, bufferSize: 0);
}
