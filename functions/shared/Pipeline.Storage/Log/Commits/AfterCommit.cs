using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A failure after a commit is a warning: whoever took it for the write's own would write the same rows again.</summary>
internal static class AfterCommit
{
    public static bool IsOutage(Exception error) => error is StorageException or IOException or SqlExecutionException;

    /// <summary>The warning for a job or an upload. The error's own message may quote data, and advises to try again.</summary>
    public static string Warning(string writer, Exception error)
    {
        var cause = StorageFullException.IsCauseOf(error) ? "a disk was full" : "the storage or the temporary folder failed";
        return $"The {writer} has committed, so do not run it again. Afterwards {cause}: "
            + "its result may be missing, subscribers may not be notified, and old files may remain.";
    }
}
