namespace Pipeline.Storage;

/// <summary>Reaches the previous versions that an account with blob versioning retains of what is overwritten or deleted.</summary>
internal static class BlobVersions
{
    /// <summary>Whether a container is in a storage account, and not a directory.</summary>
    public static bool IsInAccount(this IObjectStore store, string container) => Account(store, container) is not null;

    /// <inheritdoc cref="BlobObjectStore.DeletePreviousVersionsAsync"/>
    public static Task DeletePreviousVersionsAsync(this IObjectStore store, string container, string prefix, CancellationToken ct) =>
        Account(store, container)?.DeletePreviousVersionsAsync(container, prefix, ct) ?? Task.CompletedTask;

    private static BlobObjectStore? Account(IObjectStore store, string container) =>
        store.Innermost() is TwoAccountObjectStore two ? Account(two.Of(container), container) : store.Innermost() as BlobObjectStore;
}
