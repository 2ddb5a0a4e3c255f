namespace Pipeline.Storage;

/// <summary>A folder for the temporary files of one task, on the local disk. It goes with its disposal.</summary>
public sealed class TaskFolder : IDisposable
{
    private TaskFolder(string path) => Path = path;

    /// <summary>The folder.</summary>
    public string Path { get; }

    /// <summary>Makes an empty folder. The first call in a process also removes what killed processes left.</summary>
    /// <exception cref="StorageFullException">The disk is full.</exception>
    public static TaskFolder Create() => CreateIn(ProcessFolder.Shared);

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
