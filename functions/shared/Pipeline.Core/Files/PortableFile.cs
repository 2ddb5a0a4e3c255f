using System.Text;
using Microsoft.Win32.SafeHandles;

#pragma warning disable RS0030 // This class is what the banned methods are replaced with.

namespace Pipeline;

/// <summary>Reads, replaces and deletes files that another thread or program may have open, in the same way on every system.</summary>
/// <remarks>
/// On Windows, whoever opens a file decides what others may do with it meanwhile, and .NET's own methods allow neither writing nor
/// deleting. These allow both, and retry briefly where another program, such as a virus scanner, does not. BannedSymbols.txt keeps all
/// other code from calling .NET's.
/// </remarks>
internal static class PortableFile
{
    /// <summary>Lets others read, write, replace and delete a file.</summary>
    public const FileShare WithAll = FileShare.ReadWrite | FileShare.Delete;

    private const int DefaultBufferSize = 4096;

    public static FileStream OpenRead(string path, int bufferSize = DefaultBufferSize, FileOptions options = FileOptions.None) =>
        SharingRetry.Open(path, () => new FileStream(path, FileMode.Open, FileAccess.Read, WithAll, bufferSize, options));

    public static SafeFileHandle OpenReadHandle(string path, FileOptions options = FileOptions.None) =>
        SharingRetry.Open(path, () => File.OpenHandle(path, FileMode.Open, FileAccess.Read, WithAll, options));

    /// <summary>Opens an existing file, which others may be writing too.</summary>
    public static SafeFileHandle OpenWriteHandle(string path) =>
        SharingRetry.Open(path, () => File.OpenHandle(path, FileMode.Open, FileAccess.Write, WithAll));

    /// <summary>Opens a text file, which is UTF-8 unless it has a byte order mark.</summary>
    public static StreamReader OpenText(string path) => new(OpenRead(path), Encoding.UTF8);

    public static byte[] ReadAllBytes(string path)
    {
        using var file = OpenRead(path, bufferSize: 0);
        using var content = BufferFor(file);
        file.CopyTo(content);
        return BytesOf(content);
    }

    public static async Task<byte[]> ReadAllBytesAsync(string path, CancellationToken ct = default)
    {
        await using var file = OpenRead(path, bufferSize: 0, FileOptions.Asynchronous);
        using var content = BufferFor(file);
        await file.CopyToAsync(content, ct);
        return BytesOf(content);
    }

    public static string ReadAllText(string path)
    {
        using var text = OpenText(path);
        return text.ReadToEnd();
    }

    public static string[] ReadAllLines(string path) => [.. ReadLines(path)];

    /// <summary>The lines of a file, which is opened when the first is needed.</summary>
    public static IEnumerable<string> ReadLines(string path)
    {
        using var text = OpenText(path);
        while (text.ReadLine() is { } line) yield return line;
    }

    /// <summary>Moves a file to a path that may be taken. Readers of the replaced file keep reading its old content.</summary>
    public static void Replace(string from, string to) => SharingRetry.Change(() =>
    {
        if (!OperatingSystem.IsWindows() || !WindowsFile.TryReplace(from, to)) File.Move(from, to, overwrite: true);
    });

    /// <summary>Moves a file to a path that must be free.</summary>
    public static void Move(string from, string to) => SharingRetry.Change(() => File.Move(from, to));

    /// <summary>Deletes a file if it exists.</summary>
    public static void Delete(string path) => SharingRetry.Change(() => File.Delete(path));

    /// <summary>Moves a folder. On Windows, that fails while a file in it is open, however it is shared.</summary>
    public static void MoveFolder(string from, string to) => SharingRetry.Change(() => Directory.Move(from, to));

    /// <summary>Deletes a folder with all that is in it.</summary>
    public static void DeleteFolder(string path) => SharingRetry.Change(() => Directory.Delete(path, recursive: true));

    /// <summary>Creates a file whose unwritten parts take no space on disk, as Unix does by default.</summary>
    public static SafeFileHandle CreateSparse(string path)
    {
        if (OperatingSystem.IsWindows()) WindowsFile.CreateSparse(path);
        var mode = OperatingSystem.IsWindows() ? FileMode.Open : FileMode.CreateNew;
        return SharingRetry.Open(path, () => File.OpenHandle(path, mode, FileAccess.Write, WithAll, FileOptions.Asynchronous));
    }

    // Pipes have no length, and the files of /proc report 0.
    private static MemoryStream BufferFor(FileStream file)
    {
        var length = file.CanSeek ? file.Length : 0;
        return length <= Array.MaxLength ? new MemoryStream((int)length) : throw new IOException($"'{file.Name}' is larger than 2 GB.");
    }

    private static byte[] BytesOf(MemoryStream content) => content.Length == content.Capacity ? content.GetBuffer() : content.ToArray();
}
