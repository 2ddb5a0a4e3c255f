namespace Pipeline.Storage;

/// <summary>Reaches the previous versions that an account with blob versioning retains of what is overwritten or deleted.</summary>
internal static class BlobVersions
{
    /// <summary>Whether a container is in a storage account, and not a directory.</summary>
    public static bool IsInAccount(this IObjectStore store, string container) => store.AccountOf(container) is BlobObjectStore;

    /// <inheritdoc cref="BlobObjectStore.DeletePreviousVersionsAsync"/>
    public static Task DeletePreviousVersionsAsync(this IObjectStore store, string container, string prefix, CancellationToken ct) =>
        (store.AccountOf(container) as BlobObjectStore)?.DeletePreviousVersionsAsync(container, prefix, ct) ?? Task.CompletedTask;
}
