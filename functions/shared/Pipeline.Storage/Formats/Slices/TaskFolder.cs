namespace Pipeline.Storage;

/// <summary>A folder for the temporary files of one task, on the local disk. It goes with its disposal.</summary>
public sealed class TaskFolder : IDisposable
{
    private const long DefaultFetchBytes = 128L << 20;

    private static readonly AsyncLocal<(ProcessFolder Home, long FetchBytes)?> s_smallDisk = new();

    private TaskFolder(string path) => Path = path;

    /// <summary>The folder.</summary>
    public string Path { get; }

    /// <summary>How much a step that streams over a table fetches at a time: a sixth of an instance's disk.</summary>
    internal static long FetchBytes => s_smallDisk.Value?.FetchBytes ?? DefaultFetchBytes;

    /// <summary>Scales an instance down for a test: the caller's further work has its folders here, and fetches less at a time.</summary>
    internal static void UseDisk(ProcessFolder home, long bytes) => s_smallDisk.Value = (home, bytes / 6);

    /// <summary>Makes an empty folder. The first call in a process also removes what killed processes left.</summary>
    /// <exception cref="StorageFullException">The disk is full.</exception>
    public static TaskFolder Create() => CreateIn(s_smallDisk.Value?.Home ?? ProcessFolder.Shared);

    /// <summary>Makes an empty folder in <see cref="ProcessFolder.Short"/>.</summary>
    internal static TaskFolder CreateShort() => CreateIn(ProcessFolder.Short);

    /// <summary>Makes an empty folder within this one.</summary>
    internal TaskFolder CreateChild()
    {
        try
        {
            return new TaskFolder(Directory.CreateDirectory(File(Guid.NewGuid().ToString("N"))).FullName);
        }
        catch (IOException e) when (StorageFullException.IsDiskFull(e))
        {
            throw new StorageFullException("A task's temporary folder", $"the disk of '{Path}'", e);
        }
    }

    /// <summary>The path of a file in the folder, which this does not make.</summary>
    public string File(string name) => System.IO.Path.Combine(Path, name);

    /// <summary>Removes the folder and all in it.</summary>
    public void Dispose() => ProcessFolder.Delete(Path);

    internal static TaskFolder CreateIn(ProcessFolder home)
    {
        try
        {
            return new TaskFolder(home.CreateChild());
        }
        catch (IOException e) when (StorageFullException.IsDiskFull(e))
        {
            throw new StorageFullException("A task's temporary folder", $"the disk of '{home.Parent}'", e);
        }
    }
}
