using System.Text;

namespace Pipeline.Storage;

/// <summary>
/// The names that other programs give: those of copied blobs, and of files behind a connection. They need not be portable as an
/// <see cref="ObjectName"/> is. They must only fit their store, and stay in their folder.
/// </summary>
internal static class ForeignName
{
    private static readonly string[] s_specFolders = ["inbox", "receipts", "subscriptions"];

    /// <summary>Whether a path is in a folder of the app's own store into which users copy blobs.</summary>
    public static bool IsAllowedAt(string container, string path)
    {
        if (path?.IndexOf('/') is not ({ } slash and > 0)) return false;
        var folder = path[..slash];
        return container == DatasetFolders.Container ? ObjectName.IsSegment(folder) : container == "jobs" && s_specFolders.Contains(folder);
    }

    /// <summary>Checks the name of a blob.</summary>
    /// <exception cref="InvalidObjectNameException">It is not valid.</exception>
    public static void CheckBlob(string path)
    {
        // The portable rules are stricter, so they reject it too, and give the reason.
        if (!IsBlob(path)) ObjectName.CheckPath(path);
    }

    /// <summary>Checks the start of such a name.</summary>
    /// <exception cref="InvalidObjectNameException">It is not valid.</exception>
    public static void CheckBlobPrefix(string prefix)
    {
        if (!IsBlob(prefix)) ObjectName.CheckPrefix(prefix);
    }

    /// <summary>Whether a path, or the start of one, can name a blob.</summary>
    public static bool IsBlob(string path) =>
        path is { Length: > 0 and <= ObjectName.MaxPathLength } and not ['/' or '\\', ..]
        && !path.Contains('\0')
        && !Array.Exists(path.Split('/', '\\'), segment => segment.TrimEnd(' ') is "." or "..");

    /// <summary>Whether a path can name a file on this system. On Windows, only the portable names can.</summary>
    public static bool IsFile(string path) => !OperatingSystem.IsWindows() && IsUnixFile(path);

    /// <summary>Whether a path can name a file on Linux and on a Mac.</summary>
    public static bool IsUnixFile(string path) =>
        IsBlob(path)
        && Array.TrueForAll(path.Split('/'), segment => Encoding.UTF8.GetByteCount(segment) is > 0 and <= ObjectName.MaxSegmentBytes);
}
