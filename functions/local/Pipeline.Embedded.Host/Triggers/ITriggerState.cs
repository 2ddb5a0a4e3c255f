namespace Pipeline.Embedded.Triggers;

/// <summary>What triggers remember across restarts: which versions of which objects were processed, and when timers ran.</summary>
internal interface ITriggerState
{
    /// <summary>Every receipt of a function for a container, by path.</summary>
    Task<Dictionary<string, BlobReceipt>> LoadReceiptsAsync(string function, string container, CancellationToken cancellationToken);

    Task SaveReceiptAsync(string function, string container, string path, BlobReceipt receipt);

    Task DeleteReceiptAsync(string function, string container, string path);

    /// <summary>When a timer ran and is due; null if it never has run.</summary>
    Task<TimerStatus?> LoadTimerAsync(string function, CancellationToken cancellationToken);

    Task SaveTimerAsync(string function, TimerStatus status);
}
