namespace Pipeline.Storage;

/// <summary>Commits what tasks make.</summary>
internal static class TaskOutput
{
    /// <summary>Writes an object whole, unless another attempt of the task has: later tasks may be reading that one by now.</summary>
    /// <returns>The object that is there.</returns>
    public static async Task<ObjectInfo> CommitAsync(this IObjectStore store, string container, string path, Stream content, CancellationToken cancellationToken)
    {
        try
        {
            return await store.WriteAsync(container, path, content, WriteCondition.IfAbsent, cancellationToken);
        }
        catch (ConditionFailedException)
        {
            return await store.FindAsync(container, path, cancellationToken) ?? throw new ObjectNotFoundException(container, path);
        }
    }
}
