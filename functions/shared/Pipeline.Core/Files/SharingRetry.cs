using System.Diagnostics;

namespace Pipeline;

/// <summary>Retries a file operation that Windows denies because the file is open elsewhere. On other systems it runs once.</summary>
internal static class SharingRetry
{
    private const int AccessDenied = unchecked((int)0x80070005);
    private const int SharingViolation = unchecked((int)0x80070020);
    private const int LockViolation = unchecked((int)0x80070021);
    private const int FolderNotEmpty = unchecked((int)0x80070091);
    private const int MaxDelayMilliseconds = 20;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    /// <summary>Opens a file. Access to it is denied for a moment while it is being replaced, and always if it is a folder.</summary>
    public static T Open<T>(string path, Func<T> open) => Run(open, e => IsTransient(e) && !Directory.Exists(path));

    /// <summary>Moves or deletes a file or a folder.</summary>
    public static void Change(Action change) => Run(() =>
    {
        change();
        return true;
    }, IsTransient);

    /// <summary>Whether an error can mean that another program has the file open. Windows often reports that as denied access.</summary>
    public static bool IsTransient(Exception error) => OperatingSystem.IsWindows()
        && error is IOException or UnauthorizedAccessException
        && error.HResult is AccessDenied or SharingViolation or LockViolation or FolderNotEmpty;

    private static T Run<T>(Func<T> operation, Func<Exception, bool> isTransient)
    {
        var start = Stopwatch.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return operation();
            }
            catch (Exception e) when (isTransient(e) && Stopwatch.GetElapsedTime(start) < s_timeout)
            {
                // The other program runs in real time. Jitter keeps the attempts out of step with a reader that polls.
                Thread.Sleep(Random.Shared.Next(1, Math.Min(2 * attempt, MaxDelayMilliseconds)));
            }
        }
    }
}
