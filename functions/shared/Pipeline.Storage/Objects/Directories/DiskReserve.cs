namespace Pipeline.Storage;

/// <summary>
/// Space that is set aside on the disk of an app's folder. To delete anything, the app must start and write an audit record and a commit,
/// so on a full disk the reserve gives up one file for each of those occasions.
/// </summary>
internal sealed class DiskReserve(string root)
{
    private const int Files = 8;
    private const long FileBytes = 1 << 20;

    /// <summary>Frees a part of the reserve if the disk is full.</summary>
    public void MakeRoom() => BestEffort(() =>
    {
        if (FreeBytes() < FileBytes / 2 && Paths().LastOrDefault(File.Exists) is { } path) PortableFile.Delete(path);
    });

    /// <summary>Sets the space aside, as far as that leaves as much again.</summary>
    public void Refill() => BestEffort(() =>
    {
        foreach (var path in Paths().Where(path => !File.Exists(path)).TakeWhile(_ => FreeBytes() > Files * FileBytes))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            using var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write, preallocationSize: FileBytes);
            RandomAccess.SetLength(file, FileBytes);
        }
    });

    private static void BestEffort(Action change)
    {
        try
        {
            change();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The app works without a reserve, and its own writes report what is wrong with the disk.
        }
    }

    private IEnumerable<string> Paths() => Enumerable.Range(0, Files).Select(number => Path.Combine(root, "reserve", $"{number}"));

    private long FreeBytes() => new DriveInfo(Path.GetFullPath(root)).AvailableFreeSpace;
}
