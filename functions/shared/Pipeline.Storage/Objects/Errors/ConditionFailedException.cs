namespace Pipeline.Storage;

/// <summary>An object is not the version that a conditional read or write asked for; nothing was changed.</summary>
public sealed class ConditionFailedException : StorageException
{
    private ConditionFailedException(string message, Exception? innerException) : base(message, innerException)
    {
    }

    internal static ConditionFailedException Exists(string container, string path, Exception? inner = null) =>
        new($"'{path}' in container '{container}' already exists, and the write does not allow overwriting.", inner);

    internal static ConditionFailedException Changed(string container, string path, Exception? inner = null) =>
        new($"'{path}' in container '{container}' was replaced or deleted by a concurrent writer. " +
            "Read the current version and try again.", inner);

    internal static ConditionFailedException ChangedDuringJob(string container, string path, Exception? inner = null) =>
        new($"'{path}' in container '{container}' was replaced or deleted while a job was reading it. "
            + "Run the job again on the current data.", inner);

    internal static ConditionFailedException Of(WriteCondition condition, string container, string path, Exception? inner = null) =>
        condition.MustBeAbsent ? Exists(container, path, inner) : Changed(container, path, inner);
}
