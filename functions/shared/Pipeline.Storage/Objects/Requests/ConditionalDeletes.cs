namespace Pipeline.Storage;

/// <summary>A store whose deletions can have a condition, so that a late request leaves a newer object of the same path alone.</summary>
internal interface IConditionalDeletes
{
    /// <summary>Deletes one version of an object. Returns false if that is not the current one.</summary>
    Task<bool> DeleteIfMatchAsync(string container, string path, string etag, CancellationToken ct);
}

/// <summary>Does that in any store. One without conditions, such as a user's own, deletes whichever version it has.</summary>
internal static class ConditionalDeletes
{
    /// <inheritdoc cref="IConditionalDeletes.DeleteIfMatchAsync"/>
    public static Task<bool> DeleteIfMatchAsync(
        this IObjectStore store, string container, string path, string etag, CancellationToken ct) =>
        store is IConditionalDeletes able ? able.DeleteIfMatchAsync(container, path, etag, ct) : store.DeleteAsync(container, path, ct);
}
