namespace Pipeline.Storage;

/// <summary>Reports copied files that have not become rows to the app's log and its webhook.</summary>
internal interface IUnloadedFileNotifier
{
    /// <summary>Stores a notification for delivery. Repeated for the same files, it has the same idempotency key.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="files">At least one file.</param>
    /// <param name="isConfidential">Whether the dataset has a policy, so that neither names nor errors may leave the store.</param>
    /// <param name="ct">Cancels the write.</param>
    Task EnqueueAsync(string dataset, IReadOnlyList<UnloadedEntry> files, bool isConfidential, CancellationToken ct);
}
